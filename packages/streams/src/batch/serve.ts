/**
 * A worker: runs the tasks of coordinators, and serves their output to other workers.
 *
 * Invariant: an attempt starts at most once in a session. A session's tasks and data last until its
 * coordinator closes it or stops renewing it, so a crashed coordinator leaves nothing behind.
 */

import { type Clock, systemClock, type Timer } from '@ds/clock';
import {
  byteStore,
  checkOptions,
  type Fields,
  invokeSafely,
  required,
  TRANSPORT,
} from '@ds/internal';
import type { WithTypedView } from '@ds/storage';
import type { Transport } from '@ds/transport';
import { type Host, newSessionId } from './host.ts';
import { loadJob } from './node/job-file.ts';
import { Endpoint, type Request, type Response } from './protocol.ts';
import { StoreScratch } from './scratch.ts';
import type { ReadBlocks, Segment } from './segments.ts';
import type { Outcome, Task } from './task.ts';
import { hostOf, WORKER_FIELDS, type WorkerOptions } from './worker-options.ts';

/** The options of {@link serveBatch}. */
export interface ServeBatchOptions extends WorkerOptions {
  /** Must connect this node to the coordinator and to all other workers. */
  readonly transport: Transport;
}

/** A running worker, from {@link serveBatch}. */
export interface BatchServer extends AsyncDisposable {
  /** The runs that use this worker, and their unfinished tasks. */
  status(): { readonly sessions: number; readonly tasks: number };
  /** Cancels the tasks, which other workers take over. Leaves the transport and stores open. */
  close(): Promise<void>;
}

interface Attempt {
  rowsRead: number;
  readonly outcome: Promise<Outcome>;
}

interface OpenSession {
  readonly timeoutMs: number;
  readonly stop: AbortController;
  readonly attempts: Map<number, Attempt>;
  lease: Timer | undefined;
}

const FIELDS: Fields<ServeBatchOptions> = { ...WORKER_FIELDS, transport: required(TRANSPORT) };
/** The envelope of a response with blocks is smaller than this. */
const ENVELOPE_BYTES = 1_024;

/** Offers this node as a worker for the jobs that `job` exports. */
export async function serveBatch(given: WithTypedView<ServeBatchOptions>): Promise<BatchServer> {
  const options = checkOptions('serveBatch', given, FIELDS);
  const { transport, name = 'batch', clock = systemClock, random = Math.random } = options;
  const job = await loadJob(options.job);
  const prefix = `batch/${JSON.stringify([transport.self, name])}/`;
  const scratch = options.scratch && new StoreScratch(byteStore(options.scratch), prefix);
  const host = hostOf(job, options, scratch);
  const endpoint = Endpoint.acquire({ transport, name, clock, random });
  let server: Server | undefined;
  try {
    // Throws if this node already serves that name, whose data must then not be cleared.
    server = new Server(host, endpoint, clock, random, transport.maxMessageBytes);
    await scratch?.clear();
    return server;
  } catch (error) {
    if (server === undefined) endpoint.release();
    await server?.close();
    throw error;
  }
}

class Server implements BatchServer {
  readonly #host: Host;
  readonly #endpoint: Endpoint;
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #maxMessageBytes: number;
  readonly #sessions = new Map<string, OpenSession>();
  readonly #stopServing: () => void;
  #tasks = 0;
  #closing: Promise<void> | undefined;

  constructor(
    host: Host,
    endpoint: Endpoint,
    clock: Clock,
    random: () => number,
    maxMessageBytes: number,
  ) {
    this.#host = host;
    this.#endpoint = endpoint;
    this.#clock = clock;
    this.#random = random;
    this.#maxMessageBytes = maxMessageBytes;
    this.#stopServing = endpoint.requests.serve((_, request) => this.#handle(request));
  }

  status(): { sessions: number; tasks: number } {
    return { sessions: this.#sessions.size, tasks: this.#tasks };
  }

  close(): Promise<void> {
    this.#closing ??= (async () => {
      this.#stopServing();
      const ended = [...this.#sessions.keys()].map((id) => this.#end(id));
      this.#endpoint.release();
      await Promise.all([this.#host.close(), ...ended]);
    })();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #handle(request: Request): Promise<Response> {
    if (request.kind === 'open') return this.#open(request.timeoutMs);
    if (request.kind === 'read') return this.#read(request.segment);
    const id = request.kind === 'run' ? request.task.session : request.session;
    const session = this.#sessions.get(id);
    if (session === undefined) return { kind: 'gone' };
    this.#renew(id, session);
    if (request.kind === 'run') return this.#poll(session, request.task);
    if (request.kind === 'close') await this.#end(id);
    return { kind: 'ok' };
  }

  #open(timeoutMs: number): Response {
    const id = newSessionId(this.#random);
    const session = {
      timeoutMs,
      stop: new AbortController(),
      attempts: new Map(),
      lease: undefined,
    };
    this.#sessions.set(id, session);
    this.#renew(id, session);
    return { kind: 'opened', session: id, slots: this.#host.slots };
  }

  /** The lease outlasts the coordinator's timeout, so that the coordinator expires the task first. */
  #renew(id: string, session: OpenSession): void {
    session.lease?.cancel();
    session.lease = this.#clock.setTimer(2 * session.timeoutMs, () => {
      invokeSafely('@ds/streams: removing an expired session', (it) => this.#end(it), id);
    });
  }

  #end(id: string): Promise<void> {
    const session = this.#sessions.get(id)!;
    this.#sessions.delete(id);
    session.lease?.cancel();
    session.stop.abort(new Error('the session has ended'));
    return this.#host.drop(id);
  }

  #read(segment: Segment): Response {
    let room = this.#maxMessageBytes - ENVELOPE_BYTES;
    const blocks = this.#host.read(segment).filter(({ length }) => (room -= length) >= 0);
    return { kind: 'blocks', blocks };
  }

  #poll(session: OpenSession, task: Task): Promise<Response> {
    const attempt = session.attempts.get(task.attempt) ?? this.#start(session, task);
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(session.timeoutMs / 10, () =>
        resolve({ kind: 'running', rowsRead: attempt.rowsRead }),
      );
      void attempt.outcome.then((outcome) => {
        timer.cancel();
        resolve(session.stop.signal.aborted ? { kind: 'gone' } : outcome);
      });
    });
  }

  #start({ timeoutMs, stop, attempts }: OpenSession, task: Task): Attempt {
    // No blocks means a loss, on which the task fails and the coordinator acts.
    const fetch: ReadBlocks = (segment) =>
      this.#endpoint.call(segment.worker, { kind: 'read', segment }, timeoutMs, stop.signal).then(
        (response) => (response.kind === 'blocks' ? response.blocks : []),
        () => [],
      );
    this.#tasks += 1;
    const outcome = this.#host.run(task, stop.signal, (rows) => (attempt.rowsRead = rows), fetch);
    const attempt: Attempt = { rowsRead: 0, outcome: outcome.finally(() => (this.#tasks -= 1)) };
    attempts.set(task.attempt, attempt);
    return attempt;
  }
}
