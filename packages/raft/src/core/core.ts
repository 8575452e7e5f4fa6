/**
 * The Raft protocol as a deterministic function of events, with no timers, promises, clock,
 * randomness or I/O.
 *
 * Invariants (figure 3 of the extended paper, and three rules for asynchronous log writes):
 *
 *  1. Election safety: at most one leader per term.
 *  2. Leader append-only: a leader never overwrites or deletes entries in its log.
 *  3. Log matching: logs that agree on an entry's index and term agree on all earlier entries.
 *  4. Leader completeness: a committed entry is in the log of every later leader.
 *  5. State machine safety: no two members apply different entries at one index, and a committed
 *     entry is never dropped.
 *  6. A vote, or any response that depends on the term, is sent only after term and vote are
 *     durable.
 *  7. Followers and the leader acknowledge only the prefix of the current log that would survive a
 *     crash. `durableIndex` never exceeds the index that the completed writes prove.
 *  8. A node applies only entries that are durable on its own disk.
 *
 * The cheap ones are asserted at run time, and a violation stops the node. The simulations check
 * all of them from outside.
 *
 * Cost: O(members) per step, O(entries) per append, at most O(log terms) per term lookup.
 * Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (extended
 * version)", 2014; Ongaro's dissertation for pre-vote, leadership transfer, reads and sessions.
 */
import type { NodeId } from '@ds/transport';
import type { Configuration } from '../configuration/configuration.ts';
import type { LogPosition } from '../log/raft-log.ts';
import { receiveApplied, takeApply } from './apply.ts';
import { type CoreStatus, statusOf } from './core-status.ts';
import { deferredDeadline } from './deferred-appends.ts';
import { missingCommittedEntry } from './durable-watermarks.ts';
import {
  campaign,
  checkQuorum,
  isDisruptive,
  receivePreVote,
  receivePreVoteResponse,
  receiveVote,
  receiveVoteResponse,
} from './election.ts';
import type { RaftEvent, Ready } from './events.ts';
import { acknowledge, receiveAppend, receiveHeartbeat } from './follower.ts';
import { periodicHeartbeat } from './heartbeat.ts';
import { detectSlowDisk, transfer } from './leadership-transfer.ts';
import { bootstrap, settleConfiguration } from './membership.ts';
import type { RaftMessage } from './message.ts';
import { receivePersisted, takeWrite } from './persistence.ts';
import {
  agreesWith,
  idleFollowers,
  quiescentUntil,
  receiveAgreement,
  receiveClaim,
} from './quiescence.ts';
import { type CoreOptions, Effects, invariant, type RaftRole, RaftState } from './raft-state.ts';
import {
  advanceReads,
  readDeadline,
  receiveRead,
  receiveReadRequest,
  receiveReadResponse,
  retryReads,
} from './read-index.ts';
import {
  advanceCommit,
  propose,
  receiveAppendRejected,
  receiveAppendResponse,
  receiveHeartbeatResponse,
  receiveLoaded,
  receiveUndelivered,
  replicate,
} from './replication.ts';
import { enterTerm } from './role.ts';
import {
  compact,
  receiveRestored,
  receiveSnapshotChunk,
  receiveSnapshotEnded,
  receiveSnapshotResponse,
  receiveSnapshotSending,
  receiveStaged,
} from './snapshot.ts';

export type { CoreStatus } from './core-status.ts';
export type { CoreOptions } from './raft-state.ts';

/** Messages further ahead than this are dropped, so that a bad peer cannot exhaust the terms. */
const MAX_TERM_JUMP = 2 ** 32;

export class RaftCore {
  readonly #raft: RaftState;

  constructor(options: CoreOptions) {
    const raft = new RaftState(options);
    this.#raft = raft;
    raft.resetElectionTimer();
    // A single-node cluster campaigns immediately.
    if (raft.isVoter && raft.peers.length === 0) raft.electionDeadlineMs = raft.nowMs;
  }

  get role(): RaftRole {
    return this.#raft.role;
  }

