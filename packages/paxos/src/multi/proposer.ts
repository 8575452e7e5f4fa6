/**
 * Phase 1 of Multi-Paxos ("Paxos Made Simple", section 3). The member that bully election nominates
 * runs it once, for all slots, and then leads until a higher ballot preempts it.
 *
 * Invariant: a leader's first proposal is the value that a lower ballot may have chosen. Safety
 * never depends on the election: of two nominees, a majority obeys only the higher ballot.
 */
import { backoffMs, jitterMs } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Member } from '../member/member.ts';
import type { Timing } from '../options.ts';
import { type Ballot, highestVote, type Vote } from '../synod.ts';
import type { CatchUp } from './catch-up.ts';
import type { CommandQueue } from './command-queue.ts';
import { Leader } from './leader.ts';
import type { Log } from './log.ts';
import { type Message, type Promised, transitTimeouts } from './messages.ts';

export interface ProposerOptions extends Timing {
  readonly member: Member<Message>;
  readonly log: Log;
  readonly catchUp: CatchUp;
  readonly queue: CommandQueue;
  isNominated(): boolean;
}

/** The result of phase 1. */
interface Prepared {
  readonly ballot: Ballot;
  /** The highest vote in `slot`, the first open one. */
  readonly vote: Vote | null;
  readonly slot: number;
}

export class Proposer {
  /** Set while this member runs phase 2. */
  leader: Leader | undefined;
  readonly #options: ProposerOptions;
  /** The highest ballot in any message so far. */
  #highestBallot: Ballot = 0;
  #ballot: Ballot = 0;
  readonly #promises = new Map<NodeId, Promised>();
  /** The size of the largest vote that an acceptor has announced for this ballot. */
  #announcedBytes = 0;
  #failures = 0;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  receive(from: NodeId, message: Message): void {
    this.#highestBallot = Math.max(this.#highestBallot, message.ballot);
    if (message.type === 'promise' && message.ballot === this.#ballot) {
      this.#promises.set(from, message);
    } else if (message.type === 'transfer' && message.ballot === this.#ballot) {
      this.#announcedBytes = Math.max(this.#announcedBytes, message.bytes);
    }
    this.leader?.receive(from, message);
  }

  /** Runs until the member stops. */
  async run(): Promise<never> {
    const { member, isNominated, heartbeatIntervalMs, electionTimeoutMs } = this.#options;
    const { identity } = member;
    const canLead = (): boolean => isNominated() && member.hasQuorum();
    for (;;) {
      await member.until(() => canLead() || identity.recoverySources() !== undefined);
      const sources = identity.recoverySources();
      const hasSucceeded = await (sources ? this.#recover(sources) : this.#lead());
      this.#failures = hasSucceeded ? 0 : this.#failures + 1;
      // Duelling proposers must not preempt each other in lockstep (section 2.4).
      const boundMs = backoffMs(this.#failures, heartbeatIntervalMs / 4, electionTimeoutMs);
      await member.sleep(jitterMs(boundMs, member.random));
    }
  }

  /** The vote whose value a new leader must propose. No acceptor has voted beyond that slot. */
  voteToAdopt(promises: readonly Promised[]): Vote | null {
    const { appliedSlot } = this.#options.log;
    return highestVote(promises.map(({ slot, vote }) => (slot === appliedSlot ? vote : null)));
  }

  async #lead(): Promise<boolean> {
    const { member, log, queue, isNominated, heartbeatIntervalMs } = this.#options;
    const prepared = await this.#prepare(() => member.isMajority(this.#promises.size));
    if (prepared?.slot !== log.appliedSlot + 1 || !isNominated()) return false;
    const leader = new Leader(this.#options, prepared.ballot, prepared.vote?.value);
    this.leader = leader;
    while (!(await member.until(() => leader.isDeposed(), member.within(heartbeatIntervalMs)))) {
      leader.heartbeat();
    }
    this.leader = undefined;
    queue.returnWaiting();
    return leader.isEstablished;
  }

  /**
   * Restores the state that this member's acceptor has lost, by running phase 1 with all `sources`.
   * Once each has promised the new ballot, every promise that this member forgot is lower, and so
   * no longer matters. If a forgotten vote helped to choose a value, that value appears in the
   * replies. The new ballot preempts the current leader, which runs phase 1 again.
   */
  async #recover(sources: readonly NodeId[]): Promise<boolean> {
    const { member, log } = this.#options;
    const prepared = await this.#prepare(() => sources.every((id) => this.#promises.has(id)));
    if (prepared === undefined || member.identity.standing !== 'stale') return false;
    if (prepared.vote !== null && prepared.slot === log.appliedSlot + 1) {
      log.acceptor.vote = prepared.vote;
      log.saveVote();
    }
    member.identity.setStanding('intact');
    return true;
  }

  /** Phase 1. It fails if a higher ballot appears before `isQuorum`, or on a timeout. */
  async #prepare(isQuorum: () => boolean): Promise<Prepared | undefined> {
    const { member, log, catchUp, electionTimeoutMs } = this.#options;
    const ballot = member.ballotAbove(Math.max(this.#highestBallot, log.acceptor.promised));
    const promises = this.#promises;
    this.#ballot = this.#highestBallot = ballot;
    promises.clear();
    this.#announcedBytes = 0;
    const limit = member.within(
      backoffMs(this.#failures, electionTimeoutMs, 8 * electionTimeoutMs),
    );
    const ask = async (receivers: readonly NodeId[], isDone: () => boolean): Promise<boolean> => {
      for (const to of receivers) member.send(to, { type: 'prepare', ballot });
      const hasEnded = (): boolean => isDone() || this.#highestBallot > ballot;
      await member.until(hasEnded, limit);
      // The promises of a new ballot would only queue up behind a large one in transit.
      const transitMs = transitTimeouts(this.#announcedBytes) * electionTimeoutMs;
      if (transitMs > 0) await member.until(hasEnded, member.within(transitMs));
      return isDone();
    };

    // The own acceptor stores the ballot first, so that a restart cannot reuse it.
    if (!(await ask([member.self], () => promises.has(member.self)))) return undefined;
    if (!(await ask(member.others, isQuorum))) return undefined;

    // What any acceptor has applied is chosen, and only has to be learned.
    const quorum = [...promises];
    const [source, { slot }] = quorum.reduce((a, b) => (b[1].slot > a[1].slot ? b : a));
    if (log.appliedSlot < slot) catchUp.start(source, slot);
    await member.until(() => log.appliedSlot >= slot || !catchUp.isRunning);
    if (log.appliedSlot < slot) return undefined;
    const vote = this.voteToAdopt(quorum.map(([, promise]) => promise));
    return { ballot, vote, slot: log.appliedSlot + 1 };
  }
}
