/** Turns the counters of successive overviews into rates, for the status page. */
import type { Overview } from './overview.ts';

/** Per second and oldest first, by keys such as `store/orders`, `queue/emails` and `topic/events`. */
export type Rates = ReadonlyMap<string, readonly number[]>;

const KEPT_SAMPLES = 36;
/** Several viewers must not shorten the intervals until they show only noise. */
const MIN_INTERVAL_MS = 2_000;
/** An average over a time without viewers would pass for the current rate. */
const MAX_INTERVAL_MS = 60_000;

export class RateHistory {
  #rates: Rates = new Map();
  #previous: { readonly atMs: number; readonly counters: Map<string, number> } | undefined;

  /** @param nowMs monotonic */
  add(overview: Overview, nowMs: number): Rates {
    const elapsedMs = nowMs - (this.#previous?.atMs ?? Number.NEGATIVE_INFINITY);
    if (elapsedMs < MIN_INTERVAL_MS) return this.#rates;
    const counters = countersOf(overview);
    const rates = new Map<string, number[]>();
    for (const [key, value] of elapsedMs > MAX_INTERVAL_MS ? [] : counters) {
      const before = this.#previous?.counters.get(key);
      // A counter falls when its store is replaced, or its most advanced replica stops answering.
      if (before === undefined || value < before) continue;
      const earlier = this.#rates.get(key)?.slice(1 - KEPT_SAMPLES) ?? [];
      rates.set(key, [...earlier, ((value - before) * 1_000) / elapsedMs]);
    }
    this.#previous = { atMs: nowMs, counters };
    this.#rates = rates;
    return rates;
  }
}

function countersOf({ stores, queues = [], topics = [] }: Overview): Map<string, number> {
  const counters = new Map<string, number>();
  for (const { name, shards, replicas } of stores) {
    const newest = shards.map(({ shard }) =>
      Math.max(...replicas.map((each) => (each.shard === shard ? (each.appliedIndex ?? -1) : -1))),
    );
    if (newest.some((index) => index < 0)) continue;
    counters.set(
      `store/${name}`,
      newest.reduce((sum, index) => sum + index, 0),
    );
  }
  for (const { name, counts } of queues) {
    if (counts) counters.set(`queue/${name}`, counts.completed);
  }
  for (const { name, published } of topics) counters.set(`topic/${name}`, published);
  return counters;
}
