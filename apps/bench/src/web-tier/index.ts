/**
 * What a web process gets from three nodes with default options and fsync. The peers are Redis for cached
 * reads, and etcd for watches, if it is on the PATH.
 */
import type { Bench, Measure } from '../bench.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import { IDLE_RINGS, IDLE_WEB, MANY_READERS, ONE_READER } from './load.ts';
import { WATCH_ROWS } from './watches.ts';

export const bench: Bench = {
  package: 'web-tier',
  ours: 'ours',
  peers: ['ioredis', ...(etcdVersion() === undefined ? [] : ['etcd']), 'floor'],
  measures: [
    { name: ONE_READER, unit: '/s', better: 'higher', target: 'ratio >= 10' },
    { name: MANY_READERS, unit: '/s', better: 'higher', target: 'ratio >= 10' },
    ...WATCH_ROWS.map(
      ({ name }): Measure => ({
        name,
        unit: 'ms',
        better: 'lower',
        target: 'ratio >= 2',
        against: 'etcd',
      }),
    ),
    { name: IDLE_RINGS, unit: 'cores', better: 'lower', target: 'ours <= 0.1' },
    { name: IDLE_WEB, unit: 'cores', better: 'lower' },
  ],
};
