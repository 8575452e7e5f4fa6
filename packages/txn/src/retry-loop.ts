/**
 * The retry loop, with timeouts, cancellation and `close`, for both kinds of transactions.
 *
 * Once an attempt's `commit` has been called, only its result settles the call, so no error other
 * than `TXN_UNCERTAIN` is reported for a transaction that may take effect. The loop uses callbacks,
 * because promises dominate the cost of a short transaction.
 */
import type { Timer } from '@ds/clock';
import {
  checkOperation,
  checkOptions,
  DeadlineTimer,
  offAbort,
  onAbort,
  type RunningOperation,
  requireSync,
  startOperation,
} from '@ds/internal';
import { Backoff } from '@ds/resilience';
import type { Attempt, AttemptContext, Backend, Maybe } from './attempt.ts';
import { Codec } from './codec.ts';
import { publish, runs } from './diagnostics.ts';
import { TxnError } from './errors.ts';
import { AsyncTx, type Environment, Execution, SerialTx } from './execution.ts';
import { Nesting } from './nesting.ts';
import { RUN_FIELDS, SERIAL_FIELDS, type Settings } from './options.ts';
import type { StartQueue, Task } from './start-queue.ts';
import type { RunOptions, SerialOptions, TransactionsStatus } from './transactions.ts';

type Body = (tx: never) => unknown;

/** One `run` or `serial`. */
class Call implements Task {
  readonly body: Body;
  readonly isSerial: boolean;
  readonly options: RunOptions;
  readonly #start: (call: Call) => void;
  /** Its position among the unsettled calls. */
  index = 0;
  age = 0;
  deadlineMs = 0;
  resolve!: (result: never) => void;
  reject!: (reason: unknown) => void;
  /** `waiting` for a turn or a retry; `ending` in `commit` or `rollback`. */
  phase: 'waiting' | 'running' | 'ending' | 'settled' = 'waiting';
  attempts = 0;
  execution: Execution | undefined;
  cancel: (() => void) | undefined;
  /** A timeout, cancellation or close that arrived while ending. It rules out a retry. */
  interruption: { readonly reason: unknown } | undefined;
  retry: { readonly backoff: Backoff; timer?: Timer; conflict?: TxnError } | undefined;
  /** Undefined without a diagnostics subscriber. */
  operation: RunningOperation | undefined;

  constructor(body: Body, isSerial: boolean, options: RunOptions, start: (call: Call) => void) {
    this.body = body;
    this.isSerial = isSerial;
    this.options = options;
    this.#start = start;
  }

  get progress(): number {
    return this.phase === 'running' ? (this.execution?.calls ?? 0) : -1;
  }

  start(): void {
    if (this.operation === undefined) this.#start(this);
    else this.#startObserved(this.operation);
  }

  /** Each attempt enters the operation's scope, which the caller's own context lies outside. */
  #startObserved(operation: RunningOperation): void {
    operation.run(() => this.#start(this));
  }
}

const NO_OPTIONS: RunOptions = {};
/** Bounds the queue of a store that stays overloaded. */
const MAX_QUEUED_MS = 300_000;

export class Runner {
  readonly #settings: Settings;
  readonly #backend: Backend;
  readonly #queue: StartQueue | undefined;
  readonly #environment: Environment;
  readonly #nesting: Nesting<Execution>;
  /**
   * The unsettled calls, in any order. Not a `Set`: V8 links its outgrown tables to their
   * successors, which keeps settled calls alive until a full collection.
   */
  readonly #calls: Call[] = [];
  readonly #timer: DeadlineTimer;
  readonly #counts = { committed: 0, failed: 0, conflicts: 0, deadlocks: 0, retries: 0 };
  #age = 0;
  #closing: Promise<void> | undefined;
  #onIdle: (() => void) | undefined;

