/**
 * Compares the first example of the cache's README, which has a TTL and calls `fetch`, with
 * `lru-cache`, and its hits with a baseline. The other peers of the `cache` benchmark have no
 * `fetch`.
 */
import type { Bench, Measure } from '../bench.ts';

function measure(name: string, target?: Measure['target']): Measure {
  return { name, unit: 'CPU ns', better: 'lower', target, against: 'lru-cache' };
}

export const bench: Bench = {
  package: 'cache-fetch',
  ours: 'ours',
  peers: ['lru-cache', 'floor'],
  measures: [
    measure('fetch: hit', 'ratio >= 1.2'),
    measure('get: hit', 'ratio >= 1'),
    measure('set: update', 'ratio >= 1'),
    measure('fetch: 9 hits to 1 miss'),
    measure('set: evict', 'ratio >= 1'),
    measure('fetch: miss', 'ratio >= 1'),
    measure('fetch: miss, reading the signal'),
  ],
};
