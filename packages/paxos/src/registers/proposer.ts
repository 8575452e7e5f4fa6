/**
 * The proposer of single-decree Paxos ("Paxos Made Simple", sections 2.2 to 2.4). Any member may
 * propose at any time. Two proposers can preempt each other forever, so the calls on one member
 * take turns, and a preempted member backs off for long enough that its rival can finish.
 *
 * Invariant: a prepare or accept reaches other members only after this member's own acceptor has
 * stored it. So a restarted proposer never reuses a ballot, and a member that has lost its disk
 * finds everything that it promised or voted for on the disks of the others.
 */
import { backoffMs, jitterMs } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { Limit, Member } from '../member/member.ts';
import { type Ballot, highestVote } from '../synod.ts';
import type { Acceptors } from './acceptors.ts';
import type { Checksum, Message, Reply, Request } from './messages.ts';

/** The progress of one call. */
interface Attempts {
  readonly limit: Limit;
  failed: number;
  /** The highest promise that has caused a rejection. */
  rival: Ballot;
}

/** One call's exclusive right, on this member, to run a ballot for a register and then back off. */
interface Turn {
  isOver: boolean;
  /** The register's value, if this member has learned it during the turn. */
  chosen?: Uint8Array;
}

const FIRST_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 500;
/** How long a phase waits for replies. It doubles with each failed attempt. */
const FIRST_TIMEOUT_MS = 200;
const MAX_TIMEOUT_MS = 10_000;
const MAX_PAGE_ATTEMPTS = 5;

export class Proposer {
  readonly #member: Member<Message>;
  readonly #acceptors: Acceptors;
  /** The replies to each request in progress, by its id. */
  readonly #replies = new Map<number, Map<NodeId, Reply>>();
  /** By register. */
  readonly #turns = new Map<string, Turn>();
  #lastId: number;
  /** Keeps a call from reusing the ballot of an aborted one, whose prepare is not yet stored. */
  #lastBallot: Ballot = 0;

  constructor(member: Member<Message>, acceptors: Acceptors) {
    this.#member = member;
    this.#acceptors = acceptors;
    // A reply to the previous run may still arrive, so each run counts from its own random number.
    this.#lastId = member.identity.bootOf(member.self)!;
  }

  receive(from: NodeId, reply: Reply & { id: number }): void {
    this.#replies.get(reply.id)?.set(from, reply);
  }

  /** Records that `value` is chosen, which also answers the calls that wait for the register. */
  learn(name: string, value: Uint8Array): void {
    this.#acceptors.learn(name, value);
    const turn = this.#turns.get(name);
    if (turn) turn.chosen = new Uint8Array(value);
  }

