/**
 * Token bucket: holds up to `burst` tokens, and refills by `limit` per period.
 *
 * The leaky bucket as a meter and GCRA (generic cell rate algorithm) make the same decisions (ITU-T
 * I.371, annex A), so all three names select this class. The state is the *debt*: the number of
 * missing tokens times the period in ticks. In that unit it is an integer, so rounding never admits
 * an extra request.
 *
 * Invariant: except through `charge`, at most `burst` tokens are missing. Cost: O(1), 16 bytes per
 * key.
 */
import type { Decision } from '../limiter.ts';
import type { Policy } from '../policy.ts';
import { type Algorithm, grown } from './algorithm.ts';

/** The largest debt that a double represents exactly. */
export const MAX_DEBT: number = 2 ** 53 - 1;

const RECENT_MS = 1_000;

/** A policy converted to units of debt. */
export interface BucketSize {
  readonly limit: number;
  readonly window: number;
  readonly burst: number;
  /** The debt of an empty bucket. */
  readonly full: number;
  /** Debt repaid per millisecond. */
  readonly refillPerMs: number;
}

export function sizeOf({ limit, window, burst, ticksPerMs }: Policy): BucketSize {
  return { limit, window, burst, full: burst * window, refillPerMs: limit * ticksPerMs };
}

/** @param debt the debt including this request */
export function allowance({ full, window, refillPerMs }: BucketSize, debt: number): Decision {
  return {
    allowed: true,
    remaining: Math.floor((full - debt) / window),
    retryAfterMs: 0,
    resetAfterMs: Math.ceil(debt / refillPerMs),
  };
}

/** @param debt the debt without this request */
export function denial(size: BucketSize, debt: number, cost: number): Decision {
  const { full, window, refillPerMs, burst } = size;
  const excess = debt + cost * window - full;
  return {
    allowed: false,
    remaining: Math.max(0, Math.floor((full - debt) / window)),
    retryAfterMs: cost <= burst ? Math.ceil(excess / refillPerMs) : Number.POSITIVE_INFINITY,
    resetAfterMs: Math.ceil(debt / refillPerMs),
  };
}

export class TokenBucket implements Algorithm {
  readonly #size: BucketSize;
  readonly #recentTicks: number;
  #debts = new Float64Array(0);
  /** The time at which each debt was recorded. */
  #times = new Float64Array(0);

  constructor(policy: Policy) {
    this.#size = sizeOf(policy);
    this.#recentTicks = RECENT_MS * policy.ticksPerMs;
  }

  resize(slots: number): void {
    this.#debts = grown(this.#debts, slots);
    this.#times = grown(this.#times, slots);
  }

  clear(slot: number): void {
    this.#debts[slot] = 0;
  }

  decide(slot: number, now: number, cost: number, isTaking: boolean): Decision {
    const size = this.#size;
    const debt = this.#debt(slot, now);
    const wanted = debt + cost * size.window;
    if (wanted > size.full) return denial(size, debt, cost);
    if (!isTaking) return allowance(size, debt);
    this.#set(slot, now, wanted);
    return allowance(size, wanted);
  }

  charge(slot: number, now: number, cost: number): void {
    const debt = this.#debt(slot, now) + cost * this.#size.window;
    this.#set(slot, now, Math.min(MAX_DEBT, Math.max(0, debt)));
  }

  used(slot: number, now: number): number {
    return Math.ceil(this.#debt(slot, now) / this.#size.window);
  }

  isRecent(slot: number, now: number): boolean {
    return now - this.#times[slot]! < this.#recentTicks;
  }

  #debt(slot: number, now: number): number {
    // `limit` tokens per period are `limit` units of debt per tick.
    return Math.max(0, this.#debts[slot]! - (now - this.#times[slot]!) * this.#size.limit);
  }

  #set(slot: number, now: number, debt: number): void {
    this.#debts[slot] = debt;
    this.#times[slot] = now;
  }
}
