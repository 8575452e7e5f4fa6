/**
 * `openRaftMember` with `execute` as an application runs it: three processes with default options and
 * fsync, and one client. The peer is etcd through the `etcd3` package, if etcd is on the PATH.
 */
import type { Bench, Measure } from '../bench.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import { STATES, WORKLOADS } from './load.ts';

export const bench: Bench = {
  package: 'raft-processes',
  ours: 'ours',
  peers: etcdVersion() === undefined ? [] : ['etcd'],
  measures: STATES.flatMap((state) =>
    WORKLOADS.flatMap(({ name }): Measure[] => [
      { name: `${state}: ${name}`, unit: '/s', better: 'higher' },
      { name: `${state}: ${name}, server CPU`, unit: 'us', better: 'lower' },
    ]),
  ),
};