  get term(): number {
    return this.#raft.term;
  }

  get leader(): NodeId | undefined {
    return this.#raft.leader;
  }

  /** A leader whose log conflicts with entries committed here: the members have diverged. */
  get contradictedBy(): NodeId | undefined {
    return this.#raft.contradictedBy;
  }

  /** Index and term of the last log entry. */
  get end(): LogPosition {
    return this.#raft.end;
  }

  get commitIndex(): number {
    return this.#raft.commitIndex;
  }

  get appliedIndex(): number {
    return this.#raft.appliedIndex;
  }

  /** Last compacted entry. */
  get baseIndex(): number {
    return this.#raft.log.baseIndex;
  }

  /** Whether the state machine is being restored from a snapshot. */
  get restoring(): boolean {
    return this.#raft.restoring !== undefined;
  }

  /** Target of the leadership transfer in progress. */
  get transferringTo(): NodeId | undefined {
    return this.#raft.transfer?.to;
  }

  /** When this member will campaign, unless it leads or may not campaign. */
  get electionDeadlineMs(): number | undefined {
    const { role, electionDeadlineMs } = this.#raft;
    const isRunning = role !== 'leader' && Number.isFinite(electionDeadlineMs);
    return isRunning ? electionDeadlineMs : undefined;
  }

  /** When the next time event is due, on the clock that the events carry. */
  get deadline(): number {
    const raft = this.#raft;
    if (raft.role !== 'leader') return Math.min(raft.electionDeadlineMs, readDeadline(raft));
    return Math.min(Math.max(raft.heartbeatDueMs, quiescentUntil(raft)), deferredDeadline(raft));
  }

  /** Maximum bytes of entries or snapshot data in a message that every member accepts. */
  get maxPayloadBytes(): number {
    return this.#raft.maxPayloadBytes;
  }

  /** The latest configuration in this node's log. */
  get configuration(): Configuration {
    return this.#raft.configuration;
  }

  /** The index of the entry that holds this configuration. */
  get configurationIndex(): number {
    return this.#raft.configurationIndex;
  }

  /** The configuration active at `index`, which must not precede the log's base. */
  configurationAt(index: number): Configuration {
    return this.#raft.configurations.at(index).configuration;
  }

