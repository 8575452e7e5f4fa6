/** Resolves the middleware's `limit` argument to a limiter, once or per request. */
import { argument, isPromise, validator } from '@ds/internal';
import { invokeAsync } from '../invoke-callback.ts';
import type { AsyncLimiter } from '../limiter.ts';
import { isOwnLimiter } from '../next-quota.ts';
import { type RateLimiterOptions, readPolicy } from '../policy.ts';
import { RateLimiter } from '../rate-limiter.ts';

/** The options of a new {@link RateLimiter}, or an existing limiter. */
export type Limit = RateLimiterOptions | AsyncLimiter;

/**
 * A limit, or a function that chooses one per request. Equal options share one limiter. Each of up
 * to 1,000 different limits has its own counts. To keep a key's counts when its limit changes, use
 * the middleware's option `limit` instead.
 */
export type RequestLimit<Request> = Limit | ((request: Request) => Limit | PromiseLike<Limit>);

const LIMITER = validator<AsyncLimiter>(
  'the options of a RateLimiter, or a limiter with decide() and policy: { limit, windowMs }',
  (value) => {
    const { decide, policy } = value as Partial<AsyncLimiter>;
    const numbers = [policy?.limit, policy?.windowMs];
    return typeof decide === 'function' && numbers.every((each) => typeof each === 'number');
  },
);
const REFUNDING = validator<AsyncLimiter>(
  "a limiter with refund(), which the option 'count' needs",
  (value) => typeof (value as { refund?: unknown }).refund === 'function',
);
const CHANGEABLE = validator<AsyncLimiter>(
  "a limiter of @ds/ratelimit, which the option 'limit' needs",
  (value) => isOwnLimiter(value as AsyncLimiter),
);
const LIMIT = validator<Limit>(
  'the options of a RateLimiter, or a limiter',
  (value) => typeof value === 'object' && value !== null,
);

/** Evicting a limiter would reset its counts, so a further policy is an error instead. */
const MAX_POLICIES = 1_000;

export function isLimiter(limit: unknown): limit is AsyncLimiter {
  return typeof limit === 'object' && limit !== null && 'decide' in limit;
}

export function chooseLimiter<Request>(
  who: string,
  limit: RequestLimit<Request>,
  { mustRefund, mustTakeLimit }: { mustRefund: boolean; mustTakeLimit: boolean },
): (request: Request) => AsyncLimiter | Promise<AsyncLimiter> {
  const checked = (limiter: AsyncLimiter): AsyncLimiter => {
    argument(`${who}: the limit`, limiter, LIMITER);
    if (mustTakeLimit) argument(`${who}: the limit`, limiter, CHANGEABLE);
    return mustRefund ? argument(`${who}: the limit`, limiter, REFUNDING) : limiter;
  };

  if (typeof limit !== 'function') {
    const limiter = isLimiter(limit) ? checked(limit) : new RateLimiter(limit);
    return () => limiter;
  }

  // A function returns new options for each request, and equal ones must share their counts.
  const created = new Map<string, RateLimiter>();
  const limiterOf = (chosen: Limit): AsyncLimiter => {
    if (isLimiter(chosen)) return checked(chosen);
    const policy = readPolicy(chosen, `${who}: the result of limit()`);
    const id = `${chosen.algorithm ?? 'token-bucket'} ${[policy.limit, policy.burst, policy.window, policy.ticksPerMs, policy.blockMs]}`;
    if (!created.has(id)) {
      if (created.size === MAX_POLICIES) {
        throw new RangeError(
          `${who}: limit() returned more than ${MAX_POLICIES} different limits: use fewer, or return limiters`,
        );
      }
      created.set(id, new RateLimiter(chosen));
    }
    return created.get(id)!;
  };

  return (request) => {
    const chosen = invokeAsync(who, 'limit', limit, request, LIMIT);
    return isPromise(chosen) ? chosen.then(limiterOf) : limiterOf(chosen);
  };
}
