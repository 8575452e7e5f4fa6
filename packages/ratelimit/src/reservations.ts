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
import type { CallOptions } from './call-options.ts';
import { type AsyncLimiter, type Decision, hookOf } from './limiter.ts';

export const RESERVED_MS = 60_000;

/** The group of a reservation that begins now. It is only a label, so clocks may disagree. */
export function groupAt(nowMs: number): number {
  return Math.floor(nowMs / 1_000);
}

/** A decision that, if it allowed the request, may hold a reservation. */
export interface Reservation extends Decision {
  /** Call it once, when the request has ended and after any refund. */
  readonly release?: () => void | Promise<void>;
}

/** Only the limiters of this package accept options in place of a cost. */
type Cost = number | CallOptions;

export type Reserve = (key: string, cost: Cost) => Reservation | Promise<Reservation>;

/** Registered globally, because the limiter may come from another copy of this package. */
const RESERVE = /* @__PURE__ */ Symbol.for('@ds/ratelimit/reserve');

/**
 * A method of the error of a refund that an outage has held back. It sends that refund, for a caller
 * that will not retry it; see sent-decisions.ts.
 */
export const SEND_ANYWAY: symbol = /* @__PURE__ */ Symbol.for('@ds/ratelimit/send-anyway');

/** Returns undefined unless {@link reserve} is the caller of `decide`. */
export type ReserveIfAsked = (key: string, cost: Cost) => ReturnType<Reserve> | undefined;

/** @param outer the limiter as its user passed it, which may be a proxy */
type Provided = (key: string, cost: Cost, outer?: AsyncLimiter) => ReturnType<Reserve>;

/**
 * For limiters with `blockMs`. The others need no reservations.
 *
 * A subclass or proxy may change the key or the decision, so a reservation goes through the public
 * `decide` too. The limiter's own `decide` first calls the returned function, which reserves if that
 * call is still on the stack. An override that awaits something before it gets a plain decision.
 */
export function provideReserve(limiter: AsyncLimiter, reserve: Reserve): ReserveIfAsked {
  let collecting: ReturnType<Reserve>[] | undefined;
  const provided: Provided = (key, cost, outer = limiter) => {
    const made: ReturnType<Reserve>[] = [];
    collecting = made;
    try {
      const answer = outer.decide(key, cost as number);
      return made.every((each) => each === answer) ? answer : holdingAll(answer, made);
    } finally {
      collecting = undefined;
    }
  };
  Object.defineProperty(limiter, RESERVE, { value: provided });
  return (key, cost) => {
    collecting?.push(reserve(key, cost));
    return collecting?.at(-1);
  };
}

/** Makes the decision of an override release the reservations that it was derived from. */
async function holdingAll(
  answer: ReturnType<Reserve>,
  made: readonly ReturnType<Reserve>[],
): Promise<Reservation> {
  const release = async (): Promise<void> => {
    for (const each of await Promise.allSettled(made)) {
      if (each.status === 'fulfilled') await each.value.release?.();
    }
  };
  return { ...(await answer), release };
}

/** Like `limiter.decide`, for a request that may be refunded. */
export function reserve(limiter: AsyncLimiter, key: string, cost: Cost): ReturnType<Reserve> {
  const provided = hookOf<Provided>(limiter, RESERVE);
  return provided ? provided(key, cost, limiter) : limiter.decide(key, cost as number);
}
