/** Names that earlier releases exported. */
import type { CustomFallback } from './fallback.ts';

/** @deprecated Use `WhenUnavailable`, with `'local'` for `'alone'` and `'deny'` for `'refuse'`. */
export type WhenAway = 'alone' | 'refuse' | 'allow' | CustomFallback;

/** @deprecated The second argument of `new DistributedLimiter`, which is ignored. */
export interface LeaseRules {
  opensAtMs(sinceMs: number, leaseMs: number): number;
  endsAtMs(askedAtMs: number, leaseMs: number): number;
  mayLend(wishEpoch: number, ownEpoch: number | undefined): boolean;
  sureLevel(refilled: number): number;
  givenBack(rest: number, isOut: boolean): number;
  refunded(tokens: number, cost: number): number;
  unheardRest(lent: number): number;
}
