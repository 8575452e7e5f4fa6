/**
 * The leader's part in keeping a group's members equal to the nodes of a ring. It takes one step at a
 * time (next-change.ts). Nothing is stored, so a new leader finishes what its predecessor began.
 *
 * Invariants:
 *  1. Each change follows a linearizable read of the roster that began in the leader's term. So no
 *     leader acts on an older roster than its predecessor did.
 *  2. A member is removed only if the ring has removed it. One that the ring has never listed stays,
 *     as when an existing group follows a new ring that its nodes join one by one.
 */
import { type Clock, deadline } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import type { MemberChange } from '../configuration/configuration.ts';
import { messageOf } from '../errors.ts';
import type { RaftStatus } from '../interfaces/node.ts';
import type { RaftNodeHandle } from '../node/open-node.ts';
import { nextChange } from './next-change.ts';
import type { RosterState } from './roster.ts';

export interface GroupChangesOptions {
  readonly node: RaftNodeHandle;
  readonly clock: Clock;
  /** A linearizable read. */
  readonly readRoster: (signal: AbortSignal) => Promise<RosterState>;
  readonly closed: AbortSignal;
}

/** After this long, a leader gives up a read or a promotion, and decides again. */
const STEP_ELECTION_TIMEOUTS = 4;

export class GroupChanges {
  /** The members that some roster has listed. A roster itself remembers only its last changes. */
  listed: ReadonlySet<NodeId> = new Set();
  /** Why this leader's last change has failed. */
  obstacle: string | undefined;
  readonly #options: GroupChangesOptions;
  /** A learner has caught up once it has all that was committed a round ago. */
  #caughtUpIndex = Number.POSITIVE_INFINITY;
  #lastCommitIndex = Number.POSITIVE_INFINITY;
  #isChanging = false;

  constructor(options: GroupChangesOptions) {
    this.#options = options;
  }

  /** Call it once per round on every member, with the local roster if that is confirmed. */
  round(status: RaftStatus, roster: RosterState | undefined): void {
    this.#caughtUpIndex = this.#lastCommitIndex;
    this.#lastCommitIndex = status.commitIndex;

    // Without a confirmed ring a leader asks anyway, since the ring may have removed this very node.
    const mayDiffer = roster === undefined || this.#nextChange(status, roster).length > 0;
    if (status.role === 'leader' && mayDiffer && !this.#isChanging) void this.#change(status.term);
  }

  #nextChange(status: RaftStatus, roster: RosterState): MemberChange[] {
    const { nodes, down, leaving, earlier } = roster;
    const wasListed = (id: NodeId): boolean =>
      this.listed.has(id) ||
      leaving.includes(id) ||
      [roster, ...earlier].some((each) => each.nodes.includes(id));
    this.listed = new Set(status.members.filter(wasListed));

    const retired = [...this.listed].filter((id) => !nodes.includes(id));
    return nextChange(status, { nodes, down, retired, caughtUpIndex: this.#caughtUpIndex });
  }

  /** Takes one step. After a failure, the next round decides again. */
  async #change(term: number): Promise<void> {
    const { node, clock, readRoster, closed } = this.#options;
    using limit = deadline(clock, STEP_ELECTION_TIMEOUTS * node.options.electionTimeoutMs, closed);
    this.#isChanging = true;
    try {
      const roster = await readRoster(limit.signal);
      const status = node.status();
      if (status.term !== term || status.configurationIndex > status.commitIndex) return;
      const changes = this.#nextChange(status, roster);
      if (changes.length === 0) return;

      // Only a promotion waits for one node. A leader's handover of its state may take long.
      const signal = changes[0]!.type === 'voter' ? limit.signal : closed;
      await node.changeMembers(changes, { signal });
      this.obstacle = undefined;
    } catch (error) {
      this.obstacle = messageOf(error);
    } finally {
      this.#isChanging = false;
    }
  }
}
