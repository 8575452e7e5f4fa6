/**
 * The state of the paper's figure 2 and related bookkeeping, as one mutable record. Only the
 * modules in core/ access it.
 */
import type { NodeId } from '@ds/transport';
import {
  type Configuration,
  commonMessageBytes,
  initialConfiguration,
  isVoter,
  membersOf,
} from '../configuration/configuration.ts';
import { ConfigurationHistory } from '../configuration/configuration-history.ts';
import { RaftError } from '../errors.ts';
import type {
  DurableWatermark,
  HardState,
  LogBase,
  LogPosition,
  RecoveredLog,
} from '../log/raft-log.ts';
import type { Outgoing, Ready, SequencedWrite } from './events.ts';
import { Lease } from './leader-lease.ts';
import { LogView } from './log-view.ts';
import { MESSAGE_OVERHEAD_BYTES, type RaftMessage } from './message.ts';
import type { Progress } from './progress.ts';
import { ReadQueue } from './read-queue.ts';
import { mayHavePromised, type WriteRecord } from './safety-rules.ts';
import { isTermHistory, type TermHistory } from './term-history.ts';

/** A member's role. A pre-candidate is asking whether it could win, without raising its term. */
export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export interface CoreOptions {
  readonly self: NodeId;
  /** Must contain at least one configuration. */
  readonly recovered: RecoveredLog;
  /** The state machine's applied index at startup. */
  readonly appliedIndex: number;
  readonly nowMs: number;
  /** A sample from [0, 1) for the first election timeout. */
  readonly random: number;
  /**
   * A random number below 2^48. Read requests are numbered from it, so that responses addressed to
   * an earlier incarnation of this node match nothing.
   */
  readonly incarnation: number;
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** Heartbeat interval for followers that have committed the whole log; 0 or absent for none. */
  readonly idleHeartbeatIntervalMs?: number | undefined;
  /** The least time between appends to a voter that no quorum needs; 0 or absent for none. */
  readonly deferredAppendIntervalMs?: number | undefined;
  /** How often the quorum of deferred-appends.ts is chosen afresh; absent for never. */
  readonly quorumChoiceIntervalMs?: number | undefined;
  /** An empty follower gets a snapshot in place of a longer log, even if that is complete. */
  readonly maxReplayEntries?: number | undefined;
  /** The random part of a follower's wait for its leader, in election timeouts. @default 1 */
  readonly electionJitter?: number | undefined;
  readonly electionPriority: number;
  /** Whether a candidate never skips terms; see `skippedTerms` in election.ts. */
  readonly consecutiveTerms?: boolean | undefined;
  readonly leaseReads: boolean;
  readonly maxClockDrift: number;
  readonly maxBatchBytes: number;
  readonly maxInFlightMessages: number;
  readonly maxInFlightBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxCacheBytes: number;
}

/** Shared empty list, so that a step without effects allocates nothing. */
const NONE: readonly never[] = [];

/** Accumulates effects. `ready` returns this object itself, without copying. */
export class Effects implements Ready {
  write: SequencedWrite | undefined;
  apply: Ready['apply'];
  messages: Outgoing[] = [];
  proposed: Ready['proposed'] = NONE;
  loads: Ready['loads'] = NONE;
  reads: Ready['reads'] = NONE;
  snapshotsWanted: Ready['snapshotsWanted'] = NONE;
  snapshotReplies: Ready['snapshotReplies'] = NONE;
  snapshotChunks: Ready['snapshotChunks'] = NONE;
  restore: LogPosition | undefined;
  discardStaged = false;
}

/** A voter's response and the end of its log. */
export interface Vote {
  readonly granted: boolean;
  readonly end: LogPosition;
}

export class RaftState {
  readonly options: CoreOptions;
  readonly self: NodeId;
  readonly log: LogView;
  readonly configurations: ConfigurationHistory;
  readonly reads: ReadQueue;
  readonly lease: Lease = new Lease();
  effects: Effects = new Effects();

  // Deferred work that events leave for the next `ready`; see `step` in core.ts.
  /** A match index or the durable index has changed: run `advanceCommit`. */
  commitMayAdvance = false;
  /** The leader is owed an append response: run `acknowledge`. */
  acknowledgementOwed = false;
  /** Term or vote changed. This and the next four fields are consumed by `takeWrite`. */
  hardStateDirty = false;
  /** The watermarks changed. They join the next write but do not trigger one. */
  watermarksDirty = false;
  /** Whether the watermarks need a write of their own, because the log is idle. */
  watermarksDue = false;
  /** First entry not yet handed to storage. */
  unwrittenFrom: number;
  /** Pending reset: the log restarts after this position. */
  resetTo: LogBase | undefined;
  /** Pending compaction up to this position. */
  compactTo: LogBase | undefined;

