/**
 * Compares the cache with `lru-cache` (the most used), `mnemonist` (the fastest), `quick-lru` and
 * `tiny-lru`: with the default policy, and with LRU, which the peers implement.
 *
 * `--capacity N` sets the number of entries. `--against PEER` runs only the default configurations
 * of ours and that peer, which is much quicker. Each key is parsed afresh, as a server does with each
 * request. `--keys strings` reuses the string objects, and `--keys numbers` uses integers.
 */
import { parseArgs } from 'node:util';
import type { Bench, Measure } from '../bench.ts';
import { OPERATIONS } from './operations.ts';

const PEERS = ['lru-cache', 'mnemonist', 'mnemonist-object', 'quick-lru', 'tiny-lru'];

function chosenPeers(): string[] {
  const options = { against: { type: 'string', default: 'all' } } as const;
  const against = String(parseArgs({ options, strict: false }).values.against);
  if (against === 'all') return PEERS;
  if (PEERS.includes(against)) return [against];
  throw new RangeError(`--against must be all or one of ${PEERS.join(', ')}, got ${against}`);
}

function measure(
  name: string,
  unit: string,
  target?: Measure['target'],
  against?: string,
): Measure {
  return { name, unit, better: 'lower', target, against };
}

export const bench: Bench = {
  package: 'cache',
  ours: 'ours',
  peers: chosenPeers(),
  settings: { capacity: '10000', keys: 'fresh', against: 'all' },
  keepsData: true,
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
