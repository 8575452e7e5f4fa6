/**
 * What the operator's tools need from a member, and how a member on a worker thread offers it.
 *
 * A tool checks its arguments on the caller's thread, and runs the caller's callbacks there. The
 * work that needs the member's internals runs on the member's thread (serve-operated-member.ts).
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { closable, eitherSignal, messageOf, orAborted } from '@ds/internal';
import type { CallContext, Calls } from '../api/thread/cross-thread-calls.ts';
import { splitOptions } from '../api/thread/forward-method.ts';
import { OPERATE, THREAD_CALLS } from '../api/thread/operator-calls.ts';
import type { Tokens } from './admin/tokens.ts';
import type { BackupStoresOptions } from './backup/backup-stores.ts';
import type { ObjectsTarget } from './backup/restore-objects-target.ts';
import type { RestoreTarget } from './backup/restore-stores-target.ts';

export interface OperatedMember {
  readonly tokens: Tokens;
  backup(options: BackupStoresOptions): AsyncIterable<Uint8Array>;
  restoreTargets(signal: AbortSignal | undefined): RestoreTargets;
  /** The HTTP interface, which accepts these administration tokens. */
  openRoutes(tokens: readonly string[]): Routes;
  /** Reports until the result is called. */
  watchRaft(listener: RaftListener): () => void;
}

export interface RestoreTargets {
  readonly stores: RestoreTarget;
  readonly objects: ObjectsTarget;
}

export interface Routes {
  /** Never rejects. */
  answer(request: IncomingMessage, response: ServerResponse): Promise<void>;
  close(): void;
}

export interface RaftListener {
  onLeaderChange(): void;
  onSync(elapsedMs: number): void;
}

/** What crosses the threads. A `body` is the id of a stream of `Calls`. */
export type OperatorRequest =
  | { kind: 'tokens'; method: string; leading: unknown[]; options: unknown }
  | { kind: 'backup'; options: BackupStoresOptions }
  | { kind: 'restore'; target: keyof RestoreTargets; method: string; given: unknown[] }
  | { kind: 'open-routes'; tokens: readonly string[] }
  | { kind: 'close-routes'; routes: number }
  | { kind: 'http'; routes: number; head: RequestHead; body: number }
  | { kind: 'watch-raft' };

export type RequestHead = Pick<IncomingMessage, 'method' | 'url' | 'headers'> & {
  readonly socket: { readonly remoteAddress: string | undefined };
};

export interface ResponseHead {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: number;
}

/** The progress of `'watch-raft'`: the events since the previous one. */
export interface RaftEvents {
  leaderChanges: number;
  readonly syncsMs: number[];
}

/** Undefined unless `cluster` was opened with `thread`. */
export function threadedMemberOf(cluster: unknown): OperatedMember | undefined {
  const calls: Calls | undefined = Object(cluster)[THREAD_CALLS];
  return calls && new AcrossThreads(calls);
}

class AcrossThreads implements OperatedMember {
  readonly #calls: Calls;

  readonly tokens: Tokens = {
    create: (name, grants, options) => this.#onTokens('create', [name, grants], options),
    list: (options) => this.#onTokens('list', [], options),
    grant: (name, grants, options) => this.#onTokens('grant', [name, grants], options),
    ungrant: (name, grants, options) => this.#onTokens('ungrant', [name, grants], options),
    revoke: (name, options) => this.#onTokens('revoke', [name], options),
  };

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  backup({ signal, ...options }: BackupStoresOptions): AsyncIterable<Uint8Array> {
    const calls = this.#calls;
    const open = () => this.#send<number>({ kind: 'backup', options });
    return closable(async function* (end) {
      yield* calls.read<Uint8Array>(await open(), eitherSignal(signal, end));
    });
  }

  restoreTargets(signal: AbortSignal | undefined): RestoreTargets {
    const on =
      (target: keyof RestoreTargets, method: string) =>
      (...given: unknown[]): Promise<never> =>
        this.#send({ kind: 'restore', target, method, given }, { signal });
    const steps = (target: keyof RestoreTargets) => ({
      begin: on(target, 'begin'),
      write: on(target, 'write'),
      finish: on(target, 'finish'),
    });
    return {
      stores: { list: on('stores', 'list'), ...steps('stores') },
      objects: { check: on('objects', 'check'), ...steps('objects') },
    };
  }

  openRoutes(tokens: readonly string[]): Routes {
    const opening = this.#send<number>({ kind: 'open-routes', tokens });
    // Each request reports the failure.
    opening.catch(() => {});
    return {
      answer: (request, response) => this.#forward(opening, request, response),
      close: () => {
        // It fails only if the thread has ended, and the routes with it.
        opening.then((routes) => this.#send({ kind: 'close-routes', routes })).catch(() => {});
      },
    };
  }

  watchRaft(listener: RaftListener): () => void {
    const stop = new AbortController();
    const onProgress = (progress: unknown): void => {
      const { leaderChanges, syncsMs } = progress as RaftEvents;
      for (let count = 0; count < leaderChanges; count += 1) listener.onLeaderChange();
      for (const elapsedMs of syncsMs) listener.onSync(elapsedMs);
    };
    // It ends with the thread, whose failure `status()` reports.
    this.#send({ kind: 'watch-raft' }, { signal: stop.signal, onProgress }).catch(() => {});
    return () => stop.abort();
  }

  async #forward(
    opening: Promise<number>,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const calls = this.#calls;
    const gone = new AbortController();
    const { signal } = gone;
    response.once('close', () => gone.abort());
    const { method, url, headers } = request;
    const head = { method, url, headers, socket: { remoteAddress: request.socket.remoteAddress } };
    const body = calls.offer(() => request.iterator({ destroyOnReturn: false }));
    try {
      const routes = await opening;
      const reply = await this.#send<ResponseHead>(
        { kind: 'http', routes, head, body },
        { signal },
      );
      response.writeHead(reply.status, reply.headers);
      for await (const chunk of calls.read<Uint8Array>(reply.body, signal)) {
        await orAborted(new Promise((flushed) => response.write(chunk, flushed)), signal);
      }
      response.end();
    } catch (error) {
      // An incomplete response is how any HTTP client learns of a failure.
      if (response.headersSent) response.destroy();
      else response.writeHead(503, { 'Content-Type': 'text/plain' }).end(`${messageOf(error)}\n`);
    } finally {
      calls.release(body);
      request.resume();
    }
  }

  async #onTokens<T>(method: string, leading: unknown[], given: unknown): Promise<T> {
    const [options, context] = splitOptions(method, given);
    return this.#send({ kind: 'tokens', method, leading, options }, context);
  }

  #send<T>(request: OperatorRequest, context?: CallContext): Promise<T> {
    return this.#calls.call(OPERATE, request, context);
  }
}
