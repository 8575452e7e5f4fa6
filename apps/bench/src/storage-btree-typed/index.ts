/** Ordinary objects in the B+tree, in LMDB and in Node's SQLite, which needs Node 22.13. */
import type { Bench } from '../bench.ts';
import { measures, SETTINGS } from './workload.ts';

export const bench: Bench = {
  package: 'storage-btree-typed',
  ours: 'ours',
  peers: ['lmdb', 'lmdb-shared', 'sqlite'],
  settings: SETTINGS,
  measures: measures({ target: 'ratio >= 1.1', against: 'lmdb' }),
};
