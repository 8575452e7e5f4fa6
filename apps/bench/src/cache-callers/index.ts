/**
 * Compares `fetch` with `lru-cache`'s as a server calls it: many misses at a time, and a loader that
 * waits. It is no row of `cache-fetch`, because peak memory needs a process of its own.
 */
import type { Bench } from '../bench.ts';
import { MEMORY, TIME } from './load.ts';

export const bench: Bench = {
  package: 'cache-callers',
  ours: 'ours',
  peers: ['lru-cache'],
  measures: [
    { name: TIME, unit: 'CPU ns', better: 'lower', target: 'ratio >= 1' },
    { name: MEMORY, unit: 'MB', better: 'lower', target: 'ratio >= 1' },
  ],
};
