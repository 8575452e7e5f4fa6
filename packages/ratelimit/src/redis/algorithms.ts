/** The client's half of each algorithm on Redis: its key suffix, its script and its replies. */
import { windowDecision, windowWaitMs } from '../algorithms/sliding-window.ts';
import { allowance, denial, sizeOf } from '../algorithms/token-bucket.ts';
import { blockedDecision } from '../blocklist.ts';
import type { Decision } from '../limiter.ts';
import { nextTokenMs } from '../next-quota.ts';
import type { Policy } from '../policy.ts';
import type { Reply } from './client.ts';
import { DenyCache } from './deny-cache.ts';
import { bucketScript, windowScript } from './script.ts';

export interface DecisionRequest {
  readonly key: string;
  readonly cost: number;
  readonly isTaking: boolean;
  readonly askedAtMs: number;
}

export interface RedisAlgorithm {
  /** Ends every key, so that limiters with different policies never share one. */
  readonly suffix: string;
  readonly script: string;
  /** The script's amount for a cost of 1. */
  readonly unit: number;
  decode(reply: Reply, request: DecisionRequest): Decision;
  nextQuotaMs(key: string, decision: Decision): number;
  /** Returns a denial that needs no round trip, if one is cached. */
  cachedDenial?(request: DecisionRequest): Decision | undefined;
  forgetDenial?(key: string): void;
}

export function tokenBucket(policy: Policy, maxKeys: number, blockTicks: number): RedisAlgorithm {
  const size = sizeOf(policy);
  const { limit, window, burst, full, refillPerMs } = size;
  const windowMs = window / policy.ticksPerMs;
  const suffix = `:b${limit}/${windowMs}${burst === limit ? '' : `/${burst}`}`;
  const denials = new DenyCache(maxKeys);
  return {
    suffix,
    script: bucketScript(policy, suffix, blockTicks),
    unit: window,
    // The debt is what the bucket lacks to be full, in units of which `window` make one token.
    // `bucketScript` replies in one of three forms:
    // - `[debt, ticks until the block ends]` if the key is blocked;
    // - the debt including this cost if allowed, even for a peek, which has stored nothing;
    // - `-1 - debt` if denied, which is negative even for a debt of 0.
    decode(reply, { key, cost, isTaking, askedAtMs }) {
      if (typeof reply !== 'number') {
        const [debt, blocked] = reply as [number, number];
        return blockedDecision(denial(size, debt, cost), blocked / policy.ticksPerMs);
      }
      if (reply >= 0) return allowance(size, isTaking ? reply : reply - cost * window);
      const debt = -1 - reply;
      // The time until the bucket has one whole token. Until then, denials need no round trip.
      const emptyForMs = (debt + window - full) / refillPerMs;
      if (emptyForMs > 0) denials.add(key, askedAtMs, emptyForMs);
      return denial(size, debt, cost);
    },
    nextQuotaMs: nextTokenMs({ limit, windowMs }, burst),
    cachedDenial({ key, cost, askedAtMs }) {
      const leftMs = denials.emptyForMs(key, askedAtMs);
      // The debt follows from the time until the next token.
      return leftMs > 0 ? denial(size, full - window + leftMs * refillPerMs, cost) : undefined;
    },
    forgetDenial: (key) => denials.forget(key),
  };
}

export function slidingWindow(policy: Policy, blockTicks: number): RedisAlgorithm {
  const nextQuota = new WeakMap<Decision, number>();
  return {
    suffix: `:w${policy.limit}/${policy.window / policy.ticksPerMs}`,
    script: windowScript(policy, blockTicks),
    unit: 1,
    decode(reply, { cost }) {
      // `windowScript` replies with 1 if allowed, the counts of this window and the previous one,
      // the ticks left in this window, and the ticks until the key's block ends.
      const [allowed, count, before, left, blocked] = reply as number[];
      const counts = { count: count!, before: before!, left: left! };
      const decision = windowDecision(policy, counts, cost, allowed === 1);
      if (blocked! > 0) return blockedDecision(decision, blocked! / policy.ticksPerMs);
      nextQuota.set(decision, windowWaitMs(policy, counts, decision.remaining + 1));
      return decision;
    },
    nextQuotaMs: (_, decision) => nextQuota.get(decision) ?? decision.resetAfterMs,
  };
}
