/**
 * A clock with bounded uncertainty, like Spanner's TrueTime: `now()` returns an interval that
 * contains the true time.
 *
 * The interval starts from a measurement and widens by `maxDriftPpm` as monotonic time passes. Each
 * new measurement is intersected with it, since both contain the true time. The wall clock is read
 * only once, so later steps have no effect.
 *
 * Invariants, provided that the measurements are correct and the drift is within its bound: `now()`
 * contains the true time, and after `commitWait(t)` the true time is past `t` on every machine.
 * Cost: O(1).
 *
 * Sources: J. Corbett et al., "Spanner: Google's Globally-Distributed Database", 2012, sections 3
 * and 4.1.2; F. Cristian, 1989, for measurement over a network.
 */
import { assertArgument, checkNames } from '@ds/internal';
import { type Clock, checkClock } from './clock.ts';
import { ClockError } from './errors.ts';
import { BOTH, type Causality, causalityOf, LESS, MORE } from './logical/causality.ts';
import { systemClock } from './system.ts';
import { checkSignal, sleep } from './wait.ts';

/** Inclusive bounds on the true time, in ms since the Unix epoch. */
export interface TimeInterval {
  /** The true time is not before this. */
  readonly earliestMs: number;
  /** The true time is not after this. */
  readonly latestMs: number;
}

/** Options of {@link BoundedClock}. */
export interface BoundedClockOptions {
  /** The source of physical time. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Maximum error of the wall clock when this clock is created. */
  readonly uncertaintyMs: number;
  /** Maximum drift of the monotonic clock, in parts per million. @default 200 */
  readonly maxDriftPpm?: number;
  /** `now()` throws if half the interval's width exceeds this. @default Infinity */
  readonly maxUncertaintyMs?: number;
}

/** A time server's response, with the local `monotonic()` times of request and response. */
export interface TimeMeasurement extends TimeInterval {
  /** Local monotonic time at which the request was sent. */
  readonly askedAtMs: number;
  /** Local monotonic time at which the response arrived. */
  readonly heardAtMs: number;
}

/**
 * A clock with bounded uncertainty, like Spanner's TrueTime. Its interval contains the true time,
 * provided that the measurements are correct and the drift is within `maxDriftPpm`.
 *
 * @example
 * ```ts
 * const clock = new BoundedClock({ uncertaintyMs: 5 });
 * const commitAtMs = clock.now().latestMs;
 * await clock.commitWait(commitAtMs); // now the commit may become visible
 * ```
 */
export class BoundedClock {
  readonly #clock: Clock;
  readonly #drift: number;
  readonly #maxUncertaintyMs: number;
  #measuredAtMs: number;
  #earliestMs: number;
  #latestMs: number;

  constructor(options: BoundedClockOptions) {
    checkNames('BoundedClock', options, 'clock uncertaintyMs maxDriftPpm maxUncertaintyMs');
    const { clock = systemClock, uncertaintyMs, maxDriftPpm = 200 } = options;
    const { maxUncertaintyMs = Number.POSITIVE_INFINITY } = options;
    checkClock(clock);
    const areNumbers =
      areFinite(uncertaintyMs, maxDriftPpm) && typeof maxUncertaintyMs === 'number';
    const isBounded = areNumbers && uncertaintyMs >= 0 && maxUncertaintyMs > 0;
    if (!(isBounded && maxDriftPpm >= 0 && maxDriftPpm < 1e6)) {
      throw new RangeError(
        'uncertaintyMs must be finite and >= 0, maxUncertaintyMs > 0, maxDriftPpm in [0, 1e6)',
      );
    }
    this.#clock = clock;
    this.#drift = maxDriftPpm / 1e6;
    this.#maxUncertaintyMs = maxUncertaintyMs;
    this.#measuredAtMs = clock.monotonic();
    const wallMs = clock.now();
    this.#earliestMs = wallMs - uncertaintyMs;
    this.#latestMs = wallMs + uncertaintyMs;
  }

  /**
   * Returns an interval that contains the true time. It widens until the next {@link synchronize}.
   *
   * @throws {ClockError} `CLOCK_UNCERTAIN` if the uncertainty exceeds `maxUncertaintyMs`
   */
  now(): TimeInterval {
    const interval = this.#at(this.#clock.monotonic());
    const uncertaintyMs = (interval.latestMs - interval.earliestMs) / 2;
    if (uncertaintyMs > this.#maxUncertaintyMs) {
      const wide = `the time is uncertain by ${uncertaintyMs} ms`;
      throw new ClockError('CLOCK_UNCERTAIN', `${wide}, more than ${this.#maxUncertaintyMs}`);
    }
    return interval;
  }

