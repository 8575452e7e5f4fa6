/** What a core says of itself. The driver adds what it alone knows. */
import type { NodeId } from '@ds/transport';
import type { Configuration } from '../members/configuration.ts';
import type { ProgressState } from './progress.ts';
import type { RaftRole, RaftState } from './raft-state.ts';

/** What a leader knows of a follower. */
export interface PeerStatus {
  readonly matchIndex: number;
  readonly nextIndex: number;
  readonly state: ProgressState;
  /** Append messages sent and not yet answered. */
  readonly inFlight: number;
  /** Whether it answered within the last election timeout. */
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
  /** Entries up to here are on this node's disk. */
  readonly durableIndex: number;
  /** Entries up to here live on in the state machine alone. */
  readonly snapshotIndex: number;
  /** Everybody who receives the log. */
  readonly members: readonly NodeId[];
  /** Who takes part, and as what, by this node's log. */
  readonly configuration: Configuration;
  /** The entry that made it so; committed or not, as `commitIndex` tells. */
  readonly configurationIndex: number;
  /** The followers, while this node leads. */
  readonly peers: Readonly<Record<NodeId, PeerStatus>>;
  readonly pendingReads: number;
  /** Candidacies of this node since it was opened; pre-votes do not count. */
  readonly electionsStarted: number;
  readonly snapshotsInstalled: number;
  /** Messages dropped because no correct member sends them. */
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
