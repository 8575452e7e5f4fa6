/** Runs handlers under their leases, and collects the outcomes for the next append. */
import type { Clock } from '@ds/clock';
import {
  DeadlineTimer,
  invokeSafely,
  isPlainObject,
  type RunningOperation,
  show,
  startOperation,
} from '@ds/internal';
import { type JobEvent, jobEvents, type ProcessFacts, processed } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';
import { causesOf } from '../stored-contexts.ts';
import type { Job, JobContext, JobHandler, WorkOptions } from './api.ts';
import type { Grant, Outcome } from './decision.ts';

const MAX_ERROR_LENGTH = 500;
const COMPLETE: Outcome = { type: 'complete' };
const RELEASE: Outcome = { type: 'release' };

/** One delivery. It occupies a slot of its worker until its outcome is committed or it expires. */
export interface Run {
  readonly grant: Grant;
  readonly worker: Worker;
  /** Monotonic. Counted from before the append, so it precedes every observer's expiry time. */
  deadlineMs: number;
  isStarted: boolean;
  outcome: Outcome | undefined;
  /** Created on first use, since it costs more than the rest of a delivery. */
  controller: AbortController | undefined;
  abortReason: unknown;
  /** Set while deliveries are observed. */
  operation: RunningOperation | undefined;
}

export interface WorkerHost {
  readonly name: string;
  readonly clock: Clock;
  readonly totals: { rejected: number };
  wake(): void;
  extend(run: Run): Promise<void>;
}

export function leaseExpired({ job, token }: Grant): BrokerError {
  return new BrokerError(
    'BROKER_LEASE_EXPIRED',
    `lease ${token} of job '${job.id}' has ended, and the job may run again; raise leaseMs or call extend() earlier`,
  );
}

/** Publishes on `ds:broker:job-<event>`. */
export function announce(event: JobEvent, queue: string, { job, token, attempt }: Grant): void {
  const channel = jobEvents[event];
  if (channel.hasSubscribers) channel.publish({ queue, id: job.id, token, attempt });
}

function messageOf(error: unknown): string {
  if (typeof error === 'string') return error;
  const { message, code, name } = (error ?? {}) as Record<string, unknown>;
  // A refused connection, for example, is an AggregateError with a code and an empty message.
  const texts = error instanceof Error ? [message, code, name] : [message];
  for (const text of texts) if (typeof text === 'string' && text !== '') return text;
  return isPlainObject(error) ? JSON.stringify(error) : show(error);
}

function describe(error: unknown): string {
  try {
    // Copied, because a slice keeps the whole message in memory and may split a surrogate pair.
    const bytes = new TextEncoder().encode(messageOf(error).slice(0, MAX_ERROR_LENGTH));
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
  } catch {
    return 'the handler threw a value that cannot be printed';
  }
}

class Context implements JobContext {
  readonly #run: Run;
  readonly extend: () => Promise<void>;

  constructor(run: Run, host: WorkerHost) {
    this.#run = run;
    this.extend = () => host.extend(run);
  }

  get signal(): AbortSignal {
    const run = this.#run;
    run.controller ??= new AbortController();
    if (run.abortReason !== undefined) run.controller.abort(run.abortReason);
    return run.controller.signal;
  }
}

export class Worker {
  readonly done: Promise<void>;
  readonly concurrency: number;
  readonly runs: Set<Run> = new Set();
  isClosing = false;
  readonly #handler: JobHandler;
  readonly #host: WorkerHost;
  readonly #onError: WorkOptions['onError'];
  readonly #timer: DeadlineTimer;
  #resolve!: () => void;
  #reject!: (error: unknown) => void;

  constructor(
    handler: JobHandler,
    concurrency: number,
    host: WorkerHost,
    onError: WorkOptions['onError'],
  ) {
    this.#handler = handler;
    this.#onError = onError;
    this.concurrency = concurrency;
    this.#host = host;
    this.#timer = new DeadlineTimer(host.clock, (nowMs) => this.expire(nowMs));
    this.done = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    // The failure also goes to `onError`, so awaiting `done` is optional.
    this.done.catch(() => {});
  }

