/** Reads in a second process, while the first keeps the store open for writing. */
import type { Bench } from '../bench.ts';

export const bench: Bench = {
  package: 'storage-readers',
  ours: 'ours',
  peers: ['lmdb'],
  settings: { engine: 'btree' },
  measures: [
    { name: 'get', unit: 'thousand/s', better: 'higher', target: 'ratio >= 1' },
    { name: 'refresh and get', unit: 'thousand/s', better: 'higher' },
  ],
};
