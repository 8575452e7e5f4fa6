/**
 * What Prometheus learns of a node's part in the cluster: whether there is a leader and how often
 * that changed, how long the disk takes, who lags, what was refused.
 *
 * Cost: a look at the status for each scrape; one number kept for each sync of the log.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { RaftDiagnostics } from '@ds/raft';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { KvNode } from './kv-node.ts';
import { HistogramBuffer } from './histogram-buffer.ts';

const SYNC_BUCKETS_SECONDS = [0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5];

/** Adds them to `registry`; call the result when the node closes. */
export function addRaftMetrics(registry: Registry, node: KvNode): () => void {
  const registers = [registry];
  const gauge = (name: string, help: string, value: () => number): void => {
    const made: Gauge = new Gauge({ name, help, registers, collect: () => made.set(value()) });
  };
  const position: Gauge<'of'> = new Gauge({
    name: 'ds_raft_position',
    help: 'Where this member of the Raft group stands: its term and its log indexes.',
    labelNames: ['of'],
    registers,
    collect: () => {
      const { term, commitIndex, appliedIndex, firstIndex, lastIndex } = node.raftStatus();
      const positions = { term, commitIndex, appliedIndex, firstIndex, lastIndex };
      for (const [of, value] of Object.entries(positions)) position.set({ of }, value);
    },
  });
  gauge('ds_raft_leader', '1 while this member leads, else 0.', () =>
    Number(node.raftStatus().role === 'leader'),
  );
  gauge('ds_raft_has_leader', '1 while this member knows a leader, else 0.', () =>
    Number(node.leader !== undefined),
  );
  gauge('ds_raft_apply_lag_entries', 'Committed entries that are not applied here yet.', () => {
    const { commitIndex, appliedIndex } = node.raftStatus();
    return commitIndex - appliedIndex;
  });
  const lag: Gauge<'peer'> = new Gauge({
    name: 'ds_raft_follower_lag_entries',
    help: 'On the leader: entries of its log that a follower does not have yet.',
    labelNames: ['peer'],
    registers,
    collect: () => {
      const { peers, lastIndex } = node.raftStatus();
      lag.reset();
      for (const [peer, { matchIndex }] of Object.entries(peers)) {
        lag.set({ peer }, lastIndex - matchIndex);
      }
    },
  });
  const refused: Counter<'reason'> = new Counter({
    name: 'ds_raft_refused_total',
    help: 'Messages and connections of other nodes that were refused, by reason.',
    labelNames: ['reason'],
    registers,
    collect: () => {
      refused.reset();
      refused.inc({ reason: 'message' }, node.raftStatus().messagesRefused);
      for (const [reason, count] of Object.entries(refusedConnections(node))) {
        refused.inc({ reason }, count);
      }
    },
  });
  return observe(registers, node.self);
}

function refusedConnections(node: KvNode): Readonly<Record<string, number>> {
  // Only the transport over WebSockets counts them.
  const { refused } = node.status().transport as { refused?: Readonly<Record<string, number>> };
  return refused ?? {};
}

/** What nobody can ask for later has to be counted when it happens. */
function observe(registers: Registry[], self: string): () => void {
  const changes = new Counter({
    name: 'ds_raft_leader_changes_total',
    help: 'How often this member has seen another leader than before.',
    registers,
  });
  const syncs: Histogram = new Histogram({
    name: 'ds_raft_sync_seconds',
    help: 'How long the disk took to sync the log.',
    buckets: SYNC_BUCKETS_SECONDS,
    registers,
    collect: () => times.flush(),
  });
  const times = new HistogramBuffer((seconds) => syncs.observe(seconds));
  let known: string | undefined;
  const changed = (message: unknown): void => {
    const { node, leader } = message as RaftDiagnostics['change'];
    if (node !== self || leader === undefined || leader === known) return;
    known = leader;
    changes.inc();
  };
  const synced = (message: unknown): void => {
    const { node, elapsedMs } = message as RaftDiagnostics['sync'];
    if (node === self) times.add(elapsedMs / 1_000);
  };
  subscribe('ds:raft:change', changed);
  subscribe('ds:raft:sync', synced);
  return () => {
    unsubscribe('ds:raft:change', changed);
    unsubscribe('ds:raft:sync', synced);
  };
}
