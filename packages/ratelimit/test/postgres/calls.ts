/** Calls as data, which a process makes on its limiter and a test on the model. */
import type { RateLimiter, SharedLimiter } from '../../src/index.ts';
import { nextQuotaMs } from '../../src/next-quota.ts';
import type { PostgresLimiterOptions } from '../../src/postgres.ts';
import { type Reservation, reserve } from '../../src/reservations.ts';

export interface Call {
  readonly operation:
    | ('decide' | 'peek' | 'refund' | 'penalize' | 'block' | 'reset')
    | ('reserve' | 'release');
  readonly key: string;
  /** A cost or a duration. */
  readonly amount: number;
  /** Names the reservation of a `reserve` or `release`. */
  readonly id?: number;
}

export type Policy = Omit<PostgresLimiterOptions, 'pool' | 'name'>;
export type Order = { readonly open: Policy } | { readonly calls: readonly Call[] };
/** Resolves to the fields of the call's decision, if it has one. */
export type Caller = (call: Call) => Promise<unknown>;

/** A `RateLimiter` completes each call before the caller returns. */
export function callerOf(limiter: RateLimiter | SharedLimiter): Caller {
  const reservations = new Map<number | undefined, Reservation>();

  return async ({ operation, key, amount, id }) => {
    const describe = (decision: Reservation | void) => {
      if (!decision) return undefined;
      if (operation === 'reserve') reservations.set(id, decision);
      const { allowed, remaining, retryAfterMs, resetAfterMs } = decision;
      const next = allowed ? nextQuotaMs(limiter, key, decision) : undefined;
      return { allowed, remaining, retryAfterMs, resetAfterMs, next };
    };
    if (operation === 'release') return reservations.get(id)!.release?.();
    const answer =
      operation === 'reserve' ? reserve(limiter, key, amount) : limiter[operation](key, amount);
    return answer instanceof Promise ? answer.then(describe) : describe(answer);
  };
}