  /** Takes a committed lease. The handler starts in a microtask. */
  deliver(grant: Grant, deadlineMs: number): void {
    const run: Run = {
      grant,
      worker: this,
      deadlineMs,
      isStarted: false,
      outcome: undefined,
      controller: undefined,
      abortReason: undefined,
      operation: undefined,
    };
    this.runs.add(run);
    this.#timer.set(deadlineMs);
    void this.#execute(run);
  }

  /** Aborts the handlers whose lease has expired and frees their slots. Returns the next expiry. */
  expire(nowMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const run of this.runs) {
      if (run.deadlineMs > nowMs) nextMs = Math.min(nextMs, run.deadlineMs);
      else if (run.isStarted && !run.outcome) this.#abandon(run);
    }
    return nextMs;
  }

  report(error: unknown, jobId?: string): void {
    const onError = this.#onError;
    const subject = `${jobId === undefined ? '' : `job '${jobId}' of `}queue '${this.#host.name}'`;
    const notify = (): unknown =>
      onError ? onError(error, jobId) : console.warn('@ds/broker: %s:', subject, error);
    invokeSafely('@ds/broker: onError', notify, error);
  }

  /** Aborts all running handlers and returns their jobs to the queue. */
  interrupt(reason: unknown): void {
    this.isClosing = true;
    for (const run of this.runs) {
      if (run.outcome) continue;
      run.outcome = RELEASE;
      abort(run, reason);
    }
  }

  stop(failure?: { readonly error: unknown }): void {
    if (failure) this.interrupt(failure.error);
    this.runs.clear();
    this.#timer.cancel();
    if (failure) this.#reject(failure.error);
    else this.#resolve();
  }

  #abandon(run: Run): void {
    this.runs.delete(run);
    abort(run, leaseExpired(run.grant));
    this.report(run.abortReason, run.grant.job.id);
    this.#host.wake();
  }

  /** Not async: a synchronous handler must finish before the next one can block the thread. */
  #handleObserved(run: Run, job: Job, context: JobContext): unknown {
    const { id, key, attempt } = job;
    const destination = this.#host.name;
    const facts: ProcessFacts = { kind: 'queue', destination, id, attempt, count: 1, key };
    const handler = this.#handler;
    run.operation = startOperation(processed, facts, causesOf([run.grant.job.trace]));
    return run.operation.run(() => handler(job, context));
  }

  async #execute(run: Run): Promise<void> {
    await undefined;
    const { clock, name, totals } = this.#host;
    const { job, attempt, token } = run.grant;
    if (run.abortReason !== undefined) return;
    if (this.isClosing || clock.monotonic() >= run.deadlineMs) {
      // For example, an earlier handler of the batch blocked the thread. This job is not at fault.
      run.outcome = RELEASE;
      this.#host.wake();
      return;
    }
    run.isStarted = true;
    let outcome = COMPLETE;
    try {
      const delivery = { id: job.id, data: JSON.parse(job.json), key: job.key, attempt, token };
      const handler = this.#handler;
      const context = new Context(run, this.#host);
      const result = processed.hasSubscribers
        ? this.#handleObserved(run, delivery, context)
        : handler(delivery, context);
      if (result !== undefined) await result;
    } catch (error) {
      run.operation?.fail(error);
      outcome = { type: 'fail', error: describe(error) };
      if (run.abortReason === undefined) this.report(error, job.id);
    }
    // A handler that blocked the thread finishes before the timer can fire.
    if (run.abortReason === undefined && clock.monotonic() >= run.deadlineMs) this.#abandon(run);
    run.operation?.end();
    if (run.abortReason === undefined) {
      run.outcome = outcome;
      this.#host.wake();
    } else if (outcome === COMPLETE) {
      totals.rejected += 1;
      announce('rejected', name, run.grant);
    }
  }
}

function abort(run: Run, reason: unknown): void {
  run.abortReason = reason;
  // The attempt is lost, even if the handler ignores its signal and succeeds or never returns.
  run.operation?.fail(reason);
  run.controller?.abort(reason);
}
