/**
 * Decides whether to refresh an entry before it expires.
 *
 * `earlyRefresh` is XFetch: a refresh becomes more likely as expiry approaches and as loads get
 * slower. Source: Vattani and others, "Optimal Probabilistic Cache Stampede Prevention", VLDB 2015.
 *
 * `refreshAheadMs` is capped at half the entry's TTL. Otherwise every fetch would refresh an entry
 * with a shorter TTL.
 */
export function isDueEarly(
  remainingMs: number,
  lifetimeMs: number,
  meanLoadMs: number,
  { refreshAheadMs = 0, earlyRefresh = 0 }: EarlyRefreshOptions,
  random: () => number,
): boolean {
  if (remainingMs < Math.min(refreshAheadMs, lifetimeMs / 2)) return true;
  if (earlyRefresh === 0 || remainingMs === Number.POSITIVE_INFINITY) return false;
  return -meanLoadMs * earlyRefresh * Math.log(random()) >= remainingMs;
}

interface EarlyRefreshOptions {
  readonly refreshAheadMs?: number;
  readonly earlyRefresh?: number;
}
