/**
 * Decides what becomes of the calls on a member that has been removed from its group.
 *
 * `propose` and `query` are passed on to the group. What else happens depends on who has removed it:
 *
 *  - After `changeMembers` it may be added again, so `readIndex` waits, and an alert says why.
 *  - A ring's removal is final, so every call ends. `readIndex` rejects, and so do the others once no
 *    member has answered for `CUT_OFF_TICKS`.
 */
import { RaftError } from '../../errors.ts';
import { RaftNodeHandle } from '../../node/open-node.ts';
import { InterruptibleCalls } from '../interruptible-calls.ts';
import { type CommittedMembers, seemsRemoved } from './committed-members.ts';

export interface OwnRemovalOptions {
  readonly node: RaftNodeHandle;
  readonly members: CommittedMembers;
  /** Whether the group follows a ring. */
  readonly followsRing: boolean;
  /** Whether a ring has removed this node. Absent if the member neither is a ring's nor follows one. */
  readonly hasLeftRing: (() => boolean) | undefined;
}

/** A joiner whose admission was lost with a leader is usually added again within this many ticks. */
const CONFIRMATIONS = 4;
/** Thirty seconds, which outlasts an election and a restart of the members. */
const CUT_OFF_TICKS = 60;
const ALERT = ' removed';

export class OwnRemoval {
  /** Whether the user has called `readIndex`. A ring's own reads need no explanation. */
  hasReaders = false;
  readonly #options: OwnRemovalOptions;
  readonly #proposals = new InterruptibleCalls<Uint8Array>();
  /** The consecutive reads of the committed membership that have lacked this node. */
  #absences = 0;
  /** The ticks since a final removal, or since the last answer of a member after it. */
  #silentTicks = 0;
  #isAsking = false;

  constructor(options: OwnRemovalOptions) {
    this.#options = options;
  }

  /** A guess, which is good enough for passing a query to another member. */
  get isLikely(): boolean {
    const { node, hasLeftRing } = this.#options;
    return node.core.role !== 'leader' && (hasLeftRing?.() || seemsRemoved(node.status()));
  }

  get #isFinal(): boolean {
    const { followsRing, hasLeftRing } = this.#options;
    const isKnown = hasLeftRing?.() || (followsRing && this.#absences >= CONFIRMATIONS);
    return isKnown && this.isLikely;
  }

  /** @throws {RaftError} `RAFT_WRONG_IDENTITY` if this member's state will never be current again */
  checkCurrent(): void {
    if (this.#isFinal) throw this.#notCurrentError();
  }

  /** @throws {RaftError} `RAFT_WRONG_IDENTITY` if there is no group to pass a call on to */
  checkReachable(): void {
    if (this.#silentTicks >= CUT_OFF_TICKS) {
      throw new RaftError('RAFT_WRONG_IDENTITY', this.#cutOffMessage());
    }
  }

  /** Runs a proposal so that it ends when this node is cut off from its group. */
  propose(send: () => Promise<Uint8Array>): Promise<Uint8Array> {
    if (this.#options.hasLeftRing === undefined) return send();
    this.checkReachable();
    return this.#proposals.run(send());
  }

  async tick(): Promise<void> {
    const { node, members, followsRing } = this.#options;
    const { alerts } = RaftNodeHandle.driverOf(node);
    if (!this.isLikely) {
      this.#absences = 0;
      this.#silentTicks = 0;
      alerts.clear(ALERT);
      return;
    }
    if (this.#isFinal) this.#endCalls();

    // Under a ring the reads continue, because they also tell where to pass calls.
    const { leader, pendingReads } = node.status();
    // The health monitor reports a member without a leader, but a learner never forgets its leader.
    const isReported = leader === undefined || alerts.isOpen(ALERT);
    const needsAlert = this.hasReaders && pendingReads > 0 && !isReported;
    if (this.#isAsking || !(followsRing || this.#isFinal || needsAlert)) return;

    this.#isAsking = true;
    const committed = await members.read().finally(() => (this.#isAsking = false));
    if (committed === undefined) return;
    this.#silentTicks = 0;
    this.#absences = committed.includes(node.self) ? 0 : this.#absences + 1;

    if (!followsRing && needsAlert && this.#absences >= CONFIRMATIONS && this.isLikely) {
      const problem = `'${node.self}' was removed from its group, so readIndex waits until it is added again: it can be stopped`;
      alerts.raise(ALERT, problem);
    }
  }

  #endCalls(): void {
    RaftNodeHandle.driverOf(this.#options.node).rejectReads(this.#notCurrentError());

    this.#silentTicks += 1;
    if (this.#silentTicks < CUT_OFF_TICKS) return;
    const text = `${this.#cutOffMessage()}. The command may or may not be applied`;
    this.#proposals.interrupt(() => Promise.reject(new RaftError('RAFT_UNCERTAIN', text)));
  }

  #notCurrentError(): RaftError {
    const text = `'${this.#options.node.self}' was removed from its group, so its own state is no longer current; read on a member, or use query, which asks one`;
    return new RaftError('RAFT_WRONG_IDENTITY', text);
  }

  #cutOffMessage(): string {
    return `'${this.#options.node.self}' was removed from its ring, and no member of its group has answered for 30 seconds; stop it, and call a node of the ring`;
  }
}
