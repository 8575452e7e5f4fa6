/**
 * Replays a request trace through an eviction policy, or through Belady's offline optimum.
 *
 * It uses the cache's own policy classes. Cost: about 50 to 200 ns per request for each policy and
 * capacity.
 *
 * Source: Belady, "A study of replacement algorithms for a virtual-storage computer", 1966.
 */
import { argument, integer, MinHeap, oneOf, validator } from '@ds/internal';
import { createPolicy, POLICY_NAMES, type PolicyName } from './eviction/create.ts';
import { hashKey } from './eviction/hash-key.ts';

/** `'belady'` is an upper bound rather than a usable policy, because it needs future requests. */
export type SimulatedPolicy = PolicyName | 'belady';

/** Every policy that {@link countHits} accepts. */
export const SIMULATED_POLICIES: readonly SimulatedPolicy[] = ['belady', ...POLICY_NAMES];

const requestsKind = validator<ArrayLike<unknown>>('an array of keys', (value) => {
  return typeof value === 'object' && Number.isSafeInteger((value as ArrayLike<unknown>)?.length);
});

/**
 * Counts the hits of `requests` in an initially empty cache of `capacity` entries.
 *
 * @example
 * ```ts
 * countHits('lru', 2, ['a', 'b', 'a', 'c', 'b']); // 1
 * ```
 */
export function countHits(
  policy: SimulatedPolicy,
  capacity: number,
  requests: ArrayLike<unknown>,
  random: () => number = Math.random,
): number {
  argument('countHits: the policy', policy, oneOf(...SIMULATED_POLICIES));
  argument('countHits: the capacity', capacity, integer(1));
  argument('countHits: the requests', requests, requestsKind);
  if (policy === 'belady') return beladyHits(capacity, requests);

  const chooser = createPolicy<unknown>(policy, {
    capacity: () => capacity,
    hashOf: hashKey,
    random,
  });
  const slots = new Map<unknown, number>();
  const keys: unknown[] = [];
  let hits = 0;

  for (let i = 0; i < requests.length; i += 1) {
    const key = requests[i];
    const slot = slots.get(key);
    if (slot !== undefined) {
      hits += 1;
      chooser.hit(slot);
      continue;
    }

    let free = slots.size;
    if (free === capacity) {
      free = chooser.victim(key);
      const evicted = keys[free];
      chooser.remove(free, evicted, true);
      slots.delete(evicted);
    }
    keys[free] = key;
    slots.set(key, free);
    chooser.add(free, key);
  }
  return hits;
}

/** Evicts the key whose next use is furthest away, using a max-heap with lazy deletion. */
function beladyHits(capacity: number, requests: ArrayLike<unknown>): number {
  const nextUse = nextUses(requests);
  const cached = new Map<unknown, number>();
  // Two keys that are never used again differ by NaN, and rank equally.
  const heap = new MinHeap<number>((a, b) => nextUse[b]! - nextUse[a]! || 0);
  let hits = 0;
  for (let i = 0; i < requests.length; i += 1) {
    const key = requests[i];
    if (cached.has(key)) hits += 1;
    else if (cached.size === capacity) evictLatest(cached, heap, requests);
    cached.set(key, i);
    heap.push(i);
  }
  return hits;
}

function evictLatest(
  cached: Map<unknown, number>,
  heap: MinHeap<number>,
  requests: ArrayLike<unknown>,
): void {
  for (;;) {
    const request = heap.pop()!;
    const key = requests[request];
    if (cached.get(key) !== request) continue;
    cached.delete(key);
    return;
  }
}

/** For each request, the index of the next request for its key, or `Infinity`. */
function nextUses(requests: ArrayLike<unknown>): Float64Array {
  const next = new Float64Array(requests.length);
  const seen = new Map<unknown, number>();
  for (let i = requests.length - 1; i >= 0; i -= 1) {
    next[i] = seen.get(requests[i]) ?? Number.POSITIVE_INFINITY;
    seen.set(requests[i], i);
  }
  return next;
}
