/**
 * One node's own part in joining a ring, and how it learns that it has been removed.
 *
 * The leader announces a removal (member/membership/removed-disks.ts). A node that was down or cut off misses that,
 * so one that cannot confirm a ring also asks its peers whether it is still a member.
 */
import { type Clock, deadline, sleep } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import { RaftError } from '../errors.ts';
import type { RaftStatus } from '../interfaces/node.ts';
import type { RaftMember } from '../member/api/member.ts';
import type { RingParts } from '../member/membership/ring-option.ts';
import { REFRESH_MS } from './confirmed-ring.ts';
import type { RosterCommand } from './roster.ts';

export interface OwnMembershipOptions extends Pick<RingParts, 'committedMembers' | 'removedDisks'> {
  readonly member: Pick<RaftMember<RosterCommand>, 'self' | 'status' | 'propose'>;
  readonly clock: Clock;
  readonly hasRing: () => boolean;
  /** Whether the local roster has this node. */
  readonly isInRoster: () => boolean;
  readonly closed: AbortSignal;
}

/** How long a node that is being added waits for a ring before it asks again. */
const JOIN_TIMEOUT_MS = 5_000;
/** More than one, because a peer that lags may not have the entry that has added this node. */
const CONFIRMATIONS = 4;
/** How long the ring gets to contradict a recorded removal before calls fail. It outlasts an election. */
const DOUBT_MS = 3_000;

export class OwnMembership {
  readonly #options: OwnMembershipOptions;
  /** Whether this node still asks to be admitted. */
  #isJoining = true;
  /** The consecutive reads of the committed membership that have lacked this node. */
  #absences = 0;
  /** For how much longer a removal that an earlier run has recorded is not believed. */
  #doubtMs: number;

  constructor(options: OwnMembershipOptions) {
    this.#options = options;
    this.#doubtMs = options.removedDisks.mayHaveRejoined ? DOUBT_MS : 0;
    // It ends with an error only when the ring closes.
    void Promise.allSettled([this.#run()]);
  }

  /** Whether this node is known to be out of the ring for good. */
  get hasLeft(): boolean {
    const isRecorded = this.#options.removedDisks.includesOwn && this.#doubtMs <= 0;
    return isRecorded || this.#absences >= CONFIRMATIONS;
  }

  /**
   * A guess, for a node that no member answers. A log that lags behind the node's admission looks the
   * same, but then a leader makes contact.
   */
  seemsRemoved({ self, members, leader, removedBy }: RaftStatus): boolean {
    if (this.#isJoining || leader !== undefined) return false;
    return !members.includes(self) || removedBy !== undefined;
  }

  async #run(): Promise<void> {
    if (this.#options.removedDisks.includesOwn) await this.#untilListedAgain();
    await this.#finishJoining();
    await this.#watchForRemoval();
  }

  /** A ring that was confirmed in this run is newer than the record of an earlier run, and overrules it. */
  async #untilListedAgain(): Promise<void> {
    const { clock, hasRing, isInRoster, removedDisks, closed } = this.#options;
    while (!(removedDisks.mayHaveRejoined && hasRing() && isInRoster())) {
      await sleep(clock, REFRESH_MS, closed);
      this.#doubtMs -= REFRESH_MS;
    }
    this.#doubtMs = 0;
    removedDisks.forgetOwn();
  }

  /**
   * A leader may send its log to a new node, and fail before the entry that adds the node is committed.
   * Its successor knows nothing of that node, and admits only empty ones unasked. So a node asks again
   * until it is a voter, whenever it has had a log but no ring for a while.
   */
  async #finishJoining(): Promise<void> {
    const { member, clock, hasRing, closed } = this.#options;
    const { self, lastIndex, members } = member.status();
    // A node that restarts with a log that does not list it was removed.
    if (lastIndex > 0 && !members.includes(self)) return;

    let stalledMs = 0;
    while (!this.hasLeft) {
      const status = member.status();
      if (status.configuration.voters.includes(self)) return;
      stalledMs = status.lastIndex > 0 && !hasRing() ? stalledMs + REFRESH_MS : 0;
      if (stalledMs >= JOIN_TIMEOUT_MS) {
        stalledMs = 0;
        await this.#askToJoin();
      }
      await sleep(clock, REFRESH_MS, closed);
    }
  }

  async #askToJoin(): Promise<void> {
    const { member, clock, committedMembers, closed } = this.#options;
    // The members in this node's log may all have left. A read points its proposals at their successors.
    await committedMembers.read();
    // The request must not linger until after this node has been added, and perhaps removed.
    using limit = deadline(clock, JOIN_TIMEOUT_MS, closed);
    const request = { type: 'join', id: member.self } as const;
    await Promise.allSettled([member.propose(request, { signal: limit.signal })]);
  }

  async #watchForRemoval(): Promise<void> {
    const { member, clock, hasRing, committedMembers, removedDisks, closed } = this.#options;
    this.#isJoining = false;
    while (!removedDisks.includesOwn) {
      await sleep(clock, REFRESH_MS, closed);
      const members = hasRing() ? [member.self] : await committedMembers.read();
      if (members) this.#absences = members.includes(member.self) ? 0 : this.#absences + 1;
    }
  }
}

export function removedError(self: NodeId): RaftError {
  const text =
    `'${self}' was removed from the ring, or was stopped before it had joined. To join again, close ` +
    'it, empty all its directories, and start it without bootstrap';
  return new RaftError('RAFT_WRONG_IDENTITY', text);
}
