/** The core's part of `status()`. The driver adds the remaining fields. */
import type { NodeId } from '@ds/transport';
import type { Configuration } from '../configuration/configuration.ts';
import type { ProgressState } from './progress.ts';
import type { RaftRole, RaftState } from './raft-state.ts';

/** The leader's replication progress for one follower. */
export interface PeerStatus {
  /** The last entry known to be durable on the follower. */
  readonly matchIndex: number;
  /** The next entry to send to it. */
  readonly nextIndex: number;
  /**
   * `probe` while the last common entry is sought, `replicate` while appends are pipelined, and
   * `snapshot` during a snapshot transfer.
   */
  readonly state: ProgressState;
  /** Unacknowledged append messages. */
  readonly inFlight: number;
  /** Whether the follower responded within the last election timeout. */
  readonly active: boolean;
}

export interface CoreStatus {
  /** This member's id. */
  readonly self: NodeId;
  /** Its role in the current term. */
  readonly role: RaftRole;
  /** The latest term that it has seen. */
  readonly term: number;
  /** The leader of that term, if known. */
  readonly leader?: NodeId | undefined;
  /** The candidate that got its vote in that term, if any. */
  readonly votedFor?: NodeId | undefined;
  /** The last entry known to be committed. */
  readonly commitIndex: number;
  /** The last entry that the local state machine has applied. */
  readonly appliedIndex: number;
  /** The first entry that is still in the log. */
  readonly firstIndex: number;
  /** The last entry in the log, committed or not. */
  readonly lastIndex: number;
  /** Last entry that is synced to this node's disk. */
  readonly durableIndex: number;
  /** Last compacted entry. Entries up to here exist only in the state machine. */
  readonly snapshotIndex: number;
  /** All voters and learners. */
  readonly members: readonly NodeId[];
  /** The latest configuration in this node's log. */
  readonly configuration: Configuration;
  /** Log index of `configuration`. It is committed once `commitIndex` reaches it. */
  readonly configurationIndex: number;
  /** Progress of each follower; empty unless this node leads. */
  readonly peers: Readonly<Record<NodeId, PeerStatus>>;
  /** Reads that wait for confirmation. */
  readonly pendingReads: number;
  /** Elections that this node has started since it was opened, excluding pre-votes. */
  readonly electionsStarted: number;
  /** Leadership transfers that this node has started because its disk or state machine lagged. */
  readonly slowDiskTransfers?: number;
  /** Snapshots received from a leader since this node was opened. */
  readonly snapshotsInstalled: number;
  /** Messages dropped as protocol violations or for a mismatched identity. */
  readonly messagesRefused: number;
}

export function statusOf(raft: RaftState): CoreStatus {
  const peers: Record<NodeId, PeerStatus> = {};
  for (const [peer, progress] of raft.progress) {
    const { matchIndex, nextIndex, state, inFlight } = progress;
    const active = raft.nowMs - progress.lastContactMs < raft.options.electionTimeoutMs;
    peers[peer] = { matchIndex, nextIndex, state, inFlight, active };
  }

  return {
    self: raft.self,
    role: raft.role,
    term: raft.term,
    leader: raft.leader,
    votedFor: raft.votedFor,
    commitIndex: raft.commitIndex,
    appliedIndex: raft.appliedIndex,
    firstIndex: raft.log.baseIndex + 1,
    lastIndex: raft.log.lastIndex,
    durableIndex: raft.durableIndex,
    snapshotIndex: raft.log.baseIndex,
    members: raft.members,
    configuration: raft.configuration,
    configurationIndex: raft.configurationIndex,
    peers,
    pendingReads:
      raft.reads.waiting.length + raft.reads.rounds.length + raft.reads.confirmed.length,
    electionsStarted: raft.electionsStarted,
    slowDiskTransfers: raft.slowDiskTransfers,
    snapshotsInstalled: raft.snapshotsInstalled,
    messagesRefused: raft.messagesRefused,
  };
}
