/**
 * Compares the lock of @ds/cluster with etcd's lock service, each on three processes with fsync on.
 * etcd is measured if it is on the PATH (Debian: `apt install etcd-server`).
 */
import type { Bench } from '../bench.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import { HAND_OVERS } from './load.ts';

export const bench: Bench = {
  package: 'cluster',
  ours: 'ours',
  peers: etcdVersion() === undefined ? [] : ['etcd'],
  measures: [{ name: HAND_OVERS, unit: '/s', better: 'higher', target: 'ratio >= 1' }],
};
