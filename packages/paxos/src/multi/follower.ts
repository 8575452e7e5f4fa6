/**
 * The acceptor and learner of Multi-Paxos. Every member runs them, also the leader, which sends
 * its messages to itself as to the others.
 *
 * Invariants: a promise or vote is durable before it is sent, and only chosen values are applied.
 */
import type { NodeId } from '@ds/transport';
import type { Member } from '../member/member.ts';
import type { Ballot } from '../synod.ts';
import type { CatchUp } from './catch-up.ts';
import type { Log } from './log.ts';
import {
  type Accept,
  type Commit,
  type Message,
  type Prepare,
  transitTimeouts,
} from './messages.ts';

export class Follower {
  readonly #member: Member<Message>;
  readonly #log: Log;
  readonly #catchUp: CatchUp;
  /** The latest proposal, if it has to wait until this member has caught up. */
  #deferred: readonly [from: NodeId, accept: Accept] | undefined;

  constructor(member: Member<Message>, log: Log, catchUp: CatchUp) {
    this.#member = member;
    this.#log = log;
    this.#catchUp = catchUp;
  }

  /** Phase 1b. A stale member promises only to itself, which records its recovery's ballot. */
  onPrepare(from: NodeId, { ballot }: Prepare): void {
    const [member, log] = [this.#member, this.#log];
    if (!member.identity.isVoter() && from !== member.self) return;
    if (!log.acceptor.prepare(ballot)) {
      this.#reject(from);
      return;
    }
    log.savePromise();
    const { vote } = log.acceptor;
    const bytes = vote?.value.length ?? 0;
    if (transitTimeouts(bytes) > 0) member.send(from, { type: 'transfer', ballot, bytes });
    member.replyDurably(from, { type: 'promise', ballot, slot: log.appliedSlot, vote }, true);
  }

  /** Phase 2b. */
  onAccept(from: NodeId, accept: Accept): void {
    const [member, log] = [this.#member, this.#log];
    const { ballot, slot, value, useReserve } = accept;
    if (member.disk.isBacklogged || (member.disk.space.isFull && !useReserve)) return;
    this.learn(from, ballot, slot - 1);
    if (!member.identity.isVoter()) return;
    if (slot > log.appliedSlot + 1) {
      this.#deferred = [from, accept];
    } else if (slot === log.appliedSlot + 1 && log.acceptor.accept(ballot, value)) {
      log.saveVote();
      member.replyDurably(from, { type: 'accepted', ballot, slot }, useReserve);
    } else {
      this.#reject(from);
    }
  }

  onCommit(from: NodeId, { ballot, slot, digest, round }: Commit): void {
    const [member, log] = [this.#member, this.#log];
    this.learn(from, ballot, slot);
    // Only possible if restored disks have outvoted this one before anyone noticed them.
    if (slot === log.appliedSlot && digest !== log.digest) member.identity.setStanding('diverged');
    if (round === 0 || !member.identity.isVoter()) return;
    const isCurrent = ballot >= log.acceptor.promised;
    if (isCurrent) member.send(from, { type: 'confirmed', ballot, round });
    // Reject a leader whose ballot is outdated, or that lacks slots which this member has applied,
    // so that it runs phase 1 again. If this commit was merely delayed, the leader ignores the
    // rejection.
    if (!isCurrent || slot < log.appliedSlot) this.#reject(from);
  }

  onCaughtUp(): void {
    const deferred = this.#deferred;
    if (deferred === undefined || deferred[1].slot > this.#log.appliedSlot + 1) return;
    this.#deferred = undefined;
    this.onAccept(...deferred);
  }

  /**
   * Handles the news from the leader of `ballot` that all slots up to `slot` are chosen. A leader
   * moves past a slot only when its own proposal for it is chosen. If this member voted in that
   * ballot, its vote is therefore the chosen value, and is applied. A vote in any other ballot may
   * have lost, so the chosen value is then fetched from the leader.
   */
  learn(leader: NodeId, ballot: Ballot, slot: number): void {
    const log = this.#log;
    const { vote } = log.acceptor;
    if (log.appliedSlot < slot && vote?.ballot === ballot) log.append(vote.value);
    if (log.appliedSlot < slot) this.#catchUp.start(leader, slot);
  }

  /** Safety needs no rejections, but they save the proposer a timeout. */
  #reject(to: NodeId): void {
    const { acceptor, appliedSlot } = this.#log;
    this.#member.send(to, { type: 'rejected', ballot: acceptor.promised, slot: appliedSlot });
  }
}
