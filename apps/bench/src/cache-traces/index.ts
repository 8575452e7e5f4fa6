/**
 * Compares the loads that a cache saves: the misses of our defaults and of `lru-cache`, at the same
 * size, on the requests of real programs.
 */
import type { Bench } from '../bench.ts';
import { ALL_TRACES, rowOf, TRACES } from './load.ts';

const missRate = { unit: '% of requests', better: 'lower' } as const;

export const bench: Bench = {
  package: 'cache-traces',
  ours: 'ours',
  peers: ['lru-cache'],
  measures: [
    { name: ALL_TRACES, ...missRate, target: 'ratio >= 1' },
    ...TRACES.map((trace) => ({ name: rowOf(trace), ...missRate })),
  ],
};
