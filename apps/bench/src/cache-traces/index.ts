/**
 * Compares the loads that a cache saves: the misses of our defaults and of `lru-cache`, at the same
 * size, on the requests of real programs. The floor is a cache that knows the future.
 */
import type { Bench } from '../bench.ts';
import { ALL_TRACES, rowOf, TRACES } from './load.ts';

const missRate = { unit: '% of requests', better: 'lower' } as const;

export const bench: Bench = {
  package: 'cache-traces',
  ours: 'ours',
  peers: ['lru-cache', 'floor'],
  measures: [
    { name: ALL_TRACES, ...missRate, target: 'ratio >= 1', against: 'lru-cache' },
    ...TRACES.map((trace) => ({ name: rowOf(trace), ...missRate })),
  ],
};
