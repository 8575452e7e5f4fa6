/**
 * Compares the cache with `lru-cache` (the most used), `mnemonist` (the fastest), `quick-lru` and
 * `tiny-lru`: with the default policy, and with LRU, which the peers implement.
 */
import type { Bench, Measure } from '../bench.ts';
import { OPERATIONS } from './operations.ts';

function measure(
  name: string,
  unit: string,
  target?: Measure['target'],
  against?: string,
): Measure {
  const common = { name, unit, better: 'lower' } as const;
  return { ...common, ...(target && { target }), ...(against && { against }) };
}

export const bench: Bench = {
  package: 'cache',
  ours: 'ours',
  peers: ['lru-cache', 'mnemonist', 'mnemonist-object', 'quick-lru', 'tiny-lru'],
  settings: { capacity: '10000', keys: 'strings' },
  measures: [
    ...OPERATIONS.map((each) => measure(`default: ${each}`, 'CPU ns', 'ratio >= 1', 'lru-cache')),
    ...OPERATIONS.map((each) => measure(`LRU: ${each}`, 'CPU ns', 'ratio >= 1')),
    measure('LRU beside lru-cache: hit', 'CPU ns', 'ratio >= 1.3'),
    measure('LRU beside lru-cache: update', 'CPU ns', 'ratio >= 1.3'),
    ...OPERATIONS.map((each) => measure(`a TTL costs: ${each}`, '%', 'ours <= 15')),
    measure('LRU: an entry', 'bytes', 'ours <= 56'),
    measure('default: an entry', 'bytes', 'ours <= 72'),
    measure('with TTL: an entry', 'bytes', 'ours <= 72'),
  ],
};
