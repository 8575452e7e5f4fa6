/** Naive reference implementations of the policies: rank all entries, and evict the lowest. */
interface Use {
  since: number;
  lastUse: number;
  nextUse: number;
  uses: number;
}

export type NaivePolicy = 'lru' | 'fifo' | 'lfu' | 'belady';

const RANKS: Readonly<Record<NaivePolicy, (use: Use) => number>> = {
  lru: ({ lastUse }) => lastUse,
  fifo: ({ since }) => since,
  // Breaks ties by recency. There are fewer than 2 ** 30 requests.
  lfu: ({ uses, lastUse }) => uses * 2 ** 30 + lastUse,
  belady: ({ nextUse }) => -nextUse,
};

export function naiveHits(
  policy: NaivePolicy,
  capacity: number,
  requests: ArrayLike<number>,
): number {
  const rank = RANKS[policy];
  const next = nextUses(requests);
  const entries = new Map<number, Use>();
  let hits = 0;
  for (let time = 0; time < requests.length; time += 1) {
    const key = requests[time]!;
    const use = entries.get(key);
    if (use !== undefined) {
      hits += 1;
      Object.assign(use, { lastUse: time, nextUse: next[time], uses: use.uses + 1 });
      continue;
    }
    if (entries.size === capacity) entries.delete(lowest(entries, rank));
    entries.set(key, { since: time, lastUse: time, nextUse: next[time]!, uses: 1 });
  }
  return hits;
}

function lowest(entries: ReadonlyMap<number, Use>, rank: (use: Use) => number): number {
  let [victim, least] = [0, Number.POSITIVE_INFINITY];
  for (const [key, use] of entries) {
    const own = rank(use);
    if (own < least) [victim, least] = [key, own];
  }
  return victim;
}

/** Keys that never return get distinct times after the end of the trace. */
function nextUses(requests: ArrayLike<number>): number[] {
  const next: number[] = [];
  const seen = new Map<number, number>();
  for (let time = requests.length - 1; time >= 0; time -= 1) {
    next[time] = seen.get(requests[time]!) ?? 2 * requests.length + time;
    seen.set(requests[time]!, time);
  }
  return next;
}
