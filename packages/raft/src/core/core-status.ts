/** The core's part of `status()`. The driver adds the remaining fields. */
import type { NodeId } from '@ds/transport';
import type { Configuration } from '../members/configuration.ts';
import type { ProgressState } from './progress.ts';
import type { RaftRole, RaftState } from './raft-state.ts';

/** The leader's replication progress for one follower. */
export interface PeerStatus {
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly state: ProgressState;
  /** Unacknowledged append messages. */
  readonly inFlight: number;
  /** Whether the follower responded within the last election timeout. */
  readonly active: boolean;
}

export interface CoreStatus {
  readonly self: NodeId;
  readonly role: RaftRole;
  readonly term: number;
  readonly leader?: NodeId | undefined;
  readonly votedFor?: NodeId | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly firstIndex: number;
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
  readonly pendingReads: number;
  /** Elections that this node has started since it was opened, excluding pre-votes. */
  readonly electionsStarted: number;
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
    snapshotsInstalled: raft.snapshotsInstalled,
    messagesRefused: raft.messagesRefused,
  };
}
