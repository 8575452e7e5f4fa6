/**
 * Phase 2 of Multi-Paxos, for one ballot: one round trip and one sync for each slot.
 *
 * The leader proposes one slot at a time, which is α = 1 in section 3 of "Paxos Made Simple", so the
 * log never has a gap. Throughput comes from batching: the commands that arrive during one slot
 * share the next.
 *
 * Invariants: a leader proposes one value per slot, and proceeds only when that value is chosen. It
 * serves a read only after a majority has confirmed its ballot, so it needs no clock.
 */
import type { NodeId } from '@ds/transport';
import type { Member } from '../member/member.ts';
import type { Ballot } from '../synod.ts';
import { type Message, transitTimeouts } from './messages.ts';
import type { ProposerOptions } from './proposer.ts';

/** Repeating a proposal of up to this size at every heartbeat congests no link. */
const SMALL_PROPOSAL_BYTES = 4_096;

interface Proposal {
  readonly value: Uint8Array;
  readonly needsSpace: boolean;
  readonly voters: Set<NodeId>;
  /** For each acceptor, the last round that was started before the proposal was sent to it. */
  readonly sentAfterRound: Map<NodeId, number>;
  /** The acceptors that get it again at the next heartbeat, unless they have voted by then. */
  overdue: readonly NodeId[];
}

export class Leader {
  /**
   * Whether this leader's first proposal is chosen. From then on, it knows every value that earlier
   * leaders may have chosen, and can serve calls.
   */
  isEstablished = false;
  readonly #options: ProposerOptions;
  readonly #member: Member<Message>;
  readonly #ballot: Ballot;
  #chosenSlot: number;
  /** For the slot after `#chosenSlot`. */
  #proposal: Proposal | undefined;
  #round = 0;
  /** The latest round that each acceptor has confirmed. */
  readonly #confirmations = new Map<NodeId, number>();
  #confirmedRound = 0;
  #unconfirmedHeartbeats = 0;
  #isReadWaiting = false;
  #isScheduled = false;
  #isPreempted = false;

  /** @param inherited the value that phase 1 has found; without one, the first slot is a no-op */
  constructor(options: ProposerOptions, ballot: Ballot, inherited: Uint8Array | undefined) {
    this.#options = options;
    this.#member = options.member;
    this.#ballot = ballot;
    this.#chosenSlot = options.log.appliedSlot;
    this.#propose(inherited ?? options.queue.noOp(), inherited !== undefined);
  }

  get chosenSlot(): number {
    return this.#chosenSlot;
  }