  /**
   * Runs ballots until the register's value is known. Without a `proposal` it only learns, and
   * resolves with null if nothing is chosen. Resolves with undefined at the deadline.
   */
  async decide(
    name: string,
    proposal: Uint8Array | null,
    limit: Limit,
  ): Promise<Uint8Array | null | undefined> {
    const member = this.#member;
    for (const attempts = { limit, failed: 0, rival: 0 }; ;) {
      const known = member.identity.isVoter() ? this.#acceptors.chosen(name) : undefined;
      if (known !== undefined) return known;
      if (member.isOver(limit)) return undefined;
      if (!(await member.until(() => member.hasQuorum(), limit))) return undefined;
      if (proposal === null && (await this.isUnwritten(name, attempts))) return null;
      const chosen = await (this.#turns.has(name)
        ? this.#awaitTurn(name, limit)
        : this.#takeTurn(name, proposal, attempts));
      if (chosen !== undefined) return chosen;
    }
  }

  /**
   * Whether a majority reports that it has not voted, which proves that no value is chosen. If some
   * have voted, the answer is open, because a later ballot may or may not pick up their value. The
   * caller must then run a ballot itself, which settles the matter (section 2.3).
   */
  async isUnwritten(name: string, attempts: Attempts): Promise<boolean> {
    const member = this.#member;
    const hasMajority = ({ length }: Reply[]): boolean => member.isMajority(length);
    const reports = await this.#ask(member.members, { type: 'query', name }, attempts, hasMajority);
    return member.isMajority(
      reports.filter((one) => one.type === 'report' && !one.hasVoted).length,
    );
  }

  /** Runs until the member stops. Whenever it is stale, copies the other acceptors' registers. */
  async recoverWhenStale(): Promise<never> {
    const member = this.#member;
    for (;;) {
      await member.until(() => member.identity.recoverySources() !== undefined);
      const sources = member.identity.recoverySources() ?? [];
      const copied = await Promise.all(sources.map((source) => this.#copyFrom(source)));
      if (copied.length > 0 && !copied.includes(false)) member.identity.setStanding('intact');
      else await member.sleep(MAX_BACKOFF_MS);
    }
  }

  /** A page of a peer's learned registers. Undefined if it does not answer. */
  async checksumsOf(peer: NodeId, after: string): Promise<readonly Checksum[] | undefined> {
    const request = { type: 'compare', after } as const;
    for (let failed = 0; failed < MAX_PAGE_ATTEMPTS; failed += 1) {
      const attempts = { limit: {}, failed, rival: 0 };
      const [page] = await this.#ask([peer], request, attempts, ({ length }) => length === 1);
      if (page?.type === 'checksums') return page.registers;
    }
    return undefined;
  }

  /** Waits for another call's turn to end. Returns the register's value if that has revealed it. */
  async #awaitTurn(name: string, limit: Limit): Promise<Uint8Array | undefined> {
    const turn = this.#turns.get(name)!;
    await this.#member.until(() => turn.isOver || turn.chosen !== undefined, limit);
    return turn.chosen;
  }

  /** Runs one ballot, and backs off if it fails. */
  async #takeTurn(
    name: string,
    proposal: Uint8Array | null,
    attempts: Attempts,
  ): Promise<Uint8Array | null | undefined> {
    const member = this.#member;
    const [startedAt, { rival, limit }] = [member.clock.monotonic(), attempts];
    const turn: Turn = { isOver: false };
    this.#turns.set(name, turn);
    try {
      const chosen = await this.#runBallot(name, proposal, attempts);
      if (chosen !== undefined) return chosen;
      // If a rival preempted this attempt, wait long enough for it to finish. The duration of this
      // attempt estimates what the rival needs, on any network and disks.
      const rivalMs = attempts.rival > rival ? member.clock.monotonic() - startedAt : 0;
      const boundMs = backoffMs(attempts.failed, FIRST_BACKOFF_MS, MAX_BACKOFF_MS) + 2 * rivalMs;
      const pause = member.within(rivalMs + jitterMs(boundMs, member.random), limit);
      attempts.failed += 1;
      await member.until(() => turn.chosen !== undefined, pause);
      return turn.chosen;
    } finally {
      turn.isOver = true;
      this.#turns.delete(name);
      member.wake();
    }
  }

  async #runBallot(
    name: string,
    proposal: Uint8Array | null,
    attempts: Attempts,
  ): Promise<Uint8Array | null | undefined> {
    const member = this.#member;
    const { promised } = this.#acceptors.load(name);
    const ballot = member.ballotAbove(Math.max(promised, attempts.rival, this.#lastBallot));
    this.#lastBallot = ballot;

    // Phase 1: shut out lower ballots, and find any value that they may have chosen.
    const promises = await this.#askMajority({ type: 'prepare', name, ballot }, attempts);
    if (promises === undefined) return undefined;
    const vote = highestVote(promises.map((one) => (one.type === 'promise' ? one.vote : null)));
    const value = vote?.value ?? proposal;
    if (value === null) return null;

    // Phase 2: have a majority vote for the value.
    const votes = await this.#askMajority({ type: 'accept', name, ballot, value }, attempts);
    if (votes === undefined) return undefined;
    this.learn(name, value);
    for (const to of member.others) member.send(to, { type: 'chosen', name, value });
    return value;
  }

  /** The consent of a majority. Undefined after a rejection or a timeout. */
  async #askMajority(request: Request, attempts: Attempts): Promise<Reply[] | undefined> {
    const member = this.#member;
    const consent = request.type === 'prepare' ? 'promise' : 'accepted';
    const allConsent = (replies: Reply[]): boolean => replies.every(({ type }) => type === consent);
    const replies = await this.#ask([member.self], request, attempts, (own) => own.length === 1);
    if (replies.length === 1 && allConsent(replies)) {
      const isDecided = (others: Reply[]): boolean =>
        member.isMajority(1 + others.length) || !allConsent(others);
      replies.push(...(await this.#ask(member.others, request, attempts, isDecided)));
    }
    for (const reply of replies) {
      if (reply.type === 'rejected') attempts.rival = Math.max(attempts.rival, reply.ballot);
    }
    const consenting = replies.filter(({ type }) => type === consent);
    return member.isMajority(consenting.length) ? consenting : undefined;
  }

  async #copyFrom(source: NodeId): Promise<boolean> {
    const { disk } = this.#member;
    const attempts = { limit: {}, failed: 0, rival: 0 };
    for (let after = ''; attempts.failed < MAX_PAGE_ATTEMPTS && !disk.space.isFull;) {
      const request = { type: 'list', after } as const;
      const [page] = await this.#ask([source], request, attempts, ({ length }) => length === 1);
      if (page?.type !== 'page') {
        attempts.failed += 1;
        continue;
      }
      if (page.registers.length === 0) return true;
      for (const register of page.registers) this.#acceptors.adopt(register);
      if (!(await disk.sync())) break;
      after = page.registers.at(-1)!.name;
      attempts.failed = 0;
    }
    return false;
  }

  /** Sends `request`, and returns one reply per receiver once there are enough or time is up. */
  async #ask(
    receivers: readonly NodeId[],
    request: Request,
    { limit, failed }: Attempts,
    isEnough: (replies: Reply[]) => boolean,
  ): Promise<Reply[]> {
    const member = this.#member;
    const id = ++this.#lastId;
    const replies = new Map<NodeId, Reply>();
    const received = (): Reply[] => receivers.flatMap((from) => replies.get(from) ?? []);
    const roundLimit = member.within(backoffMs(failed, FIRST_TIMEOUT_MS, MAX_TIMEOUT_MS), limit);
    this.#replies.set(id, replies);
    try {
      for (const to of receivers) member.send(to, { ...request, id });
      await member.until(() => isEnough(received()), roundLimit);
      return received();
    } finally {
      this.#replies.delete(id);
    }
  }
}
