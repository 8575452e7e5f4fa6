/** Ordinary objects in the B+tree, in LMDB and in Node's SQLite, which needs Node 22.13. */
import type { Bench } from '../bench.ts';
import { ENCODING, measures, SETTINGS } from './workload.ts';

/** Defaults are compared with defaults, and MessagePack with LMDB's shared structures. */
const isTuned = ENCODING === 'msgpack';
const against = isTuned ? 'lmdb-shared' : 'lmdb';

export const bench: Bench = {
  package: 'storage-btree-typed',
  ours: 'ours',
  peers: ['lmdb', 'lmdb-shared', 'sqlite'],
  slowPeers: isTuned ? ['lmdb', 'sqlite'] : ['lmdb-shared'],
  settings: SETTINGS,
  measures: measures(
    { target: isTuned ? 'ratio >= 1.1' : 'ratio >= 1', against },
    { target: isTuned ? 'ratio >= 1' : 'ratio >= 1.2', against },
  ),
};
