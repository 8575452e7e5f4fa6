/**
 * The time of a group's tables: the one on which a majority of the voters' clocks last agreed. Commands,
 * queries and the upkeep all use it, because a leader whose wall clock is a year ahead for one second
 * would otherwise delete live records for good.
 *
 * An agreement is kept as an offset from the monotonic clock, which nobody sets. So it stands while voters
 * are down, and the very next call notices a jump of the wall clock. That clock is then wrong, or has been
 * corrected, or the host was suspended while the monotonic clock stood still. Only the voters can tell, so
 * the member is *in doubt*, as it is at its start, and its calls wait for their answers. A leader that can
 * commit gets at least one, unless it is the only voter, and so a majority by itself.
 *
 * Until a first agreement, a member uses its own clock, but expires records by the earliest clock that it
 * has heard. A voter of release 0.16.0 answers without a time, which ends the doubt and is no vote.
 *
 * Cost: one request to each voter at each change of leader, and one a second while no majority agrees with
 * this member's clock. Leases must not use this time: they detect a suspend by the jump that it hides.
 */
import { type Clock, sleep } from '@ds/clock';
import { Waiters } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { RaftClient } from '../../clients/client.ts';
import type { RaftNode, WaitOptions } from '../../interfaces/node.ts';
import { CODECS } from '../codec.ts';

/** The service by which a member tells its wall clock's time, as JSON. */
export const TIME_SERVICE = 'time';

/** Clocks agree if they differ by at most this, which is far above the error of synchronized ones. */
const TOLERANCE_MS = 1_000;
/** How often a member asks again, and how long it waits for a majority after a first answer. */
const INTERVAL_MS = 1_000;

export interface GroupClockParts {
  readonly node: RaftNode;
  readonly client: Pick<RaftClient, 'hold' | 'closed'>;
  readonly warn: (problem: string) => void;
}

/** Each *offset* here is a wall clock's time, less this member's monotonic time. */
export class GroupClock {
  readonly #local: Clock;
  readonly #waiters = new Waiters();
  #parts: GroupClockParts | undefined;
  #agreedOffsetMs: number | undefined;
  #earliestOffsetMs = Number.POSITIVE_INFINITY;
  /** Of this member's wall clock, just after its last jump. */
  #ownOffsetMs: number;
  #jumps = 0;
  #isInDoubt = true;
  #hasWarned = false;

