/**
 * The time until a key gains more quota, for the `t` parameter of the `RateLimit` header.
 *
 * It is computed on demand rather than in every `Decision`, because only the middleware needs it.
 */
import { type CallOptions, rateOfCall } from './call-options.ts';
import { type AsyncLimiter, type Decision, hookOf } from './limiter.ts';
import type { Policy } from './policy.ts';

/** @param call the argument of the `decide` that made the decision */
export type NextQuota = (key: string, decision: Decision, call: number | CallOptions) => number;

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
export function nextQuotaMs(
  limiter: AsyncLimiter,
  key: string,
  decision: Decision,
  call: number | CallOptions = 1,
): number {
  const compute = hookOf<NextQuota>(limiter, NEXT_QUOTA);
  return Math.min(
    decision.resetAfterMs,
    compute?.(key, decision, call) ?? Number.POSITIVE_INFINITY,
  );
}

/** Derives the time until a bucket's next token from the time until it is full. */
export function nextTokenMs(policy: Policy): NextQuota {
  return (_, { remaining, resetAfterMs }, call) => {
    const { limit, burst } = rateOfCall(policy, call);
    const tokenMs = policy.window / policy.ticksPerMs / limit;
    const ms = Math.floor(resetAfterMs - (burst - remaining - 1) * tokenMs);
    // With leased tokens, the two figures are estimates and may not agree.
    return ms > 0 ? Math.min(ms, tokenMs) : tokenMs;
  };
}
