/**
 * The engine beside LevelDB (classic-level) and LMDB (lmdb), each with its defaults and its
 * fastest way to do a thing, and beside the bare file for one durable writer.
 *
 * CPU is that of all threads of the process, which on a shared machine says more than wall time.
 */
import type { Bench, Measure } from '../bench.ts';
import { closes } from './closes.ts';
import { growth } from './growth.ts';
import { stalls } from './stalls.ts';
import { measureSustained, SUSTAINED } from './sustained.ts';
import { tiered } from './tiered.ts';
import { COUNTED_PUTS } from './workload.ts';

const LEVEL = 'classic-level';

function cost(name: string, target?: Measure['target']): Measure {
  return { name: `${name}, CPU`, unit: 'us/op', better: 'lower', against: LEVEL, target };
}

function rate(name: string, target?: Measure['target']): Measure {
  return { name, unit: 'thousand/s', better: 'higher', against: LEVEL, target };
}

export const bench: Bench = {
  package: 'storage-lsm',
  ours: 'ours',
  peers: [LEVEL, 'lmdb'],
  slowPeers: ['lmdb'],
  settings: {
    records: '1000000',
    'sustained-seconds': '20',
    compression: 'default',
    values: 'synthetic',
    'cache-mib': 'default',
  },
  keepsData: true,
  measures: [
    cost('a. sequential load', 'ratio >= 1'),
    rate('a. sequential load', 'ratio >= 2'),
    // At most 1.2 times the cost of the peer.
    cost('b. random load', 'ratio >= 0.8333'),
    rate('b. random load', 'ratio >= 1.8'),
    cost('c. get, hit', 'ratio >= 1.8'),
    rate('c. get, hit', 'ratio >= 2.5'),
    cost('c. get, miss', 'ratio >= 4'),
    cost('d. scan, copies', 'ratio >= 3'),
    cost('d. scan, views', 'ratio >= 8'),
    rate('e. durable puts, 1 writer'),
    {
      name: 'e. durable puts, 1 writer, of a raw write and datasync',
      unit: 'x',
      better: 'higher',
      target: 'ours >= 0.9',
      against: LEVEL,
    },
    rate('e. durable puts, 64 writers', 'ratio >= 4'),
    cost('e. durable puts, 64 writers', 'ours <= 10'),
    {
      name: 'f. size after a sequential load',
      unit: 'x the data',
      better: 'lower',
      target: 'ratio >= 0.95',
      against: LEVEL,
    },
    {
      name: 'f. size after a random load',
      unit: 'x the data',
      better: 'lower',
      target: 'ours <= 1.1',
      against: LEVEL,
    },
    {
      name: 'f. size after a sequential load, compressed',
      unit: 'x the data',
      better: 'lower',
      target: 'ratio >= 0.95',
      against: LEVEL,
    },
    {
      name: 'g. peak of memory',
      unit: 'MB',
      better: 'lower',
      target: 'ratio >= 1',
      against: LEVEL,
    },
  ],
  syncs: {
    measure: {
      name: 'e. syncs per put, 64 writers',
      unit: 'syncs',
      better: 'lower',
      target: 'ours <= 0.02',
      against: LEVEL,
    },
    arguments: ['--only=writers'],
    operations: COUNTED_PUTS,
  },
  once: { name: SUSTAINED, measure: measureSustained },
  instead: { closes, growth, stalls, tiered },
};
