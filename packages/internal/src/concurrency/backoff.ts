/** The delays of retries and polls. `@ds/resilience` offers users a configurable `Backoff`. */

/** `initialMs * factor ** attempt`, at most `maxMs`. An overflow to Infinity is capped too. */
export function backoffMs(attempt: number, initialMs: number, maxMs: number, factor = 2): number {
  return Math.min(maxMs, initialMs * factor ** attempt);
}

/** Equal jitter: a delay between half of `boundMs` and all of it. */
export function jitterMs(boundMs: number, random: () => number): number {
  return boundMs * (0.5 + random() / 2);
}
