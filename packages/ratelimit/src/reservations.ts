/**
 * Keeps requests that may yet be refunded from starting a block.
 *
 * Middleware that counts only failed requests consumes the cost of each request first, and refunds
 * it after a success. A burst of valid requests can therefore exhaust the limit for a moment. Such
 * a request *reserves* its cost, and a denial starts no block while the key has an open
 * reservation. The denial itself stands, so the limit is never exceeded.
 *
 * A crashed process never releases its reservations, so they expire. To bound their memory, those
 * of a key that begin within one second are counted as a *group*, which expires {@link RESERVED_MS}
 * after its latest one began. Later requests join other groups, and so cannot keep it alive.
 */
import type { AsyncLimiter, Decision } from './limiter.ts';

export const RESERVED_MS = 60_000;

/** The group of a reservation that begins now. It is only a label, so clocks may disagree. */
export function groupAt(nowMs: number): number {
  return Math.floor(nowMs / 1_000);
}

/** A decision that, if it allowed the request, may hold a reservation. @private */
export interface Reservation extends Decision {
  /** Call it once, when the request has ended and after any refund. */
  readonly release?: () => void | Promise<void>;
  /** Set by a `RateLimiter`, for {@link release}. */
  readonly group?: number;
}

/** @private */
export type Reserve = (key: string, cost: number) => Reservation | Promise<Reservation>;

/** Registered globally, because the limiter may come from another copy of this package. */
const RESERVE = /* @__PURE__ */ Symbol.for('@ds/ratelimit/reserve');

/** For limiters with `blockMs`. The others need no reservations. @private */
export function provideReserve(limiter: AsyncLimiter, reserve: Reserve): void {
  Object.defineProperty(limiter, RESERVE, { value: reserve });
}

/** Releases a reservation of a `RateLimiter` by its key, for a request of another process. @private */
export function release(limiter: AsyncLimiter, key: string, group: number): void {
  (limiter as { [RESERVE]?: { release?(key: string, group: number): void } })[RESERVE]?.release?.(
    key,
    group,
  );
}

/** Like `limiter.decide`, for a request that may be refunded. @private */
export function reserve(limiter: AsyncLimiter, key: string, cost: number): ReturnType<Reserve> {
  const provided = (limiter as { [RESERVE]?: Reserve })[RESERVE];
  return provided ? provided(key, cost) : limiter.decide(key, cost);
}
