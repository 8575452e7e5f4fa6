/**
 * A `Store` for express-rate-limit. Counts requests in a fixed window that starts with a key's
 * first request. Memory is bounded, and there is no timer to shut down.
 */

import { type Clock, systemClock } from '@ds/clock';
import { argument, CLOCK, checkOptions, type Fields, integer, positive, text } from '@ds/internal';
import { FixedWindow } from '../algorithms/fixed-window.ts';
import { NO_SLOT, Slots } from '../key-table.ts';

/** The options of `new ExpressStore`. */
export interface ExpressStoreOptions {
  /**
   * Maximum number of tracked keys.
   * @default 1_000_000
   */
  readonly maxKeys?: number;
  /**
   * The source of time.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
}

const FIELDS: Fields<ExpressStoreOptions> = {
  maxKeys: integer(1, 2 ** 24),
  clock: CLOCK,
};

/**
 * A fixed-window store for express-rate-limit, with bounded memory. Pass it as that library's
 * option `store`.
 */
export class ExpressStore {
  /** Tells express-rate-limit that the counts are local to this process. */
  readonly localKeys = true;
  readonly #clock: Clock;
  readonly #maxKeys: number;
  #windowMs = 60_000;
  #counts!: FixedWindow;
  #slots!: Slots;

  constructor(options: ExpressStoreOptions = {}) {
    checkOptions('ExpressStore', options, FIELDS);
    this.#clock = options.clock ?? systemClock;
    this.#maxKeys = options.maxKeys ?? 1_000_000;
    this.resetAll();
  }

  /** Called by express-rate-limit with its own options. */
  init({
    windowMs,
  }: {
    /** The length of a window. */
    readonly windowMs: number;
  }): void {
    this.#windowMs = argument('ExpressStore: windowMs', windowMs, positive);
    this.resetAll();
  }

  /** Counts a request. Returns the key's count and the end of its window. */
  increment(key: string): { totalHits: number; resetTime: Date } {
    const now = this.#clock.monotonic();
    const slot = this.#slots.claim(argument('the key', key, text), now);
    this.#counts.charge(slot, now, 1);
    return this.#info(slot, now);
  }

  /** Like {@link increment}, without counting. Undefined for a key without usage. */
  get(key: string): { totalHits: number; resetTime: Date } | undefined {
    const now = this.#clock.monotonic();
    const slot = this.#slots.find(argument('the key', key, text));
    return this.#counts.used(slot, now) === 0 ? undefined : this.#info(slot, now);
  }

  /** Refunds one request. */
  decrement(key: string): void {
    const slot = this.#slots.find(argument('the key', key, text));
    if (slot !== NO_SLOT) this.#counts.charge(slot, this.#clock.monotonic(), -1);
  }

  /** Clears the key's count. */
  resetKey(key: string): void {
    const slot = this.#slots.find(argument('the key', key, text));
    if (slot !== NO_SLOT) this.#slots.release(slot);
  }

  /** Clears the counts of all keys. */
  resetAll(): void {
    const window = this.#windowMs;
    this.#counts = new FixedWindow({ window, ticksPerMs: 1 });
    this.#slots = new Slots(this.#counts, this.#maxKeys);
  }

  #info(slot: number, now: number): { totalHits: number; resetTime: Date } {
    const { resetAfterMs } = this.#counts.decide(slot, now, 1, false, { limit: 1, burst: 1 });
    const resetTime = new Date(this.#clock.now() + resetAfterMs);
    return { totalHits: this.#counts.used(slot, now), resetTime };
  }
}
