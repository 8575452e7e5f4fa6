/**
 * Circuit breaker: stops calling a failing service, so that callers fail fast and the service can
 * recover.
 *
 * ```
 *            too many failures              openMs have passed
 *  closed ─────────────────────▶ open ─────────────────────────▶ half-open
 *    ▲                            ▲                                  │
 *    │                            └── the trial failed ──────────────┤
 *    └───────────────── `trials` of them succeeded ──────────────────┘
 * ```
 *
 * Invariants:
 * 1. No call is admitted while open, and one trial call at a time while half-open.
 * 2. The outcome of a call that started before the last state change is ignored.
 * 3. A cancelled trial is inconclusive. After `trialTimeoutMs`, another trial may start, but the
 *    outcome of the slow one still counts.
 *
 * The core is the synchronous pair {@link CircuitBreaker.admit} and {@link CircuitBreaker.report},
 * which `run` wraps around an operation. Cost: O(1), no timer.
 *
 * Source: Michael Nygard, "Release It!", 2007, chapter "Circuit Breaker".
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  backoffMs,
  CLOCK,
  callable,
  checkOperation,
  checkOptions,
  type Fields,
  integer,
  invokeSafely,
  number,
  oneOf,
  positive,
  signal as signalKind,
  syncFunction,
} from '@ds/internal';
import { classifyError } from './classify-error.ts';
import { ResilienceError } from './errors.ts';
import { isFailedResult } from './failed-result.ts';
import { isQueueTimeout } from './queue-timeout.ts';

/** `'closed'` admits every call, `'open'` none, and `'half-open'` one trial at a time. */
export type CircuitState = 'closed' | 'open' | 'half-open';

/** Serializable state, for other processes or for a restart. */
export interface SavedCircuit {
  /** Whether the breaker last closed or opened. */
  readonly state: 'closed' | 'open';
  /** Wall time of the change, in ms. */
  readonly changedAt: number;
  /** How long it stays open, in ms. */
  readonly openMs: number;
}

/** The options of `new CircuitBreaker`. */
export interface CircuitBreakerOptions {
  /** The failure rate at which the breaker opens. @default 0.5 */
  readonly failureRate?: number | undefined;
  /** Length of the sliding window for the failure rate. @default 10_000 */
  readonly windowMs?: number | undefined;
  /** Minimum number of calls in the window before the breaker can open. @default 10 */
  readonly minimumCalls?: number | undefined;
  /** How long the breaker stays open before a trial call. @default 10_000 */
  readonly openMs?: number | undefined;
  /** Each failed trial doubles the open duration, up to this value. @default openMs (no growth) */
  readonly maxOpenMs?: number | undefined;
  /** Consecutive successful trials needed to close. @default 1 */
  readonly trials?: number | undefined;
  /** Whether an error counts as a service failure. Must be synchronous. @default every error */
  readonly isFailure?: ((error: unknown) => boolean) | undefined;
  /** Called when the breaker opens or closes, to log, persist or share the state. May be async. */
  readonly onChange?: ((circuit: SavedCircuit) => unknown) | undefined;
  /**
   * The source of time.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
}

const FIELDS: Fields<CircuitBreakerOptions> = {
  failureRate: {
    ...number(Number.MIN_VALUE, 1),
    words: 'a fraction above 0 and up to 1, such as 0.5 for half of the calls',
  },
  windowMs: positive,
  minimumCalls: integer(1),
  openMs: positive,
  maxOpenMs: positive,
  trials: integer(1),
  isFailure: syncFunction,
  onChange: callable,
  clock: CLOCK,
};

type Settings = {
  readonly [Name in keyof CircuitBreakerOptions]-?: NonNullable<CircuitBreakerOptions[Name]>;
};

const OUTCOME = oneOf<Outcome>('success', 'failure', 'unknown');

/** The options of {@link CircuitBreaker.run}. */
export interface CircuitRunOptions {
  /** The operation's own signal. Errors after it aborts are not counted. */
  readonly signal?: AbortSignal | undefined;
  /**
   * If this call is the trial call of a half-open breaker: how long the breaker waits for it before
   * it admits another trial. A late outcome still counts. Pass the operation's own timeout, as
   * `resilient` does.
   * @default the current open duration, which is also the minimum
   */
  readonly trialTimeoutMs?: number | undefined;
}

const RUN_FIELDS: Fields<CircuitRunOptions> = { signal: signalKind, trialTimeoutMs: positive };

const SAVED: Fields<SavedCircuit> = {
  state: { ...oneOf('closed', 'open'), needed: true },
  changedAt: { ...number(0), needed: true },
  openMs: { ...positive, needed: true },
};

/** The outcome of a call. `unknown` is inconclusive, for example because the caller cancelled. */
export type Outcome = 'success' | 'failure' | 'unknown';

/**
 * Fails fast while a service is failing, and admits one trial call at a time to detect its
 * recovery. Create one breaker per service that can fail independently.
 *
 * @example
 * ```ts
 * const breaker = new CircuitBreaker({ failureRate: 0.5, openMs: 5_000 });
 * const prices = await breaker.run(() => loadPrices());
 * ```
 */
export class CircuitBreaker {
  readonly #options: Settings;
  readonly #rate: FailureRate;
  readonly #zeroMs: number;
  /** Incremented on each state change and each trial. */
  #generation = 0;
  /** The generation of the last state change. Earlier permits are invalid. */
  #changedIn = 0;
  #open = false;
  /** Wall time of the last change in ms. Initially 0, so that any saved change is newer. */
  #changedAt = 0;
  #openMs: number;
  /** While open, the monotonic time at which the next trial may start. */
  #trialAt = 0;
  #trying = false;
  #succeeded = 0;

