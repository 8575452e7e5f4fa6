/** Ordinary objects in the B+tree, LMDB, LevelDB, SQLite and RocksDB. */
import type { Bench } from '../bench.ts';
import { ENCODING, measures, SETTINGS } from './workload.ts';

/** Defaults are compared with defaults, and MessagePack with LMDB's shared structures. */
const isTuned = ENCODING === 'msgpack';
const against = isTuned ? 'lmdb-shared' : 'lmdb';

export const bench: Bench = {
  package: 'storage-btree-typed',
  ours: 'ours',
  peers: ['lmdb', 'lmdb-shared', 'sqlite', 'classic-level', 'rocksdb'],
  slowPeers: isTuned ? ['lmdb', 'sqlite', 'classic-level', 'rocksdb'] : ['lmdb-shared'],
  settings: SETTINGS,
  measures: measures(
    { target: isTuned ? 'ratio >= 1.1' : 'ratio >= 1', against },
    { target: isTuned ? 'ratio >= 1' : 'ratio >= 1.2', against },
  ),
};
