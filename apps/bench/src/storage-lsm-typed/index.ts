/** Ordinary objects in the LSM tree, in LevelDB and in RocksDB, whose binding needs Node 22.18. */
import type { Bench } from '../bench.ts';
import { measures, SETTINGS } from '../storage-btree-typed/workload.ts';

export const bench: Bench = {
  package: 'storage-lsm-typed',
  ours: 'ours',
  peers: ['classic-level', 'rocksdb'],
  settings: SETTINGS,
  measures: measures({ target: 'ratio >= 1.4' }),
};