  constructor(options: CircuitBreakerOptions = {}) {
    const given = checkOptions('CircuitBreaker', options, FIELDS);
    const { failureRate = 0.5, windowMs = 10_000, minimumCalls = 10, trials = 1 } = given;
    const { openMs = 10_000, maxOpenMs = openMs, clock = systemClock } = given;
    const { isFailure = () => true, onChange = () => {} } = given;
    if (maxOpenMs < openMs) {
      const message = `maxOpenMs must be at least openMs, got ${maxOpenMs} and ${openMs}`;
      throw new RangeError(`CircuitBreaker: ${message}`);
    }
    this.#options = {
      failureRate,
      windowMs,
      minimumCalls,
      trials,
      openMs,
      maxOpenMs,
      isFailure,
      onChange,
      clock,
    };
    this.#rate = new FailureRate(windowMs);
    this.#zeroMs = clock.monotonic();
    this.#openMs = openMs;
  }

  /** The current state. An open circuit becomes half-open when its open duration has passed. */
  get state(): CircuitState {
    if (!this.#open) return 'closed';
    return this.#trying || this.#now() >= this.#trialAt ? 'half-open' : 'open';
  }

  /** The state, and the counts in the current window. */
  status(): { readonly state: CircuitState; readonly calls: number; readonly failures: number } {
    this.#rate.moveTo(this.#now());
    return { state: this.state, calls: this.#rate.calls, failures: this.#rate.failures };
  }

  /**
   * Runs `operation` unless the circuit is open.
   * @throws {ResilienceError} `RESILIENCE_OPEN`, with `retryAfterMs`
   */
  async run<T>(operation: () => T | PromiseLike<T>, options?: CircuitRunOptions): Promise<T> {
    checkOperation('CircuitBreaker.run: the operation', operation);
    const given = options && checkOptions('CircuitBreaker.run', options, RUN_FIELDS);
    const signal = given?.signal;
    const permit = this.admit();
    if (this.#open && given?.trialTimeoutMs) {
      this.#trialAt = Math.max(this.#trialAt, this.#now() + given.trialTimeoutMs);
    }
    let outcome: Outcome = 'unknown';
    try {
      const result = await operation();
      outcome = 'success';
      return result;
    } catch (error) {
      if (!signal?.aborted) outcome = this.outcomeOf(error);
      throw error;
    } finally {
      this.report(permit, outcome);
    }
  }

  /**
   * Admits one call, whose outcome must be passed to {@link report}. For calls that `run` cannot
   * wrap.
   * @returns the call's permit
   * @throws {ResilienceError} `RESILIENCE_OPEN`, with `retryAfterMs`
   */
  admit(): number {
    if (!this.#open) return this.#generation;
    const leftMs = this.#trialAt - this.#now();
    if (leftMs > 0) {
      throw new ResilienceError(
        'RESILIENCE_OPEN',
        'the circuit is open because the service is failing',
        {
          retryAfterMs: Math.min(leftMs, this.#openMs),
        },
      );
    }
    // Admit no other call until this trial ends or exceeds the open duration.
    this.#trying = true;
    this.#trialAt = this.#now() + this.#openMs;
    this.#generation += 1;
    return this.#generation;
  }

  /** Classifies an error with `isFailure`. */
  outcomeOf(error: unknown): Outcome {
    // The call was rejected locally and never reached the service.
    if (error instanceof ResilienceError || isQueueTimeout(error)) return 'unknown';
    if (isFailedResult(error)) return 'failure';
    return classifyError('isFailure', this.#options.isFailure, error) ? 'failure' : 'success';
  }

  /** Records the outcome of a call that {@link admit} admitted. */
  report(permit: number, outcome: Outcome): void {
    argument('CircuitBreaker.report: the outcome', outcome, OUTCOME);
    if (!Number.isInteger(permit) || permit < this.#changedIn || permit > this.#generation) return;
    if (this.#open) this.#finishTrial(outcome, permit === this.#generation);
    else if (outcome !== 'unknown') this.#count(outcome === 'failure');
  }

  /** Opens the circuit manually for `openMs`, for example during maintenance. */
  open(openMs: number = this.#openMs): void {
    this.#change(true, argument('CircuitBreaker.open: openMs', openMs, positive));
  }

  /** Closes the circuit and resets the failure counts. */
  close(): void {
    this.#change(false, this.#options.openMs);
  }

  /** Returns the state to persist or send to another process; see {@link adopt}. */
  save(): SavedCircuit {
    return {
      state: this.#open ? 'open' : 'closed',
      changedAt: this.#changedAt,
      openMs: this.#openMs,
    };
  }

  /** Adopts the state of another process or an earlier run, unless the local state is newer. */
  adopt(saved: SavedCircuit): void {
    const { state, changedAt, openMs } = checkOptions('CircuitBreaker.adopt', saved, SAVED);
    if (changedAt <= this.#changedAt) return;
    const { clock } = this.#options;
    // Clamp, so that a timestamp from a clock that is ahead cannot extend the open duration.
    const passedMs = Math.max(0, clock.now() - changedAt);
    this.#enter(state === 'open', openMs);
    this.#trialAt = this.#now() + Math.max(0, openMs - passedMs);
    this.#changedAt = changedAt;
  }

  #now(): number {
    return this.#options.clock.monotonic() - this.#zeroMs;
  }

  #count(failed: boolean): void {
    const { failureRate, minimumCalls } = this.#options;
    const rate = this.#rate;
    rate.record(this.#now(), failed);
    if (!failed || rate.calls < minimumCalls) return;
    if (rate.failures >= failureRate * rate.calls) this.#change(true, this.#options.openMs);
  }

  #finishTrial(outcome: Outcome, isLatest: boolean): void {
    if (isLatest) this.#trying = false;
    if (outcome === 'failure') {
      this.#change(true, backoffMs(1, this.#openMs, this.#options.maxOpenMs));
      return;
    }
    if (outcome === 'success') this.#succeeded += 1;
    if (this.#succeeded >= this.#options.trials) this.close();
    else if (isLatest) this.#trialAt = this.#now();
  }

  #change(open: boolean, openMs: number): void {
    this.#enter(open, openMs);
    // Keep timestamps strictly increasing, even within one millisecond.
    this.#changedAt = Math.max(this.#changedAt + 1, this.#options.clock.now());
    invokeSafely(
      '@ds/resilience: onChange of a CircuitBreaker',
      this.#options.onChange,
      this.save(),
    );
  }

  #enter(open: boolean, openMs: number): void {
    this.#generation += 1;
    this.#changedIn = this.#generation;
    this.#open = open;
    this.#openMs = openMs;
    this.#trialAt = this.#now() + openMs;
    this.#trying = false;
    this.#succeeded = 0;
    this.#rate.clear();
  }
}

const SLICES = 10;

/**
 * Counts calls and failures in a sliding window.
 *
 * The window is a ring of ten time slices. An expired slice is subtracted from the totals and
 * reused, so the counts cover between 90% and 100% of the window.
 *
 * Cost: O(1) time and memory at any call rate.
 */
class FailureRate {
  readonly #sliceMs: number;
  readonly #calls: number[] = new Array(SLICES).fill(0);
  readonly #failures: number[] = new Array(SLICES).fill(0);
  /** Index of the current slice, counted from time zero. */
  #slice = 0;
  calls = 0;
  failures = 0;

  constructor(windowMs: number) {
    this.#sliceMs = windowMs / SLICES;
  }

  record(atMs: number, failed: boolean): void {
    this.moveTo(atMs);
    const at = this.#slice % SLICES;
    this.#calls[at]! += 1;
    this.calls += 1;
    if (!failed) return;
    this.#failures[at]! += 1;
    this.failures += 1;
  }

  /** Advances the window, dropping expired slices. */
  moveTo(atMs: number): void {
    const slice = Math.floor(atMs / this.#sliceMs);
    const from = Math.max(this.#slice + 1, slice - SLICES + 1);
    for (let passed = from; passed <= slice; passed += 1) {
      const at = passed % SLICES;
      this.calls -= this.#calls[at]!;
      this.failures -= this.#failures[at]!;
      this.#calls[at] = 0;
      this.#failures[at] = 0;
    }
    this.#slice = Math.max(this.#slice, slice);
  }

  clear(): void {
    this.#calls.fill(0);
    this.#failures.fill(0);
    this.calls = 0;
    this.failures = 0;
  }
}
