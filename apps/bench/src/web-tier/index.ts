/**
 * What a web process gets from three nodes with default options and fsync. The peers are Redis for cached
 * reads, and etcd for watches, if it is on the PATH.
 */
import type { Bench } from '../bench.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import { IDLE_RINGS, IDLE_WEB, MANY_READERS, ONE_READER, WATCH_DELAY } from './load.ts';

export const bench: Bench = {
  package: 'web-tier',
  ours: 'ours',
  peers: ['ioredis', ...(etcdVersion() === undefined ? [] : ['etcd'])],
  measures: [
    { name: ONE_READER, unit: '/s', better: 'higher', target: 'ratio >= 10' },
    { name: MANY_READERS, unit: '/s', better: 'higher', target: 'ratio >= 10' },
    { name: WATCH_DELAY, unit: 'ms', better: 'lower', target: 'ratio >= 2' },
    { name: IDLE_RINGS, unit: 'cores', better: 'lower', target: 'ours <= 0.1' },
    { name: IDLE_WEB, unit: 'cores', better: 'lower' },
  ],
};
