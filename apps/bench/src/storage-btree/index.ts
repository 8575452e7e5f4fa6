/**
 * Compares the B+tree with LMDB and with our LSM tree, each with its defaults and its fastest API.
 *
 * `--engines` compares only our two engines, at `--records`. Programs and workloads are shared with
 * the LSM benchmark. CPU time covers all threads, and is more stable than wall time on a shared
 * machine.
 */
import type { Bench, Measure } from '../bench.ts';
import { COUNTED_PUTS } from '../storage-lsm/workload.ts';
import { engines } from './engines.ts';

const LMDB = 'lmdb';

function cost(name: string, target?: Measure['target']): Measure {
  return { name: `${name}, CPU`, unit: 'us/op', better: 'lower', against: LMDB, target };
}

function rate(name: string, target: Measure['target']): Measure {
  return { name, unit: 'thousand/s', better: 'higher', against: LMDB, target };
}

export const bench: Bench = {
  package: 'storage-btree',
  ours: 'ours',
  peers: [LMDB, 'storage-lsm'],
  slowPeers: ['storage-lsm'],
  // A random load takes LMDB half a minute. `--random-loads every` repeats it in each round.
  settings: {
    records: '1000000',
    values: 'synthetic',
    'random-loads': 'first',
    'bulk-load': 'off',
    'cache-mib': 'default',
  },
  keepsData: true,
  measures: [
    cost('a. sequential load', 'ratio >= 1.1'),
    rate('a. sequential load', 'ratio >= 1'),
    cost('b. random load', 'ratio >= 2'),
    rate('b. random load', 'ratio >= 2'),
    cost('c. get, hit', 'ratio >= 1.5'),
    cost('c. get, miss'),
    // With all data in the engine's own cache. LMDB maps its file, so there it makes no difference.
    cost('c. get, hit, cached', 'ratio >= 1.5'),
    cost('c. get, miss, cached', 'ratio >= 1'),
    cost('d. scan, copies', 'ratio >= 1'),
    cost('d. scan, views', 'ratio >= 3'),
    rate('e. durable puts, 1 writer', 'ratio >= 1.3'),
    {
      name: 'e. durable puts, 1 writer, of a raw write and datasync',
      unit: 'x',
      better: 'higher',
      target: 'ours >= 0.9',
      against: LMDB,
    },
    rate('e. durable puts, 64 writers', 'ratio >= 1'),
    cost('e. durable puts, 64 writers'),
    { name: 'f. size after a sequential load', unit: 'x the data', better: 'lower' },
    {
      name: 'f. size after a random load',
      unit: 'x the data',
      better: 'lower',
      // At most 0.7 times the size of the peer's file.
      target: 'ratio >= 1.428',
      against: LMDB,
    },
    {
      name: 'g. peak of memory',
      unit: 'MB',
      better: 'lower',
      // At most 0.4 times the peer's.
      target: 'ratio >= 2.5',
      against: LMDB,
    },
  ],
  syncs: {
    measure: {
      name: 'e. syncs per put, 64 writers',
      unit: 'syncs',
      better: 'lower',
      target: 'ours <= 0.02',
      against: LMDB,
    },
    arguments: ['--only=writers'],
    operations: COUNTED_PUTS,
  },
  instead: { engines },
};
