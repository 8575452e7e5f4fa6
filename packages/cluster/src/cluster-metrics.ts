/** The Prometheus metrics of one member. Gauges are read from `status()` at scrape time. */
import { argument, object } from '@ds/internal';
import { Gauge, Registry } from 'prom-client';
import type { Cluster, ClusterStatus } from './cluster.ts';
import { addRaftMetrics } from './raft-metrics.ts';

const MEMBER = object<Cluster>('a member from openCluster', 'status');

export class ClusterMetrics implements Disposable {
  /** The prom-client registry, for adding or merging the application's own metrics. */
  readonly registry: Registry = new Registry();
  readonly #unsubscribe: () => void;

  constructor(cluster: Cluster) {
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
    this.#unsubscribe = addRaftMetrics(this.registry, {
      status: () => cluster.status().raft,
      transportStatus: () => cluster.transport.status(),
    });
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