  // Persistent (figure 2); the log is above.
  term: number;
  votedFor: NodeId | undefined;

  // The active configuration and values derived from it; see `updateConfiguration`.
  configuration: Configuration = initialConfiguration([]);
  configurationIndex = -1;
  members: readonly NodeId[] = [];
  peers: readonly NodeId[] = [];
  isVoter = false;
  /** Maximum bytes of entries or snapshot data in a message that every member accepts. */
  maxPayloadBytes: number = Number.POSITIVE_INFINITY;

  // Volatile on all members.
  role: RaftRole = 'follower';
  leader: NodeId | undefined;
  commitIndex: number;
  appliedIndex: number;
  nowMs: number;
  /** The latest random sample, used to randomize the election timeout. */
  random: number;
  electionDeadlineMs = 0;
  /** Time of the last leader message. Votes are withheld for one election timeout after it. */
  leaderContactMs: number = Number.NEGATIVE_INFINITY;
  electionsStarted = 0;
  snapshotsInstalled = 0;
  messagesRefused = 0;
  /** Durable watermarks: the last committed entry known to be on each member's disk. */
  watermarks: readonly DurableWatermark[];
  /** The terms of compacted entries; see term-history.ts. */
  termHistory: TermHistory;
  /** The current leader's history. `undefined` until its first heartbeat. */
  leaderHistory: TermHistory | undefined;
  /** The leader that `leaderHistory` belongs to. Unlike `leader`, it outlasts a pre-vote. */
  followed: { readonly leader: NodeId; readonly term: number } | undefined;
  /** A leader that lacked entries committed here, or was a second leader in one term. */
  contradictedBy: NodeId | undefined;

  // Followers: the last index known to match this term's leader, and the last acknowledged.
  verifiedIndex = 0;
  acknowledgedIndex = 0;

  // Candidates.
  readonly votes: Map<NodeId, Vote> = new Map();
  transferElection = false;

  // Leaders.
  readonly progress: Map<NodeId, Progress> = new Map();
  heartbeatDueMs = 0;
  /** Consecutive commits without the chosen quorum (deferred-appends.ts), once there is one. */
  missedCommits: number | undefined;
  /** The number of the interval in which that quorum was chosen. */
  quorumChoiceInterval = 0;
  transfer: { readonly to: NodeId; readonly deadlineMs: number; sent: boolean } | undefined;
  /** Slow-disk detection: a committed entry not yet durable here, and when that was first seen. */
  overtaken: { readonly index: number; readonly sinceMs: number } | undefined;
  slowDiskTransfers = 0;
  /** Stall detection: the applied index, and since when it has not advanced. */
  stalled: { readonly index: number; readonly sinceMs: number } | undefined;
  /** Bytes of entries beyond `appliedIndex`. */
  unappliedBytes = 0;
  /** Total size of the entries that this node has appended as a leader. */
  appendedBytes = 0;

  // Writes issued to stable storage, and those known to be durable.
  sequence = 0;
  persisted: WriteRecord;
  readonly pendingWrites: WriteRecord[] = [];
  /** The last write that carried a hard state. */
  hardStateSequence = 0;
  durableIndex: number;
  /** Messages held back until the hard state is durable. */
  deferred: Outgoing[] = [];

  // Applying and restoring.
  /** The apply in progress: its last index, and the bytes of its entries that were cached. */
  applying: { readonly lastIndex: number; readonly bytes: number } | undefined;
  restoring: LogPosition | undefined;
  restoreAfterSequence = 0;

  constructor(options: CoreOptions) {
    const { recovered, self } = options;
    this.options = options;
    this.self = self;
    this.log = new LogView(recovered);
    this.configurations = new ConfigurationHistory(recovered.configurations);
    this.reads = new ReadQueue(options.incarnation);
    this.term = recovered.hardState.term;
    this.votedFor = recovered.hardState.votedFor;
    const { holdings = [] } = recovered.hardState;
    this.watermarks = holdings.filter((each) => !isTermHistory(each));
    this.termHistory = holdings.filter(isTermHistory);
    this.nowMs = options.nowMs;
    this.random = options.random;
    if (mayHavePromised(options.leaseReads, this.term)) this.leaderContactMs = this.nowMs;
    // Applied entries are committed, so the commit index starts at the applied index.
    this.appliedIndex = Math.max(options.appliedIndex, recovered.base.index);
    this.commitIndex = this.appliedIndex;
    this.updateConfiguration();
    this.unwrittenFrom = recovered.lastIndex + 1;
    this.durableIndex = recovered.lastIndex;
    this.persisted = {
      sequence: 0,
      firstIndex: recovered.lastIndex + 1,
      lastIndex: recovered.lastIndex,
      lastTerm: this.log.lastTerm,
    };
  }

