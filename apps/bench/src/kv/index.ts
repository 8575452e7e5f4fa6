/**
 * Durable writes through the `Kv` port, with three server processes and 64 connections.
 *
 * Raft through `connectKv` is compared with kv-store through its binary client, which shows the cost
 * of the port. The leaderless store is compared with etcd, if that is on the PATH. etcd gets a
 * minimal gRPC client with pre-encoded requests, which costs less than a client library.
 */
import type { Bench, Measure, Target } from '../bench.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import { LEADERLESS, RAFT } from './load.ts';

export const bench: Bench = {
  package: 'kv',
  ours: 'ours',
  peers: etcdVersion() === undefined ? ['kv-store'] : ['kv-store', 'etcd'],
  measures: [...measures(RAFT, 'ratio >= 0.9'), ...measures(LEADERLESS, 'ratio >= 2')],
};

function measures(name: string, target: Target): Measure[] {
  return [
    { name, unit: '/s', better: 'higher', target },
    { name: `${name}: p99`, unit: 'ms', better: 'lower' },
    { name: `${name}: server CPU`, unit: 'us', better: 'lower' },
    { name: `${name}: client CPU`, unit: 'us', better: 'lower' },
  ];
}
