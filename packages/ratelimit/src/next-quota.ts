/**
 * The time until a key gains more quota, for the `t` parameter of the `RateLimit` header.
 *
 * It is computed on demand rather than in every `Decision`, because only the middleware needs it.
 */
import { type AsyncLimiter, type Decision, hookOf } from './limiter.ts';

type NextQuota = (key: string, decision: Decision) => number;

/** Registered globally, because the CommonJS entry points each bundle their own copy of this file. */
const NEXT_QUOTA = /* @__PURE__ */ Symbol.for('@ds/ratelimit/next-quota');

export function provideNextQuota(limiter: AsyncLimiter, compute: NextQuota): void {
  Object.defineProperty(limiter, NEXT_QUOTA, { value: compute });
}

/** Whether any copy of this package has created the limiter. */
export function isOwnLimiter(limiter: AsyncLimiter): boolean {
  return NEXT_QUOTA in limiter;
}

/** For a limiter that provides nothing, this is the time until all quota is restored. */
export function nextQuotaMs(limiter: AsyncLimiter, key: string, decision: Decision): number {
  const compute = hookOf<NextQuota>(limiter, NEXT_QUOTA);
  return Math.min(decision.resetAfterMs, compute?.(key, decision) ?? Number.POSITIVE_INFINITY);
}

/** Derives the time until a bucket's next token from the time until it is full. */
export function nextTokenMs(policy: AsyncLimiter['policy'], burst: number): NextQuota {
  const tokenMs = policy.windowMs / policy.limit;
  return (_, { remaining, resetAfterMs }) => {
    const ms = Math.floor(resetAfterMs - (burst - remaining - 1) * tokenMs);
    // With leased tokens, the two figures are estimates and may not agree.
    return ms > 0 ? Math.min(ms, tokenMs) : tokenMs;
  };
}
