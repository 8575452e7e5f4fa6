/**
 * The state of figure 2 and the bookkeeping around it: one plain record that the parts of the core
 * (election, replication, reads, snapshots) work on. Only those parts and core.ts touch it.
 */
import type { NodeId } from '@ds/transport';
import { RaftError } from '../errors.ts';
import type {
  DurableWatermark,
  HardState,
  LogBase,
  LogPosition,
  RecoveredLog,
} from '../log/raft-log.ts';
import {
  type Configuration,
  commonMessageBytes,
  initialConfiguration,
  isVoter,
  membersOf,
} from '../members/configuration.ts';
import {
  ConfigurationHistory,
  type IndexedConfiguration,
} from '../members/configuration-history.ts';
import type { Outgoing, Ready, SequencedWrite } from './events.ts';
import { Lease } from './lease.ts';
import { LogView } from './log-view.ts';
import { MESSAGE_OVERHEAD_BYTES, type RaftMessage } from './message.ts';
import type { Progress } from './progress.ts';
import { ReadQueue } from './read-queue.ts';
import type { Rules, WriteRecord } from './safety-rules.ts';

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export interface CoreOptions {
  readonly self: NodeId;
  /** With at least one configuration. */
  readonly recovered: RecoveredLog;
  /** What the machine had applied when it was opened. */
  readonly appliedIndex: number;
  readonly nowMs: number;
  /** A draw from [0, 1) for the first timeout. */
  readonly random: number;
  /**
   * Below 2^48, and far from those of this node's earlier lives: what this life asks is numbered
   * from here on, which tells old answers from new.
   */
  readonly incarnation: number;
  readonly electionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly electionPriority: number;
  readonly leaseReads: boolean;
  readonly maxClockDrift: number;
  readonly maxBatchBytes: number;
  readonly maxInFlightMessages: number;
  readonly maxInFlightBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxCacheBytes: number;
}

/** Shared empty list, so that a turn without effects allocates nothing. */
const NONE: readonly never[] = [];

/** What waits to be handed out by `ready`, which hands out this very object. */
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

/** What a member has answered to a candidate, and where its log ends. */
export interface Vote {
  readonly granted: boolean;
  readonly end: LogPosition;
}

export class RaftState {
  readonly options: CoreOptions;
  readonly rules: Rules;
  readonly self: NodeId;
  readonly log: LogView;
  readonly configurations: ConfigurationHistory;
  readonly reads: ReadQueue;
  readonly lease: Lease = new Lease();
  effects: Effects = new Effects();

  // Notes that events leave for the next `ready`; see `step` in core.ts.
  /** More may be on the disks of a majority: for `advanceCommit`. */
  commitMayAdvance = false;
  /** The leader is to hear how far this log matches: for `acknowledge`. */
  acknowledgementOwed = false;
  /** What is to be written: for `takeWrite`. Term or vote have changed. */
  hardStateDirty = false;
  /** `holdings` have changed. They go along with the next write: nothing waits for them. */
  watermarksDirty = false;
  /** The first entry that is not written yet. */
  unwrittenFrom: number;
  /** The log starts over after this position. */
  resetTo: LogBase | undefined;
  /** The log may forget everything up to here. */
  compactTo: LogBase | undefined;

  // Persistent (figure 2); the log is above.
  term: number;
  votedFor: NodeId | undefined;

  // The configuration in force, and what follows from it (membership.ts keeps them).
  configuration: Configuration = initialConfiguration([]);
  configurationIndex = -1;
  members: readonly NodeId[] = [];
  peers: readonly NodeId[] = [];
  isVoter = false;
  /** The room for entries, or for a piece of a snapshot, in a message that every member accepts. */
  maxPayloadBytes: number = Number.POSITIVE_INFINITY;

  // Volatile on all members.
  role: RaftRole = 'follower';
  leader: NodeId | undefined;
  commitIndex: number;
  appliedIndex: number;
  nowMs: number;
  /** The latest draw; timeouts are stretched by it. */
  random: number;
  electionDeadlineMs = 0;
  /** When a leader was last heard from; an election before a timeout has passed is refused. */
  leaderContactMs: number = Number.NEGATIVE_INFINITY;
  electionsStarted = 0;
  snapshotsInstalled = 0;
  messagesRefused = 0;
  /** The last committed entry known to be on each member's disk. */
  holdings: readonly DurableWatermark[];
  /** A leader that lacked what is committed here, or that led beside another one. */
  contradictedBy: NodeId | undefined;

  // Followers: what is known to match the leader of this term, and what it has been told.
  verifiedIndex = 0;
  acknowledgedIndex = 0;

  // Candidates.
  readonly votes: Map<NodeId, Vote> = new Map();
  transferElection = false;

  // Leaders.
  readonly progress: Map<NodeId, Progress> = new Map();
  heartbeatDueMs = 0;
  transfer: { readonly to: NodeId; readonly deadlineMs: number; sent: boolean } | undefined;
  /** An entry that is on the others' disks and not on this leader's, and since when, at least. */
  overtaken: { readonly index: number; readonly sinceMs: number } | undefined;
  /** Where the machine has stopped, and since when, at least. */
  stalled: { readonly index: number; readonly sinceMs: number } | undefined;
  /** Bytes of entries beyond `appliedIndex`. */
  unappliedBytes = 0;

