/**
 * Stops calling what is failing, so that callers learn at once and the sick service can recover.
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
 *  1. While it is open no call is made; while half-open one at a time, the trial.
 *  2. A call that began before the last change of state says nothing about the state after it.
 *  3. A trial that its caller gave up decides nothing, and one that never ends makes room for the
 *     next after the time that the breaker was open.
 *
 * The decisions are plain and synchronous: {@link CircuitBreaker.admit} and
 * {@link CircuitBreaker.report}; `run` does both around an operation. Cost: O(1), no timer.
 *
 * Source: Michael Nygard, "Release It!", 2007, chapter "Circuit Breaker".
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  callable,
  checkOperation,
  checkOptions,
  type Fields,
  integer,
  invokeSafely,
  number,
  object,
  oneOf,
  positive,
  signal as signalKind,
  syncFunction,
} from '@ds/internal';
import { ResilienceError } from './errors.ts';
import { FailureRate } from './failure-rate.ts';
import { judge } from './classify-error.ts';

export type CircuitState = 'closed' | 'open' | 'half-open';

/** A state that other processes and the next start of this one understand. */
export interface SavedCircuit {
  readonly state: 'closed' | 'open';
  /** Wall time of the change, in ms. */
  readonly changedAt: number;
  /** How long it stays open, in ms. */
  readonly openMs: number;
}

export interface CircuitBreakerOptions {
  /** Opens when this share of the calls fails. @default 0.5 */
  readonly failureRate?: number | undefined;
  /** The calls of this last while count. @default 10_000 */
  readonly windowMs?: number | undefined;
  /** Does not open before this many calls in the window. @default 10 */
  readonly minimumCalls?: number | undefined;
  /** How long no call is made before one is tried. @default 10_000 */
  readonly openMs?: number | undefined;
  /** Each failed trial doubles that time, up to this. @default openMs: it does not grow */
  readonly maxOpenMs?: number | undefined;
  /** This many trials have to succeed, one after the other, until it closes. @default 1 */
  readonly trials?: number | undefined;
  /** Whether an error means a sick service; answers at once. @default every error */
  readonly isFailure?: ((error: unknown) => boolean) | undefined;
  /** Told of each change: to log, to save or to `adopt` it elsewhere. May be async. */
  readonly onChange?: ((circuit: SavedCircuit) => unknown) | undefined;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
}

