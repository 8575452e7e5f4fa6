/**
 * The limiter of one process.
 *
 * Every call is answered at once and in full, so calls cannot interleave: what `decide` has allowed
 * is taken. Time is the clock's monotonic reading, so a wall clock that is set changes nothing.
 * There is no timer, neither for a key nor for the limiter, and nothing to close.
 */

import { type Clock, systemClock } from '@ds/clock';
import { argument, integer, positive, text, type Validator } from '@ds/internal';
import type { Algorithm } from './algorithms/algorithm.ts';
import { Bucket } from './algorithms/token-bucket.ts';
import { FixedWindow } from './algorithms/fixed-window.ts';
import { SlidingLog } from './algorithms/sliding-log.ts';
import { SlidingWindow } from './algorithms/sliding-window.ts';
import { Blocks } from './blocklist.ts';
import type { Decision, Limiter } from './limiter.ts';
import { type Policy, type RateLimiterOptions, readPolicy } from './policy.ts';
import { NOBODY, Slots } from './slots.ts';

export interface RateLimiterStatus {
  /** Keys that are remembered, some of which may be as good as new. */
  readonly keys: number;
  readonly allowed: number;
  readonly refused: number;
  /**
   * How much the keys had taken that were forgotten for want of room: as much may have been allowed
   * beyond their limits. 0 unless more than `maxKeys` were in use at once.
   */
  readonly forgotten: number;
}

/** Longer keys would let callers decide how much memory a limiter takes. */
const MAX_KEY_LENGTH = 1_024;
const COST: Validator<number> = /* @__PURE__ */ integer(0);

export class RateLimiter implements Limiter {
  /** The limit in words: how much, and in which time. */
  readonly policy: { readonly limit: number; readonly windowMs: number };
  readonly #clock: Clock;
  readonly #policy: Policy;
  readonly #algorithm: Algorithm;
  readonly #slots: Slots;
  readonly #blocks: Blocks;
  #allowed = 0;
  #refused = 0;

  constructor(options: RateLimiterOptions) {
    const policy = readPolicy(options);
    const { algorithm = 'token-bucket', maxKeys = 1_000_000, clock = systemClock } = options;
    this.#clock = clock;
    this.#policy = policy;
    this.policy = { limit: policy.limit, windowMs: policy.window / policy.ticksPerMs };
    if (algorithm === 'fixed-window') this.#algorithm = new FixedWindow(policy);
    else if (algorithm === 'sliding-window') this.#algorithm = new SlidingWindow(policy);
    else if (algorithm === 'sliding-log') this.#algorithm = new SlidingLog(policy);
    else this.#algorithm = new Bucket(policy);
    this.#slots = new Slots(this.#algorithm, maxKeys);
    this.#blocks = new Blocks(maxKeys);
  }

  decide(key: string, cost = 1): Decision {
    checkKeyAndCost(key, cost);
    const now = this.#now();
    const left = this.#blocks.left(key, now);
    const decision =
      left > 0
        ? this.#blocked(key, now, cost, left)
        : this.#algorithm.decide(this.#slots.claim(key, now), now, cost, true);
    if (decision.allowed) this.#allowed += 1;
    else this.#refused += 1;
    return decision;
  }

  peek(key: string, cost = 1): Decision {
    checkKeyAndCost(key, cost);
    const now = this.#now();
    const left = this.#blocks.left(key, now);
    if (left > 0) return this.#blocked(key, now, cost, left);
    return this.#algorithm.decide(this.#slots.find(key), now, cost, false);
  }

  refund(key: string, cost = 1): void {
    checkKeyAndCost(key, cost);
    const slot = this.#slots.find(key);
    if (slot !== NOBODY) this.#algorithm.charge(slot, this.#now(), -cost);
  }

  /** Takes `cost` also where that is beyond the limit, as after a failed login. */
  penalize(key: string, cost = 1): void {
    checkKeyAndCost(key, cost);
    const now = this.#now();
    this.#algorithm.charge(this.#slots.claim(key, now), now, cost);
  }

  /** Refuses everything for `key` for so long, whatever it has left. */
  block(key: string, durationMs: number): void {
    checkKeyAndCost(key, 0);
    argument('block: durationMs', durationMs, positive);
    this.#blocks.block(key, this.#now(), Math.ceil(durationMs * this.#policy.ticksPerMs));
  }

  /** Makes a key as good as new, also when it is blocked. */
  reset(key: string): void {
    checkKeyAndCost(key, 0);
    this.#blocks.unblock(key);
    const slot = this.#slots.find(key);
    if (slot !== NOBODY) this.#slots.release(slot);
  }

  status(): RateLimiterStatus {
    const { keys, forgotten } = this.#slots;
    return { keys, allowed: this.#allowed, refused: this.#refused, forgotten };
  }

  #now(): number {
    return Math.floor(this.#clock.monotonic() * this.#policy.ticksPerMs);
  }

  #blocked(key: string, now: number, cost: number, left: number): Decision {
    const decision = this.#algorithm.decide(this.#slots.find(key), now, cost, false);
    const leftMs = Math.ceil(left / this.#policy.ticksPerMs);
    return {
      allowed: false,
      remaining: 0,
      retryAfterMs: Math.max(leftMs, decision.retryAfterMs),
      resetAfterMs: Math.max(leftMs, decision.resetAfterMs),
    };
  }
}

/** Plain tests first: this is on the path of every request. */
export function checkKeyAndCost(key: string, cost: number): void {
  if (
    typeof key === 'string' &&
    key.length <= MAX_KEY_LENGTH &&
    Number.isSafeInteger(cost) &&
    cost >= 0
  )
    return;
  argument('the key of a limit', key, text);
  argument('the cost', cost, COST);
  throw new RangeError(
    `the key of a limit has at most ${MAX_KEY_LENGTH} characters, got ${key.length}: hash it`,
  );
}
