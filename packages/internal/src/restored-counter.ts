/**
 * Chooses where a counter continues after a restore, when nobody knows how far it had got.
 *
 * A fixed skip would repeat its numbers when a backup is restored a second time. So the counter follows
 * the date, which is ahead of the original and of every earlier restore unless those have counted faster.
 */

/** A counter that must not repeat its numbers. */
export interface RestoredCounter {
  /** The highest number that the backup knows of. */
  readonly last: number;
  /** More than it issues per millisecond, on average. */
  readonly perMs: number;
  /** The highest number that it can hold. */
  readonly max: number;
}

const EPOCH_MS = /* @__PURE__ */ Date.UTC(2026, 0);
const SKIP_WITHOUT_DATE = 1_000_000_000;
const DAY_MS = 86_400_000;

/** `isByDate` is false if the date is behind the counter, or decades ahead. */
export function unusedNumber(
  { last, perMs, max }: RestoredCounter,
  nowMs: number,
): { readonly number: number; readonly isByDate: boolean } {
  const ofDate = Math.floor((nowMs - EPOCH_MS) * perMs);
  const isByDate = ofDate > Math.max(last, SKIP_WITHOUT_DATE) && ofDate < max / 2;
  // A wrong clock still runs, so its time of day keeps the restores of one day apart.
  const ofTime = last + SKIP_WITHOUT_DATE + Math.floor(Math.abs(nowMs) % DAY_MS) * perMs;
  return { number: isByDate ? ofDate : ofTime, isByDate };
}