  /** Maximum entry bytes per message. A single larger entry is sent alone. */
  get maxBatchBytes(): number {
    return Math.min(this.options.maxBatchBytes, this.maxPayloadBytes);
  }

  /** Index and term of the last log entry. */
  get end(): LogPosition {
    return { index: this.log.lastIndex, term: this.log.lastTerm };
  }

  get hardState(): HardState {
    const { disk } = this.options.recovered.hardState;
    const { term, votedFor } = this;
    const holdings = [...this.watermarks, ...this.termHistory];
    return { term, votedFor, ...(disk && { disk }), ...(holdings.length > 0 && { holdings }) };
  }

  /** Whether the current term and vote are durable. */
  get hardStateSettled(): boolean {
    return !this.hardStateDirty && this.persisted.sequence >= this.hardStateSequence;
  }

  /** Whether this node leads, or heard from a leader within the last election timeout. */
  get leaderIsAlive(): boolean {
    return (
      this.role === 'leader' || this.nowMs - this.leaderContactMs < this.options.electionTimeoutMs
    );
  }

  send(to: NodeId, message: RaftMessage): void {
    this.effects.messages.push({ to, message });
  }

  /**
   * Sends a message once term and vote are durable. Only the latest deferred message per peer and
   * kind is kept, because a disk can stay full for days.
   */
  sendWhenSettled(to: NodeId, message: RaftMessage): void {
    if (this.hardStateSettled) {
      this.send(to, message);
      return;
    }
    this.deferred = this.deferred.filter(
      (earlier) => earlier.to !== to || earlier.message.kind !== message.kind,
    );
    this.deferred.push({ to, message });
  }

  /** Counts a message that violates the protocol. */
  refuse(): void {
    this.messagesRefused += 1;
  }

  /** A follower that lacks this entry gets a snapshot. */
  get replayBaseIndex(): number {
    const { maxReplayEntries = Number.POSITIVE_INFINITY } = this.options;
    return Math.max(this.log.baseIndex, this.appliedIndex > maxReplayEntries ? 1 : 0);
  }

  /** Rejects a leader that could only have been elected if a member lost acknowledged data. */
  refuseLeader(leader: NodeId): void {
    this.contradictedBy = leader;
    this.refuse();
  }

  /**
   * Whether this node may campaign: it is a voter, or was one until a configuration entry that is
   * not known to be committed. It may then be the only node with that entry and the only electable
   * one, so excluding it could deadlock the cluster (thesis 4.2.2).
   */
  get mayCampaign(): boolean {
    if (this.isVoter) return true;
    const settled = this.configurations.at(this.commitIndex).index;
    return this.configurations.all.some(
      ({ index, configuration }) => index >= settled && isVoter(configuration, this.self),
    );
  }

  /** A node that may not campaign never times out. A lower priority lengthens the timeout. */
  resetElectionTimer(): void {
    const { electionTimeoutMs, electionPriority, electionJitter = 1 } = this.options;
    // An election that is repeated needs the whole range, or slow disks would split its votes again.
    const jitter = this.leader === undefined ? 1 : electionJitter;
    const timeouts = 1 + this.random * jitter + 2 * (1 - electionPriority);
    this.electionDeadlineMs = this.mayCampaign
      ? this.nowMs + electionTimeoutMs * timeouts
      : Number.POSITIVE_INFINITY;
  }

  /** Recomputes the active configuration. Returns whether it changed. */
  updateConfiguration(): boolean {
    // Paper section 6: the latest in the log, committed or not. A member that waited for the commit
    // would use the old quorum while others use the new one.
    const { index, configuration } = this.configurations.latest;
    if (index === this.configurationIndex && configuration === this.configuration) return false;
    this.configuration = configuration;
    this.configurationIndex = index;
    this.members = membersOf(configuration);
    this.peers = this.members.filter((member) => member !== this.self);
    this.isVoter = isVoter(configuration, this.self);
    this.maxPayloadBytes = commonMessageBytes(configuration) - MESSAGE_OVERHEAD_BYTES;
    return true;
  }

  /** Drops the entries after `index`, which conflict with the leader's log. */
  truncateAfter(index: number): void {
    invariant(this.role !== 'leader', 2, 'a leader truncated its own log');
    invariant(index >= this.commitIndex, 5, 'a committed entry was truncated');
    this.log.truncateAfter(index);
    this.configurations.truncateAfter(index);
    this.unwrittenFrom = Math.min(this.unwrittenFrom, index + 1);
    this.durableIndex = Math.min(this.durableIndex, index);
  }
}

/** Asserts one of the numbered invariants listed in core.ts. A violation stops the node. */
export function invariant(holds: boolean, number: number, what: string): asserts holds {
  if (!holds) throw new RaftError('RAFT_FAILED', `invariant ${number} violated: ${what}`);
}
