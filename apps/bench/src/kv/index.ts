/**
 * Durable puts on three processes as an application makes them: one client object of each store's
 * own library, with default options. Every topology is compared with etcd through the `etcd3`
 * package, if etcd is on the PATH, and with the floor: Node without any protocol.
 * Multi-Paxos is also compared with our Raft.
 */
import type { Bench, Measure } from '../bench.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import {
  COLD,
  DEFAULT_WARM_UP,
  FIRST_SECOND,
  MANY,
  ONE,
  SERVER_CPU,
  TOPOLOGIES,
  type Topology,
} from './load.ts';

export const bench: Bench = {
  package: 'kv',
  ours: 'ours',
  peers: etcdVersion() === undefined ? ['floor', 'raft'] : ['etcd', 'floor', 'raft'],
  settings: { scale: '1', 'warm-up': DEFAULT_WARM_UP },
  measures: TOPOLOGIES.flatMap(measures),
};

function measures(topology: Topology): Measure[] {
  const rate = { unit: '/s', better: 'higher', against: 'etcd' } as const;
  if (topology === 'multi-paxos') {
    const besideRaft = { ...rate, against: 'raft', target: 'ratio >= 0.5' } as const;
    return [
      { ...besideRaft, name: `${topology}: ${MANY}` },
      { ...besideRaft, name: `${topology}: ${ONE}` },
      { name: `${topology}: ${SERVER_CPU}`, unit: 'us', better: 'lower' },
    ];
  }
  const times = topology === 'cluster.store transactions' ? 2 : topology === 'leaderless' ? 3 : 5;
  return [
    { ...rate, name: `${topology}: ${COLD}` },
    { ...rate, name: `${topology}: ${MANY}`, target: `ratio >= ${times}` },
    { ...rate, name: `${topology}: ${ONE}`, target: 'ratio >= 1' },
    { ...rate, name: `${topology}: ${FIRST_SECOND}`, target: 'ratio >= 0.8' },
    {
      name: `${topology}: ${SERVER_CPU}`,
      unit: 'us',
      better: 'lower',
      against: 'floor',
      target: 'ratio >= 0.125',
    },
  ];
}
