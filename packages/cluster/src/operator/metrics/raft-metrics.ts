/**
 * Prometheus metrics for Raft: leadership, sync latency, replication lag and rejected peers.
 *
 * Cost: status reads on each scrape, and one buffered sample per log sync.
 */
import type { RaftStatus } from '@ds/raft';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { RaftListener } from '../operated-member.ts';
import { onRaftEvent } from './diagnostics.ts';
import { HistogramBuffer } from './histogram-buffer.ts';

/** What {@link addRaftMetrics} reads at each scrape. */
export interface RaftMetricsSource {
  /** The `status()` of the Raft node. */
  status(): RaftStatus;
  /** The `status()` of the transport between members. */
  transportStatus(): unknown;
}

const SYNC_BUCKETS_SECONDS = [0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5];

/**
 * Registers the `ds_raft_*` metrics, for a program that assembles its own Raft node. Call the
 * returned function when the node closes.
 */
export function addRaftMetrics(registry: Registry, node: RaftMetricsSource): () => void {
  return watchRaft(() => node.status(), registerRaftMetrics(registry, node));
}

/** Returns the listener that feeds those metrics that count events. */
export function registerRaftMetrics(registry: Registry, node: RaftMetricsSource): RaftListener {
  const registers = [registry];
  const gauge = (name: string, help: string, value: () => number): void => {
    const made: Gauge = new Gauge({ name, help, registers, collect: () => made.set(value()) });
  };
  const position: Gauge<'of'> = new Gauge({
    name: 'ds_raft_position',
    help: 'The term and log indexes of this Raft member.',
    labelNames: ['of'],
    registers,
    collect: () => {
      const { term, commitIndex, appliedIndex, firstIndex, lastIndex } = node.status();
      const positions = { term, commitIndex, appliedIndex, firstIndex, lastIndex };
      for (const [of, value] of Object.entries(positions)) position.set({ of }, value);
    },
  });
  gauge('ds_raft_leader', '1 if this member is the leader, else 0.', () =>
    Number(node.status().role === 'leader'),
  );
  gauge('ds_raft_has_leader', '1 if this member knows a leader, else 0.', () =>
    Number(node.status().leader !== undefined),
  );
  gauge(
    'ds_raft_apply_lag_entries',
    'Committed entries that this member has not applied yet.',
    () => {
      const { commitIndex, appliedIndex } = node.status();
      return commitIndex - appliedIndex;
    },
  );
  const lag: Gauge<'peer'> = new Gauge({
    name: 'ds_raft_follower_lag_entries',
    help: 'On the leader: log entries not yet replicated to a follower.',
    labelNames: ['peer'],
    registers,
    collect: () => {
      const { peers, lastIndex } = node.status();
      lag.reset();
      for (const [peer, { matchIndex }] of Object.entries(peers)) {
        lag.set({ peer }, lastIndex - matchIndex);
      }
    },
  });
  const refused: Counter<'reason'> = new Counter({
    name: 'ds_raft_refused_total',
    help: 'Rejected messages and connections from other nodes, by reason.',
    labelNames: ['reason'],
    registers,
    collect: () => {
      refused.reset();
      refused.inc({ reason: 'message' }, node.status().messagesRefused);
      for (const [reason, count] of refusedConnections(node)) {
        refused.inc({ reason }, count);
      }
    },
  });
  return countEvents(registers);
}

function refusedConnections(node: RaftMetricsSource): [reason: string, count: number][] {
  // The field is not part of the transport port, so it may be absent or have another shape.
  const { refused } = node.transportStatus() as { refused?: Readonly<Record<string, number>> };
  return Object.entries(refused ?? {}).filter(([, count]) => Number.isFinite(count) && count >= 0);
}

/** Registers the metrics that are driven by events rather than read from the status. */
function countEvents(registers: Registry[]): RaftListener {
  const changes = new Counter({
    name: 'ds_raft_leader_changes_total',
    help: 'Leader changes seen by this member.',
    registers,
  });
  const syncs: Histogram = new Histogram({
    name: 'ds_raft_sync_seconds',
    help: 'Latency of log syncs.',
    buckets: SYNC_BUCKETS_SECONDS,
    registers,
    collect: () => times.flush(),
  });
  const times = new HistogramBuffer((seconds) => syncs.observe(seconds));
  return {
    onLeaderChange: () => changes.inc(),
    onSync: (elapsedMs) => times.add(elapsedMs / 1_000),
  };
}

/** Reports the events of a node on this thread, until the result is called. */
export function watchRaft(status: () => RaftStatus, listener: RaftListener): () => void {
  const initial = status();
  const { self } = initial;
  // Compare terms, not names: a leader that is deposed and re-elected also causes an outage.
  let leaderTerm = initial.leader === undefined ? undefined : initial.term;
  const stopChanges = onRaftEvent('change', self, () => {
    // The event may concern a member of the same name in another cluster of this process.
    const { leader, term } = status();
    if (leader === undefined || term === leaderTerm) return;
    leaderTerm = term;
    listener.onLeaderChange();
  });
  const stopSyncs = onRaftEvent('sync', self, ({ elapsedMs }) => listener.onSync(elapsedMs));
  return () => {
    stopChanges();
    stopSyncs();
  };
}