  /** @param queue staggers the starts; without it, attempts start immediately */
  constructor(settings: Settings, backend: Backend, queue?: StartQueue) {
    this.#settings = settings;
    this.#backend = backend;
    this.#queue = queue;
    this.#environment = {
      codec: new Codec(settings.encoding, backend),
      maxBytes: settings.maxBytes,
      concurrentCalls: backend.concurrentCalls,
      expire: () => void this.#expire(settings.clock.monotonic()),
    };
    this.#nesting = new Nesting(settings.asyncContext);
    this.#timer = new DeadlineTimer(settings.clock, (nowMs) => this.#expire(nowMs));
  }

  run<T>(body: (tx: never) => T | PromiseLike<T>, options?: RunOptions): Promise<T> {
    return new Promise((resolve, reject) => this.#submit(body, false, options, resolve, reject));
  }

  /** The backend's attempts must not wait once `prepareSerial` has succeeded. */
  serial<T>(body: (tx: never) => T, options?: SerialOptions): Promise<T> {
    return new Promise((resolve, reject) => this.#submit(body, true, options, resolve, reject));
  }

  status(): TransactionsStatus {
    return {
      state: this.#closing ? 'closed' : 'open',
      active: this.#calls.length,
      ...this.#counts,
    };
  }

  checkOpen(): void {
    if (this.#closing) throw closed();
  }

  close(): Promise<void> {
    if (this.#closing) return this.#closing;
    this.#closing = new Promise((resolve) => {
      this.#onIdle = resolve;
    });
    for (const call of oldestFirst(this.#calls)) this.#interrupt(call, closed());
    if (this.#calls.length === 0) this.#onIdle?.();
    return this.#closing;
  }

  #submit(
    body: Body,
    isSerial: boolean,
    given: RunOptions | undefined,
    resolve: Call['resolve'],
    reject: Call['reject'],
  ): void {
    checkOperation(isSerial ? 'serial: the body' : 'run: the body', body);
    let options = NO_OPTIONS;
    if (given !== undefined) {
      options = isSerial
        ? checkOptions<SerialOptions>('serial', given, SERIAL_FIELDS)
        : checkOptions('run', given, RUN_FIELDS);
    }
    this.checkOpen();
    const outer = this.#nesting.current;
    if (outer !== undefined && !outer.ended) {
      const message = 'a transaction was started inside another; pass the outer tx instead';
      // The outer function may not await the inner call, so the outer `run` reports the error too.
      throw outer.fail(new TxnError('TXN_NESTED', message));
    }
    const { signal, timeoutMs = this.#settings.timeoutMs } = options;
    if (signal?.aborted) throw signal.reason;
    const deadlineMs = this.#settings.clock.monotonic() + timeoutMs;
    const call = new Call(body, isSerial, options, this.#start);
    if (runs.hasSubscribers) {
      const isolation = isSerial ? 'serial' : (options.isolation ?? this.#settings.isolation);
      call.operation = startOperation(runs, { isolation });
    }
    call.age = ++this.#age;
    call.deadlineMs = deadlineMs;
    call.resolve = resolve;
    call.reject = reject;
    call.index = this.#calls.push(call) - 1;
    this.#timer.set(deadlineMs);
    if (signal !== undefined) {
      // Named first: V8 would allocate a literal that is assigned to a property as long-lived.
      const cancel = (): void => this.#interrupt(call, signal.reason);
      call.cancel = cancel;
      onAbort(signal, cancel);
    }
    this.#enqueue(call);
  }

  #enqueue(call: Call): void {
    if (this.#queue === undefined) call.start();
    else this.#queue.add(call);
  }

  readonly #start = (call: Call): void => {
    if (call.phase !== 'waiting') return;
    call.phase = 'running';
    call.attempts += 1;
    if (call.attempts > 1) this.#counts.retries += 1;
    const context: AttemptContext = {
      isolation: call.options.isolation ?? this.#settings.isolation,
      attempt: call.attempts,
      age: call.age,
      previous: call.execution?.attempt,
    };
    let attempt: Attempt;
    try {
      attempt = this.#backend.begin(context);
    } catch (error) {
      this.#reject(call, error);
      return;
    }
    const execution = new Execution(attempt, this.#environment);
    call.execution = execution;
    const wait = call.isSerial ? attempt.prepareSerial?.() : undefined;
    if (wait === undefined) this.#execute(call, execution);
    else {
      wait.then(
        () => this.#execute(call, execution),
        (error) => this.#retryOrReject(call, execution.fail(error)),
      );
    }
  };

  #execute(call: Call, execution: Execution): void {
    if (call.phase !== 'running') return;
    const { isSerial } = call;
    let result: unknown;
    try {
      const tx = isSerial ? new SerialTx(execution) : new AsyncTx(execution, call.attempts);
      result = this.#nesting.call(execution, call.body, tx as never, isSerial);
      if (isSerial) requireSync('serial: the body', result, 'use run for an async function');
    } catch (error) {
      this.#end(call, execution, false, error);
      return;
    }
    if (isSerial) this.#end(call, execution, true, result);
    else {
      Promise.resolve(result).then(
        (value) => this.#end(call, execution, true, value),
        (error) => this.#end(call, execution, false, error),
      );
    }
  }

  /** The function has returned or thrown `outcome`. */
  #end(call: Call, execution: Execution, hasReturned: boolean, outcome: unknown): void {
    execution.ended = true;
    if (call.phase !== 'running') return;
    const { pending, failure, attempt } = execution;
    if (failure) {
      const isReported = hasReturned || isRetryable(failure.reason);
      if (isReported) this.#retryOrReject(call, failure.reason);
      else this.#reject(call, outcome);
    } else if (pending) {
      execution.pending = undefined;
      void pending.then(() => this.#end(call, execution, hasReturned, outcome));
    } else {
      call.phase = 'ending';
      const succeed = (): void => {
        if (hasReturned) this.#resolve(call, outcome);
        else this.#reject(call, execution.fail(outcome));
      };
      const fail = (error: unknown): void => this.#retryOrReject(call, execution.fail(error));
      let wait: Maybe<void>;
      try {
        wait = hasReturned ? attempt.commit() : attempt.rollback();
      } catch (error) {
        fail(error);
        return;
      }
      if (wait instanceof Promise) wait.then(succeed, fail);
      else succeed();
    }
  }

  #retryOrReject(call: Call, error: unknown): void {
    if (call.phase === 'settled') return;
    if (!isRetryable(error)) {
      this.#reject(call, error);
      return;
    }
    this.#counts[error.code === 'TXN_CONFLICT' ? 'conflicts' : 'deadlocks'] += 1;
    const { clock, random, maxAttempts } = this.#settings;
    // A serial call can fail only before its function has run.
    const isLast = !call.isSerial && call.attempts >= (call.options.maxAttempts ?? maxAttempts);
    if (isLast || call.interruption) {
      this.#reject(call, call.interruption ? call.interruption.reason : error);
      return;
    }
    call.phase = 'waiting';
    call.retry ??= { backoff: new Backoff({ initialMs: 1, maxMs: 100, random }) };
    const delayMs = call.retry.backoff.nextMs();
    call.retry.conflict = error;
    call.retry.timer = clock.setTimer(delayMs, () => this.#enqueue(call));
    publish('retry', { code: error.code, keys: error.keys, attempt: call.attempts, delayMs });
  }

  #interrupt(call: Call, reason: unknown): void {
    const { execution, phase } = call;
    if (phase === 'settled') return;
    if (phase === 'ending') call.interruption ??= { reason };
    else this.#reject(call, reason);
    if (execution === undefined || phase === 'waiting') return;
    execution.ended = true;
    execution.fail(reason);
  }

  #expire(nowMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY;
    const expired: Call[] = [];
    for (const call of this.#calls) {
      const deadlineMs = call.deadlineMs + (call.deadlineMs > nowMs ? 0 : this.#extensionMs(call));
      if (deadlineMs > nowMs) nextMs = Math.min(nextMs, deadlineMs);
      else expired.push(call);
    }
    for (const call of oldestFirst(expired)) {
      this.#interrupt(call, timedOut(call, call.options.timeoutMs ?? this.#settings.timeoutMs));
    }
    return this.#calls.length > 0 ? nextMs : Number.POSITIVE_INFINITY;
  }

  /**
   * The time spent queued, by which the default timeout is extended. Without the extension, the
   * transactions of a long queue would time out just as their turn came, or during their commit.
   */
  #extensionMs({ options, execution }: Call): number {
    if (options.timeoutMs !== undefined || !this.#settings.isDefaultTimeout) return 0;
    return Math.min(execution?.attempt.queuedMs ?? 0, MAX_QUEUED_MS);
  }

  #resolve(call: Call, result: unknown): void {
    this.#counts.committed += 1;
    if (call.execution) call.execution.hasCommitted = true;
    call.resolve(result as never);
    this.#remove(call);
    call.execution?.attempt.end?.();
    call.operation?.end({ attempts: call.attempts });
  }

  #reject(call: Call, reason: unknown): void {
    this.#counts.failed += 1;
    if (reason instanceof TxnError) reason.attempts ??= call.attempts;
    call.retry?.timer?.cancel();
    call.reject(reason);
    this.#remove(call);
    call.execution?.attempt.end?.(reason);
    call.operation?.fail(reason, { attempts: call.attempts });
  }

  #remove(call: Call): void {
    call.phase = 'settled';
    if (call.cancel) offAbort(call.options.signal, call.cancel);
    const last = this.#calls.pop()!;
    if (last !== call) {
      last.index = call.index;
      this.#calls[call.index] = last;
    }
    if (this.#calls.length > 0) return;
    this.#timer.cancel();
    this.#nesting.pause();
    this.#onIdle?.();
  }
}

function oldestFirst(calls: readonly Call[]): Call[] {
  return calls.toSorted((a, b) => a.age - b.age);
}

function isRetryable(error: unknown): error is TxnError {
  return (
    error instanceof TxnError && (error.code === 'TXN_CONFLICT' || error.code === 'TXN_DEADLOCK')
  );
}

/** Says where the time went, because a short function times out when others hold it up. */
function timedOut(call: Call, timeoutMs: number): TxnError {
  const cause = call.retry?.conflict;
  const isWaiting = call.isSerial || call.phase === 'ending' || call.execution?.pending;
  let detail = '; shorten it';
  if (isWaiting)
    detail =
      ', and was waiting for another transaction or the store; check the store, shorten others';
  else if (cause) detail = ', and conflicts made it run again; reduce the contention';
  const message = `the transaction did not finish within ${timeoutMs} ms${detail}, or raise timeoutMs`;
  return new TxnError('TXN_TIMEOUT', message, cause && { cause, keys: cause.keys });
}

function closed(): TxnError {
  return new TxnError('TXN_CLOSED', 'the transactions are closed; call openTransactions again');
}