  /** Whether `timeMs` has definitely passed. */
  isPast(timeMs: number): boolean {
    return this.now().earliestMs > checkTime(timeMs);
  }

  /** Whether `timeMs` has definitely not arrived yet. */
  isFuture(timeMs: number): boolean {
    return this.now().latestMs < checkTime(timeMs);
  }

  /**
   * Narrows the interval with a time server's response. The server's interval must have contained
   * the true time at some moment between the request and the response.
   * @throws {ClockError} `CLOCK_DISJOINT` if the response contradicts earlier measurements. The
   *   clock is unchanged. Query other servers, or create a new clock.
   */
  synchronize(measurement: TimeMeasurement): void {
    const { askedAtMs, heardAtMs, earliestMs, latestMs } = measurement ?? {};
    const nowMs = this.#clock.monotonic();
    const isOrdered = (): boolean =>
      askedAtMs <= heardAtMs && heardAtMs <= nowMs && earliestMs <= latestMs;
    if (!(areFinite(askedAtMs, heardAtMs, earliestMs, latestMs) && isOrdered())) {
      throw new RangeError(
        'a measurement must have askedAtMs <= heardAtMs <= now and earliestMs <= latestMs',
      );
    }
    const known = this.#at(nowMs);
    const measuredEarliestMs = earliestMs + (nowMs - heardAtMs) * (1 - this.#drift);
    const measuredLatestMs = latestMs + (nowMs - askedAtMs) * (1 + this.#drift);
    const earliest = Math.max(known.earliestMs, measuredEarliestMs);
    const latest = Math.min(known.latestMs, measuredLatestMs);
    if (earliest > latest) {
      const measured = `${measuredEarliestMs} to ${measuredLatestMs}`;
      const expected = `${known.earliestMs} to ${known.latestMs}`;
      throw new ClockError('CLOCK_DISJOINT', `measured ${measured}, but expected ${expected}`);
    }
    this.#measuredAtMs = nowMs;
    this.#earliestMs = earliest;
    this.#latestMs = latest;
  }

  /**
   * Resolves once `timeMs` has definitely passed. A transaction that uses `now().latestMs` as its
   * timestamp and awaits this before it becomes visible is externally consistent.
   * @throws the signal's reason, or `CLOCK_UNCERTAIN`
   */
  async commitWait(timeMs: number, signal?: AbortSignal): Promise<void> {
    checkSignal(signal);
    signal?.throwIfAborted();
    for (;;) {
      const leftMs = checkTime(timeMs) - this.now().earliestMs;
      if (leftMs < 0) return;
      // `earliestMs` advances by (1 - drift) per millisecond and must strictly exceed `timeMs`.
      await sleep(this.#clock, leftMs / (1 - this.#drift) + 2 ** -10, signal);
    }
  }

  #at(monotonicMs: number): TimeInterval {
    const elapsedMs = monotonicMs - this.#measuredAtMs;
    return {
      earliestMs: this.#earliestMs + elapsedMs * (1 - this.#drift),
      latestMs: this.#latestMs + elapsedMs * (1 + this.#drift),
    };
  }
}

function areFinite(...values: readonly number[]): boolean {
  return values.every(Number.isFinite);
}

function checkTime(timeMs: number): number {
  assertArgument(typeof timeMs === 'number', 'timeMs must be a number');
  return timeMs;
}

/**
 * Orders two intervals. Overlapping intervals are concurrent, unless both are the same single
 * instant.
 */
export function compareIntervals(a: TimeInterval, b: TimeInterval): Causality {
  for (const interval of [a, b]) {
    const { earliestMs, latestMs } = interval ?? {};
    assertArgument(
      areFinite(earliestMs, latestMs),
      'an interval must have earliestMs and latestMs',
    );
  }
  if (a.latestMs < b.earliestMs) return causalityOf(LESS);
  if (b.latestMs < a.earliestMs) return causalityOf(MORE);
  const isMoment = a.earliestMs === a.latestMs && b.earliestMs === b.latestMs;
  return causalityOf(isMoment ? 0 : BOTH);
}