  /** Once true, it stays true. */
  isDeposed(): boolean {
    const { log, isNominated, heartbeatIntervalMs, electionTimeoutMs } = this.#options;
    const timeoutMs = (1 + transitTimeouts(this.#proposal?.value.length ?? 0)) * electionTimeoutMs;
    const isCutOff = this.#unconfirmedHeartbeats * heartbeatIntervalMs > timeoutMs;
    const isOvertaken = log.appliedSlot > this.#chosenSlot || log.acceptor.promised > this.#ballot;
    this.#isPreempted ||= isCutOff || isOvertaken || !isNominated();
    return this.#isPreempted;
  }

  receive(from: NodeId, message: Message): void {
    if (this.isDeposed()) return;
    if (message.type === 'rejected') {
      this.#isPreempted = message.ballot > this.#ballot || message.slot > this.#chosenSlot;
    } else if (message.ballot !== this.#ballot) {
      // A late reply to an earlier ballot.
    } else if (message.type === 'accepted' && message.slot === this.#chosenSlot + 1) {
      this.#countVote(from);
    } else if (message.type === 'confirmed' && message.round <= this.#round) {
      this.#countConfirmation(from, message.round);
    }
  }

  /** Proposes the waiting commands, together with those that arrive in the same tick. */
  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#member.spawn(Promise.resolve().then(() => this.#flush()));
  }

  /**
   * Starts the leadership check for a linearizable read, and returns a function that tells whether
   * it has succeeded. Success means that a majority confirmed this ballot after the call, so no
   * other leader can have chosen anything before it.
   */
  confirm(): () => boolean {
    const round = this.#round + 1;
    this.#isReadWaiting = true;
    this.schedule();
    return () => this.#confirmedRound >= round;
  }

  heartbeat(): void {
    if (this.isDeposed()) return;
    this.#unconfirmedHeartbeats += 1;
    this.#sendCommit(++this.#round);
    if (this.#proposal) this.#retransmit(this.#proposal);
  }

  /**
   * Resends the proposal to acceptors that have not voted. A large proposal may still be in
   * transit, and copies would only queue up behind it. It is therefore resent only once the
   * acceptor has answered a later message, and has then had one more heartbeat interval to sync its
   * vote.
   */
  #retransmit(proposal: Proposal): void {
    this.#sendAccept(proposal, proposal.overdue);
    const isSmall = proposal.value.length <= SMALL_PROPOSAL_BYTES;
    proposal.overdue = this.#member.members.filter(
      (id) => isSmall || (this.#confirmations.get(id) ?? 0) > proposal.sentAfterRound.get(id)!,
    );
  }

  #flush(): void {
    this.#isScheduled = false;
    if (this.isDeposed()) return;
    if (this.#isReadWaiting) this.#sendCommit(++this.#round);
    this.#isReadWaiting = false;
    if (this.#proposal === undefined) this.#proposeNextBatch();
  }

  #proposeNextBatch(): void {
    const batch = this.#options.queue.takeBatch(this.#chosenSlot + 1);
    if (batch) this.#propose(batch.value, batch.needsSpace);
  }

  #propose(value: Uint8Array, needsSpace: boolean): void {
    this.#proposal = {
      value,
      needsSpace,
      voters: new Set(),
      sentAfterRound: new Map(),
      overdue: [],
    };
    this.#sendAccept(this.#proposal, this.#member.members);
  }

  #countVote(voter: NodeId): void {
    const proposal = this.#proposal;
    if (!proposal || !this.#member.isMajority(proposal.voters.add(voter).size)) return;
    const { log } = this.#options;
    const { vote } = log.acceptor;
    this.#proposal = undefined;
    this.#chosenSlot += 1;
    this.isEstablished = true;
    // The confirmations that were held up behind a large proposal follow its votes.
    if (transitTimeouts(proposal.value.length) > 0) this.#unconfirmedHeartbeats = 0;
    // The own vote is a copy of the value, and is already on the disk.
    log.append(vote?.ballot === this.#ballot ? vote.value : proposal.value);
    // The next accept would tell the followers. Without one, they need a commit.
    this.#proposeNextBatch();
    if (this.#proposal === undefined) this.#sendCommit(0);
  }

  #countConfirmation(acceptor: NodeId, round: number): void {
    this.#confirmations.set(acceptor, Math.max(round, this.#confirmations.get(acceptor) ?? 0));
    const { length } = [...this.#confirmations.values()].filter((latest) => latest >= round);
    if (round <= this.#confirmedRound || !this.#member.isMajority(length)) return;
    this.#confirmedRound = round;
    this.#unconfirmedHeartbeats = 0;
  }

  #sendAccept(
    { value, needsSpace, voters, sentAfterRound }: Proposal,
    acceptors: readonly NodeId[],
  ): void {
    // Let acceptors use their disk's reserve for deletes, and for any proposal once no majority has
    // space. A proposal cannot be withdrawn, so one that is stuck would block all later deletes.
    const useReserve = !needsSpace || this.#member.isOutOfSpace();
    const [ballot, slot] = [this.#ballot, this.#chosenSlot + 1];
    for (const to of acceptors) {
      if (voters.has(to)) continue;
      sentAfterRound.set(to, this.#round);
      const bytes = value.length;
      if (transitTimeouts(bytes) > 0) this.#member.send(to, { type: 'transfer', ballot, bytes });
      this.#member.send(to, { type: 'accept', ballot, slot, value, useReserve });
    }
  }

  #sendCommit(round: number): void {
    const [ballot, slot, { digest }] = [this.#ballot, this.#chosenSlot, this.#options.log];
    for (const to of round === 0 ? this.#member.others : this.#member.members) {
      this.#member.send(to, { type: 'commit', ballot, slot, digest, round });
    }
  }
}
