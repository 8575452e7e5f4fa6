/** Ordinary objects in the LSM tree, LevelDB, LMDB, SQLite and RocksDB. */
import type { Bench } from '../bench.ts';
import { measures, SETTINGS } from '../storage-btree-typed/workload.ts';

export const bench: Bench = {
  package: 'storage-lsm-typed',
  ours: 'ours',
  peers: ['classic-level', 'rocksdb', 'sqlite', 'lmdb'],
  settings: SETTINGS,
  measures: measures({ target: 'ratio >= 1.4' }, { target: 'ratio >= 1.2' }),
};
