/** The member's thread answers the operator's tools on the application's thread. See operated-member.ts. */
import { on } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Writable } from 'node:stream';
import { sleep, systemClock } from '@ds/clock';
import { onAbort } from '@ds/internal';
import type { CallContext, Calls } from '../api/thread/cross-thread-calls.ts';
import { argumentsOf, invoke } from '../api/thread/forward-method.ts';
import type { MemberHandle } from '../interfaces/cluster.ts';
import { MemberRoutes } from './admin/http-handler.ts';
import { tokensOf } from './admin/tokens.ts';
import { backupStores } from './backup/backup-stores.ts';
import { restoreTargetsOf } from './backup/restore-stores.ts';
import { watchRaft } from './metrics/raft-metrics.ts';
import type {
  OperatedMember,
  OperatorRequest,
  RaftEvents,
  ResponseHead,
  Routes,
} from './operated-member.ts';

const EVENTS_INTERVAL_MS = 100;

export function serveOperatedMember(
  cluster: MemberHandle,
  calls: Calls,
): (request: OperatorRequest, context: CallContext) => unknown {
  const member: OperatedMember = {
    tokens: tokensOf(cluster),
    backup: (options) => backupStores(cluster, options),
    restoreTargets: (signal) => restoreTargetsOf(cluster, signal),
    openRoutes: (tokens) => new MemberRoutes(cluster, tokens, systemClock),
    watchRaft: (listener) => watchRaft(() => cluster.status().raft, listener),
  };
  /** Closed routes stay, because they go on answering that the member is shutting down. */
  const opened: Routes[] = [];
  return (request, context) => {
    switch (request.kind) {
      case 'tokens':
        return invoke(member.tokens, request.method, argumentsOf(request, context));
      case 'backup':
        return calls.offer((signal) => member.backup({ ...request.options, signal }));
      case 'restore': {
        const target = member.restoreTargets(context.signal)[request.target];
        return invoke(target, request.method, request.given);
      }
      case 'open-routes':
        return opened.push(member.openRoutes(request.tokens)) - 1;
      case 'close-routes':
        return opened[request.routes]!.close();
      case 'http':
        return answer(opened[request.routes]!, request, calls, context.signal!);
      case 'watch-raft':
        return reportRaft(member, context);
    }
  };
}

/** Resolves as soon as the routes have written the head of their response. */
function answer(
  routes: Routes,
  { head, body }: OperatorRequest & { kind: 'http' },
  calls: Calls,
  signal: AbortSignal,
): Promise<ResponseHead> {
  return new Promise((resolve, reject) => {
    const response = new ForwardedResponse((status, headers) => {
      if (signal.aborted) return;
      resolve({ status, headers, body: calls.offer((end) => response.body(end)) });
    });
    onAbort(signal, () => {
      response.destroy();
      reject(signal.reason);
    });
    const request = { ...head, [Symbol.asyncIterator]: () => calls.read<Uint8Array>(body) };
    void routes.answer(
      request as unknown as IncomingMessage,
      response as unknown as ServerResponse,
    );
  });
}

/** The part of a `ServerResponse` that the routes use. A write ends when the other thread has sent it. */
class ForwardedResponse extends Writable {
  headersSent = false;
  readonly #onHead: (status: number, headers: ResponseHead['headers']) => void;
  readonly #writes = on(this, 'chunk', { close: ['close'] });

  constructor(onHead: (status: number, headers: ResponseHead['headers']) => void) {
    super();
    this.#onHead = onHead;
  }

  writeHead(status: number, headers: ResponseHead['headers'] = {}): this {
    this.headersSent = true;
    this.#onHead(status, headers);
    return this;
  }

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    this.emit('chunk', chunk, done);
  }

  /** @param end aborts when the other thread stops reading */
  body(end: AbortSignal): AsyncIterable<Uint8Array> {
    onAbort(end, () => this.destroy());
    return this.#chunks();
  }

  async *#chunks(): AsyncGenerator<Uint8Array> {
    for await (const [chunk, done] of this.#writes) {
      yield chunk;
      done();
    }
    if (!this.writableFinished) throw new Error('the response was cut off');
  }
}

/** In batches, because a busy member syncs its log thousands of times per second. */
async function reportRaft(member: OperatedMember, context: CallContext): Promise<never> {
  let events: RaftEvents = { leaderChanges: 0, syncsMs: [] };
  const stop = member.watchRaft({
    onLeaderChange: () => void (events.leaderChanges += 1),
    onSync: (elapsedMs) => void events.syncsMs.push(elapsedMs),
  });
  try {
    for (;;) {
      await sleep(systemClock, EVENTS_INTERVAL_MS, context.signal);
      if (events.leaderChanges + events.syncsMs.length > 0) context.onProgress?.(events);
      events = { leaderChanges: 0, syncsMs: [] };
    }
  } finally {
    stop();
  }
}