const FIELDS: Fields<CircuitBreakerOptions> = {
  failureRate: {
    ...number(Number.MIN_VALUE, 1),
    words: 'a share of the calls, above 0 and up to 1, such as 0.5 for half of them',
  },
  windowMs: positive,
  minimumCalls: integer(1),
  openMs: positive,
  maxOpenMs: positive,
  trials: integer(1),
  isFailure: syncFunction,
  onChange: callable,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

type Settings = {
  readonly [Name in keyof CircuitBreakerOptions]-?: NonNullable<CircuitBreakerOptions[Name]>;
};

const OUTCOME = oneOf<Outcome>('success', 'failure', 'unknown');

const RUN_FIELDS = { signal: signalKind };

const SAVED: Fields<SavedCircuit> = {
  state: { ...oneOf('closed', 'open'), needed: true },
  changedAt: { ...number(0), needed: true },
  openMs: { ...positive, needed: true },
};

/** What a call came to. `unknown`: its caller gave up, which says nothing about the service. */
export type Outcome = 'success' | 'failure' | 'unknown';

/** One for each service that can be sick on its own. */
export class CircuitBreaker {
  readonly #options: Settings;
  readonly #rate: FailureRate;
  readonly #zeroMs: number;
  /** Grows with each change of state and each trial: a permit of an older one counts no more. */
  #era = 0;
  #open = false;
  /** Wall time in ms; 0 before the first change, which every saved one is newer than. */
  #changedAt = 0;
  #openMs: number;
  /** While open: when the next trial may begin, by the monotonic clock. */
  #trialAt = 0;
  #trying = false;
  #succeeded = 0;

  constructor(options: CircuitBreakerOptions = {}) {
    const given = checkOptions('CircuitBreaker', options, FIELDS);
    const { failureRate = 0.5, windowMs = 10_000, minimumCalls = 10, trials = 1 } = given;
    const { openMs = 10_000, maxOpenMs = openMs, clock = systemClock } = given;
    const { isFailure = () => true, onChange = () => {} } = given;
    if (maxOpenMs < openMs) {
      const message = `maxOpenMs is at least openMs, got ${maxOpenMs} and ${openMs}`;
      throw new RangeError(`CircuitBreaker: ${message}`);
    }
    this.#options = {
      ...{ failureRate, windowMs, minimumCalls, trials, openMs, maxOpenMs },
      ...{ isFailure, onChange, clock },
    };
    this.#rate = new FailureRate(windowMs);
    this.#zeroMs = clock.monotonic();
    this.#openMs = openMs;
  }

  get state(): CircuitState {
    if (!this.#open) return 'closed';
    return this.#trying || this.#now() >= this.#trialAt ? 'half-open' : 'open';
  }

  /** For people and tests; the counts are those of the window. */
  status(): { readonly state: CircuitState; readonly calls: number; readonly failures: number } {
    this.#rate.moveTo(this.#now());
    return { state: this.state, calls: this.#rate.calls, failures: this.#rate.failures };
  }

  /**
   * Does `operation` unless the service is known to be sick.
   * @param options `signal`: the one that the operation heeds; once it has aborted, an error says
   *   nothing about the service
   * @throws {ResilienceError} `RESILIENCE_OPEN`, with `retryAfterMs`
   */
  async run<T>(
    operation: () => T | PromiseLike<T>,
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<T> {
    checkOperation('CircuitBreaker.run: the operation', operation);
    const signal = options && checkOptions('CircuitBreaker.run', options, RUN_FIELDS).signal;
    const permit = this.admit();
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
   * Allows one call, whose end has to be told to {@link report}: for callers that are not functions
   * with a promise.
   * @returns the call's permit
   * @throws {ResilienceError} `RESILIENCE_OPEN`, with `retryAfterMs`
   */
  admit(): number {
    if (!this.#open) return this.#era;
    const leftMs = this.#trialAt - this.#now();
    if (leftMs > 0) {
      throw new ResilienceError('RESILIENCE_OPEN', 'the service fails, and is not called for now', {
        retryAfterMs: leftMs,
      });
    }
    // Nobody else is let through before this one has ended, or has taken too long.
    this.#trying = true;
    this.#trialAt = this.#now() + this.#openMs;
    this.#era += 1;
    return this.#era;
  }

  /** What an error says of the service: `isFailure` decides. */
  outcomeOf(error: unknown): Outcome {
    // What was refused on this side never reached the service.
    if (error instanceof ResilienceError) return 'unknown';
    return judge('isFailure', this.#options.isFailure, error) ? 'failure' : 'success';
  }

  /** Ends the call that {@link admit} has allowed. */
  report(permit: number, outcome: Outcome): void {
    argument('CircuitBreaker.report: the outcome', outcome, OUTCOME);
    if (permit !== this.#era) return;
    if (this.#open) this.#judgeTrial(outcome);
    else if (outcome !== 'unknown') this.#count(outcome === 'failure');
  }

  /** As found out elsewhere, or for repairs: makes no calls for `openMs`. */
  open(openMs: number = this.#openMs): void {
    this.#change(true, argument('CircuitBreaker.open: openMs', openMs, positive));
  }

  /** Lets all calls through again, and forgets the failures. */
  close(): void {
    this.#change(false, this.#options.openMs);
  }

  /** To be kept for the next start, or given to another process: see {@link adopt}. */
  save(): SavedCircuit {
    return {
      state: this.#open ? 'open' : 'closed',
      changedAt: this.#changedAt,
      openMs: this.#openMs,
    };
  }

  /** Takes over the state that another process, or an earlier run, found; unless ours is newer. */
  adopt(saved: SavedCircuit): void {
    const { state, changedAt, openMs } = checkOptions('CircuitBreaker.adopt', saved, SAVED);
    if (changedAt <= this.#changedAt) return;
    const { clock } = this.#options;
    // Wall clocks differ: one that is ahead must not keep a breaker open for longer than was meant.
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

  #judgeTrial(outcome: Outcome): void {
    this.#trying = false;
    if (outcome === 'failure') {
      this.#change(true, Math.min(2 * this.#openMs, this.#options.maxOpenMs));
      return;
    }
    if (outcome === 'success') this.#succeeded += 1;
    if (this.#succeeded >= this.#options.trials) this.close();
    else this.#trialAt = this.#now();
  }

  #change(open: boolean, openMs: number): void {
    this.#enter(open, openMs);
    // Two changes in one millisecond still have an order.
    this.#changedAt = Math.max(this.#changedAt + 1, this.#options.clock.now());
    invokeSafely(
      '@ds/resilience: onChange of a CircuitBreaker',
      this.#options.onChange,
      this.save(),
    );
  }

  #enter(open: boolean, openMs: number): void {
    this.#era += 1;
    this.#open = open;
    this.#openMs = openMs;
    this.#trialAt = this.#now() + openMs;
    this.#trying = false;
    this.#succeeded = 0;
    this.#rate.clear();
  }
}
