/**
 * How long things took: counts in buckets, each some 19% wider than the one before, so that a
 * percentile is at most that much too high, however many there were. Cost: 1 KB, O(1) to note one.
 */
const BUCKETS_PER_DOUBLING = 4;
const SHORTEST_MS = 1 / 64;
const BUCKETS = 128;
/** How much the latest counts for the average. */
const LATEST = 0.1;

export class Durations {
  readonly #counts = new Float64Array(BUCKETS);
  #total = 0;
  /** A moving average over some ten of them. */
  meanMs = 0;

  note(ms: number): void {
    const doublings = Math.log2(Math.max(ms, SHORTEST_MS) / SHORTEST_MS);
    const bucket = Math.ceil(doublings * BUCKETS_PER_DOUBLING);
    this.#counts[Math.min(BUCKETS - 1, bucket)]! += 1;
    this.#total += 1;
    this.meanMs += (ms - this.meanMs) * (this.#total === 1 ? 1 : LATEST);
  }

  /** So long, or less, did this share of all take; 0 when there were none. */
  percentileMs(share: number): number {
    let left = share * this.#total;
    if (left === 0) return 0;
    const bucket = this.#counts.findIndex((count) => {
      left -= count;
      return left <= 0;
    });
    return SHORTEST_MS * 2 ** (bucket / BUCKETS_PER_DOUBLING);
  }
}
