/**
 * From timestamps to an interval that contains the true time. No I/O.
 *
 *     server            T2 ------- T3              T2, T3: the server's clock, right within ±error
 *                      /             \
 *     client   ----- T1               T4 -----     T1, T4: the local monotonic clock
 *
 * 1. Sample (RFC 5905, section 8). The request left before it arrived, so the true time at T1 was
 *    at most T2 + error. Likewise, at T4 it was at least T3 - error. This holds however the delay
 *    is split between the two directions. The middle of the interval is NTP's usual estimate,
 *    which is exact if the split is even.
 * 2. Filter (section 10). Of a server's samples, keep the one with the lowest delay.
 * 3. Select (section 11.2.1). Combine the servers' intervals, of which some may be wrong.
 *
 * Invariant: if at most `maxFalsetickers` servers are wrong, and the local clock drifts by at most
 * `drift`, the selected interval contains the true time.
 */
import type { TimeInterval } from '../bounded-clock.ts';

/** One request and its response. */
export interface Sample {
  /** T1 and T4. */
  readonly askedAtMs: number;
  readonly heardAtMs: number;
  /** T2 and T3. */
  readonly receivedMs: number;
  readonly transmittedMs: number;
  readonly errorMs: number;
}

/** The round trip, without the time that the server took. */
export function delayOf(sample: Sample): number {
  return sample.heardAtMs - sample.askedAtMs - (sample.transmittedMs - sample.receivedMs);
}

/** Step 1: the bounds on the true time at the monotonic time `nowMs`. They widen with age. */
export function intervalAt(sample: Sample, nowMs: number, drift: number): TimeInterval {
  return {
    earliestMs: sample.transmittedMs - sample.errorMs + (nowMs - sample.heardAtMs) * (1 - drift),
    latestMs: sample.receivedMs + sample.errorMs + (nowMs - sample.askedAtMs) * (1 + drift),
  };
}

/** Step 2. Queueing only ever adds delay, so the fastest sample is the least distorted. */
export function lowestDelay(samples: readonly Sample[]): Sample | undefined {
  return samples.toSorted((a, b) => delayOf(a) - delayOf(b))[0];
}

/**
 * Step 3: intersects the intervals, after discarding the `maxFalsetickers` tightest bounds on each
 * side. Of one more than that many bounds at least one is right, and the loosest of them is then
 * right too.
 *
 * The RFC instead assumes as few falsetickers as the responses permit. That gives a narrower
 * interval, but a falseticker that overlaps the others' edge can then exclude the true time.
 *
 * @returns undefined if there are too few intervals, or too many that contradict the others
 */
export function select(
  intervals: readonly TimeInterval[],
  maxFalsetickers: number,
): TimeInterval | undefined {
  const lowerBounds = intervals.map(({ earliestMs }) => earliestMs).sort((a, b) => b - a);
  const upperBounds = intervals.map(({ latestMs }) => latestMs).sort((a, b) => a - b);
  const earliestMs = lowerBounds[maxFalsetickers];
  const latestMs = upperBounds[maxFalsetickers];
  if (earliestMs === undefined || latestMs === undefined || earliestMs > latestMs) return undefined;

  const selected = { earliestMs, latestMs };
  const falsetickers = intervals.filter((interval) => !overlap(interval, selected));
  return falsetickers.length <= maxFalsetickers ? selected : undefined;
}

export function overlap(a: TimeInterval, b: TimeInterval): boolean {
  return a.earliestMs <= b.latestMs && b.earliestMs <= a.latestMs;
}
