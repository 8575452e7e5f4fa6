/** The Prometheus metrics of one member. Gauges are read from `status()` at scrape time. */

import { argument, object } from '@ds/internal';
import { Gauge, Registry } from 'prom-client';
import type { ClusterStatus, MemberHandle } from '../../interfaces/cluster.ts';
import type { ReplicaStatus } from '../../interfaces/store.ts';
import { threadedMemberOf } from '../operated-member.ts';
import { registerRaftMetrics, watchRaft } from './raft-metrics.ts';

const MEMBER = object<MemberHandle>('a member from openCluster', 'status');

/**
 * Collects a member's [Prometheus metrics](../../../docs/operations.md#metrics).
 *
 * @example
 * ```ts
 * const metrics = new ClusterMetrics(cluster);
 * response.writeHead(200, { 'content-type': metrics.contentType }).end(await metrics.text());
 * ```
 */
export class ClusterMetrics implements Disposable {
  /** The prom-client registry, for adding or merging the application's own metrics. */
  readonly registry: Registry = new Registry();
  readonly #unsubscribe: () => void;

  constructor(cluster: MemberHandle) {
    argument('ClusterMetrics: the cluster', cluster, MEMBER);
    const registers = [this.registry];
    const gauge = (name: string, help: string, value: (status: ClusterStatus) => number): void => {
      const collect = (): void => made.set(value(cluster.status()));
      const made: Gauge = new Gauge({ name, help, registers, collect });
    };
    gauge('ds_cluster_healthy', '1 if this member is healthy, else 0.', (s) => Number(s.isHealthy));
    gauge('ds_cluster_voters', 'Voting members.', (s) => s.raft.configuration.voters.length);
    gauge('ds_cluster_leases', 'Live leases of lock users and keys with a TTL.', (s) => s.leases);
    gauge(
      'ds_cluster_proposals_pending',
      'Writes awaiting commit.',
      (s) => s.raft.pendingProposals,
    );
    gauge('ds_store_bytes', 'Disk usage of the storage engine.', (s) => s.storeBytes);
    addReplicaMetrics(this.registry, () => cluster.stores.localStatus());
    const status = () => cluster.status().raft;
    const node = { status, transportStatus: () => cluster.transport.status() };
    const listener = registerRaftMetrics(this.registry, node);
    this.#unsubscribe =
      threadedMemberOf(cluster)?.watchRaft(listener) ?? watchRaft(status, listener);
  }

  /** The `Content-Type` of `text()`, which follows `registry.setContentType`. */
  get contentType(): string {
    return this.registry.contentType;
  }

  /** All metrics in the Prometheus text format. */
  text(): Promise<string> {
    return this.registry.metrics();
  }

  /** Stops observing leader changes and log syncs. Idempotent. */
  close(): void {
    this.#unsubscribe();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function addReplicaMetrics(registry: Registry, replicas: () => readonly ReplicaStatus[]): void {
  type Sample = (gauge: Gauge, labels: Record<string, string>, replica: ReplicaStatus) => void;
  const add = (name: string, help: string, sample: Sample, ...more: string[]): void => {
    const collect = (): void => {
      gauge.reset();
      for (const replica of replicas()) {
        sample(gauge, { store: replica.store, shard: String(replica.shard) }, replica);
      }
    };
    const labelNames = ['store', 'shard', ...more];
    const gauge: Gauge = new Gauge({ name, help, labelNames, registers: [registry], collect });
  };
  const of =
    (value: (replica: ReplicaStatus) => number | boolean): Sample =>
    (gauge, labels, replica) =>
      gauge.set(labels, Number(value(replica)));
  const serving = of(({ isServing }) => isServing);
  const leading = of(({ role }) => role === 'leader');
  const size = of(({ bytes }) => bytes);
  const byKind: Sample = (gauge, labels, { problems }) => {
    for (const { kind } of problems) gauge.inc({ ...labels, kind });
  };
  add('ds_replica_serving', '1 if this replica accepts calls, else 0.', serving);
  add('ds_replica_leader', '1 if this replica leads its shard, else 0.', leading);
  add('ds_replica_bytes', "Disk usage of this replica's engine.", size);
  add(
    'ds_outbox_entries',
    "The entries of a shard's outbox that its leader has yet to deliver.",
    of(({ outbox }) => outbox?.entries ?? 0),
  );
  add(
    'ds_outbox_stalled_seconds',
    'For how long the leader has delivered none of those entries.',
    of(({ outbox }) => (outbox?.stalledMs ?? 0) / 1_000),
  );
  add('ds_replica_problems', 'Open problems of this replica, by kind.', byKind, 'kind');
}