  /** The clock by which records expire. It differs from `now` only until a first agreement. */
  readonly ofExpiry: Clock = {
    now: () =>
      this.#agreedOffsetMs === undefined
        ? Math.min(this.#local.now(), this.#timeAt(this.#earliestOffsetMs))
        : this.now(),
    monotonic: () => this.#local.monotonic(),
    setTimer: (delayMs, fire) => this.#local.setTimer(delayMs, fire),
  };

  constructor(local: Clock) {
    this.#local = local;
    this.#ownOffsetMs = this.#offsetNow();
  }

  /** Compares the clocks until the client closes. */
  async start(parts: GroupClockParts): Promise<void> {
    const { node, client } = (this.#parts = parts);
    node.onChange(() => {
      this.#compare();
      this.#waiters.check();
    });
    while (!client.closed.aborted) {
      const isAgreed = agree(this.#offsetNow(), this.#agreedOffsetMs);
      if (this.#isInDoubt || !isAgreed) this.#compare();
      await this.#pause();
    }
    this.#waiters.check();
  }

  now(): number {
    return this.#timeAt(this.#agreedOffsetMs);
  }

  /** Returns undefined if a call may run now, and otherwise a promise after which it may. */
  untilKnown(options?: WaitOptions): Promise<unknown> | undefined {
    if (this.#noteJump()) this.#compare();
    if (this.#mayRun()) return undefined;
    return this.#waiters.until(() => this.#mayRun(), { signal: options?.signal });
  }

  /** Without a leader a call waits for one instead, or fails, and its caller is told that cause. */
  #mayRun(): boolean {
    return !this.#isInDoubt || !this.#hasLeader();
  }

  #hasLeader(): boolean {
    return this.#parts?.node.status().leader !== undefined && !this.#parts.client.closed.aborted;
  }

  /** Asks all other voters, and ends the doubt once a majority agrees or is unlikely to. */
  #compare(): void {
    this.#noteJump();
    if (!this.#hasLeader()) return;
    const { node } = this.#parts!;
    const { configuration } = node.status();
    const voters = new Set([...configuration.voters, ...configuration.outgoing]);
    const jumps = this.#jumps;
    const heard: number[] = [];

    // An answer that was asked for before a jump may date from before a suspend.
    const isCurrent = (): boolean => !this.#noteJump() && jumps === this.#jumps;
    const tryToAgree = (): boolean => {
      const own = this.#offsetNow();
      const votes = voters.has(node.self) ? [own, ...heard] : heard;
      const hasMajority = (offset: number): boolean =>
        votes.filter((vote) => agree(vote, offset)).length > voters.size / 2;
      const agreed = [own, ...heard].find(hasMajority);
      if (agreed === undefined) return false;
      this.#agreedOffsetMs = agreed;
      this.#endDoubt();
      return true;
    };
    const ask = async (voter: NodeId): Promise<void> => {
      const offset = await this.#read(voter);
      if (offset === 'silent' || !isCurrent()) return;
      if (offset !== 'abstains') heard.push(offset);
      if (tryToAgree()) return;
      await this.#pause();
      if (!isCurrent()) return;
      if (heard.length > 0) this.#earliestOffsetMs = Math.min(...heard);
      this.#endDoubt();
    };

    if (tryToAgree()) return;
    for (const voter of voters) if (voter !== node.self) void ask(voter);
  }

  /** Resolves with the offset of a voter's clock. */
  async #read(voter: NodeId): Promise<number | 'abstains' | 'silent'> {
    const sentMs = this.#local.monotonic();
    const request = { service: TIME_SERVICE, body: new Uint8Array(0), known: [] };
    let failure: 'abstains' | 'silent' = 'silent';
    const options = { server: voter, onUnserved: () => (failure = 'abstains') };
    // It rejects only if the member or its transport has closed.
    const answer = await this.#parts!.client.hold(request, options).catch(() => {});
    if (answer === undefined) return failure;

    // The voter read its clock at some moment of the round trip. Assuming the moment that suits this
    // member's clock best keeps a slow answer from outvoting a right clock.
    const theirMs = CODECS.json.decode(answer) as number;
    const [least, most] = [theirMs - this.#local.monotonic(), theirMs - sentMs];
    return Math.min(Math.max(this.#offsetNow(), least), most);
  }

  #endDoubt(): void {
    this.#isInDoubt = false;
    this.#waiters.check();

    const aheadMs = this.#local.now() - this.ofExpiry.now();
    const isOff = Math.abs(aheadMs) > TOLERANCE_MS;
    if (isOff && !this.#hasWarned) {
      const by = `${Math.round(Math.abs(aheadMs) / 1_000)} seconds ${aheadMs > 0 ? 'ahead of' : 'behind'}`;
      this.#parts!.warn(
        `this member's clock is ${by} that of other voters, so records expire by theirs; correct the wrong one`,
      );
    }
    this.#hasWarned = isOff;
  }

  /** Returns whether the wall clock has jumped since the last call. */
  #noteJump(): boolean {
    const offset = this.#offsetNow();
    if (agree(offset, this.#ownOffsetMs)) return false;
    this.#ownOffsetMs = offset;
    this.#jumps += 1;
    this.#isInDoubt = true;
    return true;
  }

  /** This member's own time, unless that disagrees with `offset`. */
  #timeAt(offset: number | undefined): number {
    const ownMs = this.#local.now();
    const otherMs = offset === undefined ? ownMs : this.#local.monotonic() + offset;
    return agree(ownMs, otherMs) ? ownMs : Math.round(otherMs);
  }

  #offsetNow(): number {
    return this.#local.now() - this.#local.monotonic();
  }

  #pause(): Promise<void> {
    // It rejects only for the signal.
    return sleep(this.#local, INTERVAL_MS, this.#parts!.client.closed).catch(() => {});
  }
}

function agree(oneMs: number, otherMs: number | undefined): boolean {
  return otherMs !== undefined && Math.abs(oneMs - otherMs) <= TOLERANCE_MS;
}