  /** An entry that is known to be committed but is missing from this log. */
  get missing(): LogPosition | undefined {
    return missingCommittedEntry(this.#raft, this.#raft.end);
  }

  /** A follower's match index, while this node leads. */
  matchIndex(peer: NodeId): number | undefined {
    return this.#raft.progress.get(peer)?.matchIndex;
  }

  /** The term of the entry at `index`, if the log holds it. */
  termAt(index: number): number | undefined {
    return this.#raft.log.term(index);
  }

  /** Whether `peer` needs entries that have been compacted. */
  needsSnapshot(peer: NodeId): boolean {
    return this.#raft.progress.get(peer)?.state === 'snapshot';
  }

  /** The followers to which another heartbeat would tell nothing new. */
  idleFollowers(): NodeId[] {
    return idleFollowers(this.#raft);
  }

  /** Whether this member follows `leader`, and has committed its log up to `end`. */
  agreesWith(leader: NodeId, end: LogPosition): boolean {
    return agreesWith(this.#raft, leader, end);
  }

  /** Whether this member leads, and its latest entries are not committed yet. */
  get isReplicating(): boolean {
    const { role, commitIndex, log } = this.#raft;
    return role === 'leader' && commitIndex < log.lastIndex;
  }

  /** Whether a snapshot at this position is ahead of the commit index and can be installed now. */
  isWanted({ index }: LogPosition): boolean {
    return index > this.commitIndex && !this.restoring;
  }

  /**
   * Processes one event. Never throws on input from a peer.
   *
   * An event updates the state and sets flags for deferred work (see raft-state.ts). `ready` does
   * that work once for all events since its last call, so events that arrive together share one
   * commit, one message per follower and one log write.
   */
  step(event: RaftEvent): void {
    const raft = this.#raft;
    switch (event.kind) {
      case 'message':
        raft.nowMs = Math.max(raft.nowMs, event.nowMs);
        this.#receive(event.from, event.message);
        return;
      case 'propose':
        raft.nowMs = Math.max(raft.nowMs, event.nowMs ?? raft.nowMs);
        propose(raft, event.proposals);
        return;
      case 'persisted':
        receivePersisted(raft, event.sequence, event.term, event.index);
        return;
      case 'applied':
        receiveApplied(raft, event.index);
        return;
      case 'read':
        raft.nowMs = Math.max(raft.nowMs, event.nowMs);
        receiveRead(raft, event.id);
        return;
      case 'claim':
        raft.nowMs = Math.max(raft.nowMs, event.nowMs);
        receiveClaim(raft, event.from, event.end);
        return;
      case 'agreement':
        raft.nowMs = Math.max(raft.nowMs, event.nowMs);
        receiveAgreement(raft, event.peer, event.term, event.untilMs);
        return;
      case 'bootstrap':
        bootstrap(raft, event.configuration);
        return;
      case 'resumed':
        raft.lease.suspend();
        return;
      case 'save-watermarks':
        raft.watermarksDue = raft.watermarksDirty && raft.members.length > 1;
        return;
      case 'time':
        this.#tick(event.nowMs, event.random);
        return;

      // Outcomes of sending entries to a follower.
      case 'loaded':
        receiveLoaded(raft, event.peer, event.entries);
        return;
      case 'undelivered':
        receiveUndelivered(raft, event.peer);
        return;
      case 'reachable': {
        const progress = raft.progress.get(event.peer);
        if (progress !== undefined) progress.probeSent = false;
        return;
      }

      // Snapshots and compaction.
      case 'snapshot-sending':
        receiveSnapshotSending(raft, event.peer, event.index);
        return;
      case 'snapshot-ended':
        receiveSnapshotEnded(raft, event.peer);
        return;
      case 'staged':
        receiveStaged(raft, event.base);
        return;
      case 'restored':
        receiveRestored(raft, event.position);
        return;
      case 'compact':
        compact(raft, event.index, event.tailEntries);
        return;

      case 'transfer':
        transfer(raft, event.to);
        return;
    }
  }

  /**
   * Returns the pending effects, each exactly once, or `undefined` if there are none.
   * @param mayApply false to keep committed entries for a later call
   */
  ready(mayApply = true): Ready | undefined {
    const raft = this.#raft;
    if (raft.role === 'leader') {
      if (raft.commitMayAdvance) advanceCommit(raft);
      settleConfiguration(raft);
      replicate(raft);
    } else if (raft.acknowledgementOwed) acknowledge(raft);
    if (raft.reads.waiting.length + raft.reads.rounds.length + raft.reads.confirmed.length > 0) {
      advanceReads(raft);
    }

    invariant(
      raft.commitIndex <= raft.log.lastIndex,
      3,
      'the commit index is beyond the end of the log',
    );

    const write = takeWrite(raft);
    const apply = mayApply ? takeApply(raft) : undefined;
    const effects = raft.effects;
    if (write === undefined && apply === undefined && isEmpty(effects)) return undefined;
    raft.effects = new Effects();
    effects.write = write;
    effects.apply = apply;
    return effects;
  }

  status(): CoreStatus {
    return statusOf(this.#raft);
  }

  #tick(nowMs: number, random: number): void {
    const raft = this.#raft;
    raft.nowMs = Math.max(raft.nowMs, nowMs);
    raft.random = random;
    if (raft.role === 'leader') {
      checkQuorum(raft);
      if (raft.role !== 'leader') return;
      if (raft.transfer !== undefined && raft.nowMs >= raft.transfer.deadlineMs) {
        raft.transfer = undefined;
      }
      detectSlowDisk(raft);
      if (raft.nowMs >= raft.heartbeatDueMs) periodicHeartbeat(raft);
      return;
    }

    retryReads(raft);
    if (raft.nowMs >= raft.electionDeadlineMs) campaign(raft, false);
  }

  #receive(from: NodeId, message: RaftMessage): void {
    const raft = this.#raft;
    if (message.term > raft.term + MAX_TERM_JUMP) {
      raft.refuse();
      return;
    }
    if (!raft.peers.includes(from) && !mayBeUnknown(message, raft.term)) return;
    if (message.kind === 'vote' && isDisruptive(raft, message)) return;

    if (message.term > raft.term) {
      // A pre-vote request or grant carries a prospective term, which must not be adopted.
      const isPreVote =
        message.kind === 'pre-vote' || (message.kind === 'pre-vote-response' && message.granted);
      if (!isPreVote) enterTerm(raft, message.term);
    }

    // These are handled whatever their term: a stale candidate must learn the current one.
    switch (message.kind) {
      case 'pre-vote':
        receivePreVote(raft, from, message);
        return;
      case 'pre-vote-response':
        receivePreVoteResponse(raft, from, message);
        return;
      case 'vote':
        receiveVote(raft, from, message);
        return;
    }

    if (message.term < raft.term) {
      this.#receiveOld(from, message);
      return;
    }
    this.#receiveCurrent(from, message);
  }

  /**
   * Handles a message of an older term: a stale leader gets the current term, others are ignored.
   */
  #receiveOld(from: NodeId, message: RaftMessage): void {
    const isFromLeader =
      message.kind === 'append' || message.kind === 'heartbeat' || message.kind === 'snapshot';
    if (!isFromLeader) return;
    const { term } = this.#raft;
    this.#raft.sendWhenSettled(from, {
      kind: 'append-rejected',
      term,
      rejectedIndex: 0,
      hintIndex: 0,
      hintTerm: 0,
    });
  }

  #receiveCurrent(from: NodeId, message: RaftMessage): void {
    const raft = this.#raft;
    switch (message.kind) {
      case 'append':
        receiveAppend(raft, from, message);
        return;
      case 'heartbeat':
        receiveHeartbeat(raft, from, message);
        return;
      case 'vote-response':
        receiveVoteResponse(raft, from, message);
        return;
      case 'read':
        receiveReadRequest(raft, from, message);
        return;
      case 'read-response':
        receiveReadResponse(raft, from, message);
        return;
      case 'timeout-now':
        if (raft.leader === from && raft.role === 'follower') campaign(raft, true);
        return;
      case 'snapshot':
        receiveSnapshotChunk(raft, from, message);
        return;
      case 'snapshot-response':
        receiveSnapshotResponse(raft, from, message);
        return;
    }

    // The others are responses to a leader, which alone tracks progress.
    const progress = raft.progress.get(from);
    if (progress === undefined) return;
    switch (message.kind) {
      case 'append-response':
        receiveAppendResponse(raft, progress, message);
        return;
      case 'append-rejected':
        receiveAppendRejected(raft, progress, message);
        return;
      case 'heartbeat-response':
        receiveHeartbeatResponse(raft, progress, message);
        return;
    }
  }
}

/**
 * Whether to accept this message from a node outside the local configuration, which may be behind.
 * Accepts leaders, candidates, and read requests up to the current term. Anything else is stale.
 */
function mayBeUnknown({ kind, term }: RaftMessage, ownTerm: number): boolean {
  switch (kind) {
    case 'append':
    case 'heartbeat':
    case 'snapshot':
    case 'timeout-now':
    case 'pre-vote':
    case 'vote':
      return true;
    case 'read':
      return term <= ownTerm;
    default:
      return false;
  }
}

function isEmpty(effects: Effects): boolean {
  return (
    effects.messages.length === 0 &&
    effects.proposed.length === 0 &&
    effects.reads.length === 0 &&
    effects.loads.length === 0 &&
    effects.snapshotsWanted.length === 0 &&
    effects.snapshotReplies.length === 0 &&
    effects.snapshotChunks.length === 0 &&
    effects.restore === undefined &&
    !effects.discardStaged
  );
}