  // What has been handed to stable storage, and what is known to be there.
  sequence = 0;
  persisted: WriteRecord;
  readonly pendingWrites: WriteRecord[] = [];
  /** The last write that carried a hard state. */
  hardStateSequence = 0;
  durableIndex: number;
  /** Leave once the hard state is on disk. */
  deferred: Outgoing[] = [];

  // Applying and restoring.
  /** What the machine is at work on: up to which entry, and how much of it was in memory. */
  applying: { readonly lastIndex: number; readonly bytes: number } | undefined;
  restoring: LogPosition | undefined;
  restoreAfterSequence = 0;

  constructor(options: CoreOptions, rules: Rules) {
    const { recovered, self } = options;
    this.options = options;
    this.rules = rules;
    this.self = self;
    this.log = new LogView(recovered);
    this.configurations = new ConfigurationHistory(recovered.configurations);
    this.reads = new ReadQueue(options.incarnation);
    this.term = recovered.hardState.term;
    this.votedFor = recovered.hardState.votedFor;
    this.holdings = recovered.hardState.holdings ?? [];
    this.nowMs = options.nowMs;
    this.random = options.random;
    if (rules.mayHavePromised(options.leaseReads, this.term)) this.leaderContactMs = this.nowMs;
    // What the machine holds was committed, whatever this node last knew of the commit index.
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

  /** The most entry bytes in one message, unless one entry alone is larger. */
  get maxBatchBytes(): number {
    return Math.min(this.options.maxBatchBytes, this.maxPayloadBytes);
  }

  /** Where this node's log ends. */
  get end(): LogPosition {
    return { index: this.log.lastIndex, term: this.log.lastTerm };
  }

  get hardState(): HardState {
    const { disk } = this.options.recovered.hardState;
    const { term, votedFor, holdings } = this;
    return { term, votedFor, ...(disk && { disk }), ...(holdings.length > 0 && { holdings }) };
  }

  /** Whether term and vote are on disk as they are now. */
  get hardStateSettled(): boolean {
    return !this.hardStateDirty && this.persisted.sequence >= this.hardStateSequence;
  }

  /** Whether a leader was heard from so recently that nobody may be elected instead of it. */
  get leaderIsAlive(): boolean {
    return (
      this.role === 'leader' || this.nowMs - this.leaderContactMs < this.options.electionTimeoutMs
    );
  }

  send(to: NodeId, message: RaftMessage): void {
    this.effects.messages.push({ to, message });
  }

  /**
   * Sends once term and vote are on disk; at once, when they are. A disk can be full for days: of
   * what is to be said to a member, the latest message of each kind waits.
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

  /** Counts a message that no correct member sends. */
  refuse(): void {
    this.messagesRefused += 1;
  }

  /** Refuses a leader that cannot be one, unless somebody has lost what it had acknowledged. */
  refuseLeader(leader: NodeId): void {
    this.contradictedBy = leader;
    this.refuse();
  }

  /**
   * Whether this node may seek election: a voter, or one that was until an entry that is not known
   * to be committed. Such a one may be the only one with that entry, and so the only one who can be
   * elected: the two of them would wait for each other for ever (thesis 4.2.2).
   */
  get mayCampaign(): boolean {
    if (this.isVoter) return true;
    const settled = this.configurations.at(this.commitIndex).index;
    return this.configurations.all.some(
      ({ index, configuration }) => index >= settled && isVoter(configuration, this.self),
    );
  }

  /**
   * A node that may not stand never times out. Those of low priority wait longer: others go first.
   */
  resetElectionTimer(): void {
    const { electionTimeoutMs, electionPriority } = this.options;
    const timeouts = 1 + this.random + 2 * (1 - electionPriority);
    this.electionDeadlineMs = this.mayCampaign
      ? this.nowMs + electionTimeoutMs * timeouts
      : Number.POSITIVE_INFINITY;
  }

  /** Finds the configuration that counts now. Returns whether it has changed. */
  updateConfiguration(): boolean {
    const { index, configuration } = this.#activeConfiguration();
    if (index === this.configurationIndex && configuration === this.configuration) return false;
    this.configuration = configuration;
    this.configurationIndex = index;
    this.members = membersOf(configuration);
    this.peers = this.members.filter((member) => member !== this.self);
    this.isVoter = isVoter(configuration, this.self);
    this.maxPayloadBytes = commonMessageBytes(configuration) - MESSAGE_OVERHEAD_BYTES;
    return true;
  }

  #activeConfiguration(): IndexedConfiguration {
    return this.rules.configurationInForce(this.configurations.all, this.commitIndex);
  }

  /** Drops the entries after `index` for a leader whose log differs. */
  truncateAfter(index: number): void {
    invariant(this.role !== 'leader', 2, 'a leader drops entries of its own log');
    invariant(index >= this.commitIndex, 5, 'a committed entry is dropped');
    this.log.truncateAfter(index);
    this.configurations.truncateAfter(index);
    this.unwrittenFrom = Math.min(this.unwrittenFrom, index + 1);
    this.durableIndex = Math.min(this.durableIndex, index);
  }
}

/** The rules at the head of core.ts, where they are cheap to check: a node that breaks one stops. */
export function invariant(holds: boolean, number: number, what: string): asserts holds {
  if (!holds) throw new RaftError('RAFT_FAILED', `invariant ${number} is broken: ${what}`);
}
