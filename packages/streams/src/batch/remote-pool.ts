/**
 * The coordinator's side of workers on other nodes: opens a session on each, renews it, and opens
 * a new one when it is lost.
 *
 * A worker that does not respond for `timeoutMs` counts as lost, with all its data. That suspicion
 * may be wrong, which costs time but not correctness: the old session's outcomes are ignored.
 */
import { type Clock, sleep, type Timer } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import { TransportError } from '@ds/transport';
import { StreamsError } from '../errors.ts';
import type { Pool, PoolListener, Session } from './coordinator.ts';
import { Endpoint, type EndpointOptions, type Request, type Response } from './protocol.ts';
import type { Outcome, Task } from './task.ts';

/** How many timeouts a run waits while it has no worker at all. */
const TIMEOUTS_WITHOUT_WORKERS = 3;

export class RemotePool implements Pool {
  readonly #endpoint: Endpoint;
  readonly #clock: Clock;
  readonly #workers: readonly string[];
  readonly #timeoutMs: number;
  readonly #stop = new AbortController();
  readonly #live = new Set<Session>();
  /** Why each worker has no session. */
  readonly #problems = new Map<string, string>();
  #listener: PoolListener | undefined;
  /** The first sessions are announced together, or one worker would take the others' local tasks. */
  #isGathering = true;
  #gathering: Timer | undefined;
  #starving: Timer | undefined;

  constructor(options: EndpointOptions, workers: readonly string[], timeoutMs: number) {
    this.#endpoint = Endpoint.acquire(options);
    this.#clock = options.clock;
    this.#workers = [...new Set(workers)];
    this.#timeoutMs = timeoutMs;
  }

  start(listener: PoolListener): void {
    this.#listener = listener;
    this.#gathering = this.#clock.setTimer(this.#timeoutMs / 10, () => this.#endGathering());
    this.#watchStarvation();
    for (const worker of this.#workers) {
      this.#keepSession(worker).catch((error: unknown) => {
        if (!this.#stop.signal.aborted) listener.fail(error);
      });
    }
  }

  async close(): Promise<void> {
    const sessions = [...this.#live];
    this.#stop.abort(new Error('the run has ended'));
    this.#gathering?.cancel();
    this.#starving?.cancel();
    // A worker that misses this drops the session when its lease expires.
    const options = { timeoutMs: this.#timeoutMs / 10 };
    await Promise.allSettled(
      sessions.map(({ worker, id }) =>
        this.#endpoint.requests.request(worker, { kind: 'close', session: id }, options),
      ),
    );
    this.#endpoint.release();
  }

  async #keepSession(worker: string): Promise<void> {
    const { signal } = this.#stop;
    const timeoutMs = this.#timeoutMs;
    for (;;) {
      try {
        const opened = await this.#endpoint.call(
          worker,
          { kind: 'open', timeoutMs },
          timeoutMs,
          signal,
        );
        if (opened.kind !== 'opened') throw unexpected(opened);
        await this.#hold(worker, opened.session, opened.slots);
      } catch (error) {
        if (error instanceof TransportError && error.code === 'TRANSPORT_CLOSED') throw error;
        const { message, cause } = error as Error;
        this.#problems.set(worker, cause instanceof Error ? cause.message : message);
      }
      await sleep(this.#clock, timeoutMs / 10, signal);
    }
  }

  /** Rejects when the session is lost. */
  async #hold(worker: string, id: string, slots: number): Promise<never> {
    const lost = new AbortController();
    const signal = eitherSignal(this.#stop.signal, lost.signal);
    const call = async (request: Request): Promise<Response> => {
      try {
        const response = await this.#endpoint.call(worker, request, this.#timeoutMs, signal);
        if (response.kind === 'gone') throw new Error('it restarted, or its session expired');
        return response;
      } catch (error) {
        if (isTooLarge(error)) throw tooLarge(error);
        lost.abort(error);
        // Remove the lost session before the caller sees the error. Otherwise the scheduler would
        // count a failure of the task twice: for this error, and for the loss of its worker.
        this.#remove(session);
        throw error;
      }
    };
    const session: Session = {
      worker,
      id,
      slots,
      run: (task, onRows) => poll(call, task, onRows),
      read: (segment) =>
        call({ kind: 'read', segment }).then(
          (response) => (response.kind === 'blocks' ? response.blocks : []),
          () => [],
        ),
    };
    this.#add(session);
    for (;;) {
      await sleep(this.#clock, this.#timeoutMs / 4, signal);
      await call({ kind: 'renew', session: id });
    }
  }

  #add(session: Session): void {
    this.#live.add(session);
    this.#starving?.cancel();
    if (!this.#isGathering) this.#listener!.join([session]);
    else if (this.#live.size === this.#workers.length) this.#endGathering();
  }

  #remove(session: Session): void {
    if (this.#stop.signal.aborted || !this.#live.delete(session)) return;
    this.#listener!.leave(session);
    if (this.#live.size === 0) this.#watchStarvation();
  }

  #endGathering(): void {
    this.#isGathering = false;
    this.#gathering?.cancel();
    this.#listener!.join([...this.#live]);
  }

  #watchStarvation(): void {
    const waitMs = TIMEOUTS_WITHOUT_WORKERS * this.#timeoutMs;
    this.#starving = this.#clock.setTimer(waitMs, () => {
      const causes = this.#workers.map((id) => `${id}: ${this.#problems.get(id) ?? 'no response'}`);
      const message =
        `no worker responded for ${waitMs} ms (${causes.join('; ')}): check that they are ` +
        'connected, and call serveBatch with the same name';
      this.#listener!.fail(new StreamsError('STREAMS_NO_WORKERS', message));
    });
  }
}

async function poll(
  call: (request: Request) => Promise<Response>,
  task: Task,
  onRows: (rowsRead: number) => void,
): Promise<Outcome> {
  for (;;) {
    const response = await call({ kind: 'run', task });
    if (response.kind === 'done' || response.kind === 'failed') return response;
    if (response.kind !== 'running') throw unexpected(response);
    onRows(response.rowsRead);
  }
}

function unexpected({ kind }: Response): Error {
  return new Error(`the worker sent the unexpected response '${kind}'`);
}

function isTooLarge(error: unknown): boolean {
  if (!(error instanceof TransportError)) return false;
  return (error.remoteCode ?? error.code) === 'TRANSPORT_MESSAGE_TOO_LARGE';
}

function tooLarge(cause: unknown): StreamsError {
  const message =
    'the list of the runs of a task exceeds a message: raise splitBytes and memoryBytes, or the ' +
    "transport's maxMessageBytes";
  return new StreamsError('STREAMS_TOO_LARGE', message, { cause });
}
