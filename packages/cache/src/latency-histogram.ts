/**
 * Latency histogram with logarithmic buckets. Each is about 19% wider than the previous one, which
 * bounds the overestimate of a percentile. Cost: 1 KB, O(1) per sample.
 */
const BUCKETS_PER_DOUBLING = 4;
const SHORTEST_MS = 1 / 64;
const BUCKETS = 128;
/** Weight of the latest sample in the moving average. */
const LATEST = 0.1;

export class LatencyHistogram {
  readonly #counts = new Float64Array(BUCKETS);
  #total = 0;
  /** Exponential moving average over about ten samples. */
  meanMs = 0;

  record(ms: number): void {
    const doublings = Math.log2(Math.max(ms, SHORTEST_MS) / SHORTEST_MS);
    const bucket = Math.ceil(doublings * BUCKETS_PER_DOUBLING);
    this.#counts[Math.min(BUCKETS - 1, bucket)]! += 1;
    this.#total += 1;
    this.meanMs += (ms - this.meanMs) * (this.#total === 1 ? 1 : LATEST);
  }

  /** The latency at quantile `share`, or 0 without samples. */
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
