/**
 * Issues hybrid timestamps, each a single safe integer with 1024 steps per millisecond. The local
 * clock is checked against the median of the clocks of this node and its peers, because comparing
 * just two clocks cannot tell which one is wrong.
 *
 * A clock counts as wrong only if a strict majority disagrees with it, so of two nodes each trusts
 * its own. A received write is never rejected for a timestamp in the future. That timestamp still
 * orders the writes of its own key, but it does not advance `latest`.
 *
 * Invariant: no peer raises `latest` to more than `maxOffsetMs` above the median.
 */
import type { Clock } from '@ds/clock';
import { KvError, type KvProblem } from '@ds/kv';

const PER_MS = 1024;

export class HybridTime {
  /** The highest timestamp issued or observed. */
  latest = 0;
  readonly #clock: Clock;
  readonly #maxOffsetMs: number;
  /** Each peer's wall time minus the local monotonic time. */
  readonly #leads = new Map<string, number>();
  #sorted: number[] | undefined;

  constructor(clock: Clock, maxOffsetMs: number) {
    this.#clock = clock;
    this.#maxOffsetMs = maxOffsetMs;
  }

  sample(peer: string, wallMs: number): void {
    const lead = wallMs - this.#clock.monotonic();
    const known = this.#leads.get(peer);
    if (known !== undefined && Math.abs(known - lead) < this.#maxOffsetMs / 100) return;
    this.#leads.set(peer, lead);
    this.#sorted = undefined;
  }

  forget(peer: string): void {
    if (this.#leads.delete(peer)) this.#sorted = undefined;
  }

  /**
   * Advances past `stamp`, unless it is implausibly far ahead. Returns whether it did.
   * @param round picks the median of an even number of clocks
   */
  observe(stamp: number, round: (index: number) => number = Math.ceil): boolean {
    if (stamp <= this.latest) return true;
    if (this.#isAhead(stamp, round)) return false;
    this.latest = stamp;
    return true;
  }

  /**
   * Resets `latest` if it lies too far in the future, as it does after a clock was set back or
   * corrected. Returns true if it did. Later timestamps may then be lower than earlier ones, so the
   * caller must take a new writer id.
   */
  rewind(): boolean {
    if (!this.#isAhead(this.latest, Math.ceil)) return false;
    this.latest = 0;
    return true;
  }

  /** A timestamp above `latest` and `above`. Uses the majority's time if this clock is wrong. */
  issue(above: number, errorMs: number = this.#errorMs()): number {
    this.observe(above, Math.floor);
    const nowMs = Math.floor(this.#clock.now() - errorMs);
    this.latest = Math.max(this.latest + 1, nowMs * PER_MS);
    return Math.max(this.latest, above + 1);
  }

  /**
   * Like `issue`, for a node that should not write while its clock is wrong.
   * @throws {KvError} `KV_REJECTED` if the local clock is too far ahead of a majority
   */
  next(above: number): number {
    const aheadMs = this.#errorMs();
    if (aheadMs <= 0) return this.issue(above, aheadMs);
    const cause = `this node's clock is ${aheadMs} ms ahead of the cluster`;
    const limit = `maxClockOffsetMs is ${this.#maxOffsetMs}`;
    throw new KvError('KV_REJECTED', `${cause} (${limit}); correct the clock`);
  }

  /** Whether `next` would throw. */
  isAhead(): boolean {
    return this.#errorMs() > 0;
  }

  /** This node's clock if a majority disagrees with it, or else the peers that disagree with it. */
  problems(): KvProblem[] {
    const describe = (clock: string, offsetMs: number, reference: string): KvProblem => ({
      kind: 'clock-skew',
      message: `${clock} is ${Math.abs(offsetMs)} ms ${offsetMs > 0 ? 'ahead of' : 'behind'} ${reference} (maxClockOffsetMs is ${this.#maxOffsetMs})`,
      remedy: 'correct the wrong clock',
    });
    const errorMs = this.#errorMs();
    if (errorMs !== 0) return [describe("this node's clock", errorMs, 'the cluster')];
    const ownLead = this.#clock.now() - this.#clock.monotonic();
    return [...this.#leads].flatMap(([node, lead]) => {
      const offsetMs = Math.round(lead - ownLead);
      if (Math.abs(offsetMs) <= this.#maxOffsetMs) return [];
      return { ...describe(`the clock of ${node}`, offsetMs, "this node's"), node };
    });
  }

  #isAhead(stamp: number, round: (index: number) => number): boolean {
    return stamp / PER_MS > this.#median(round) + this.#maxOffsetMs;
  }

  /** How far the local clock is ahead of (or behind) a strict majority; 0 within the limit. */
  #errorMs(): number {
    const nowMs = this.#clock.now();
    const monotonic = this.#clock.monotonic();
    const aheadMs = Math.round(nowMs - this.#median(Math.ceil, nowMs, monotonic));
    if (aheadMs > this.#maxOffsetMs) return aheadMs;
    const behindMs = Math.round(this.#median(Math.floor, nowMs, monotonic) - nowMs);
    return behindMs > this.#maxOffsetMs ? -behindMs : 0;
  }

  /** The median of all wall clocks. `round` picks a side if their number is even. */
  #median(
    round: (index: number) => number,
    nowMs = this.#clock.now(),
    monotonic = this.#clock.monotonic(),
  ): number {
    this.#sorted ??= [...this.#leads.values()].sort((a, b) => a - b);
    const index = round(this.#sorted.length / 2);
    const below = (this.#sorted[index - 1] ?? Number.NEGATIVE_INFINITY) + monotonic;
    const above = (this.#sorted[index] ?? Number.POSITIVE_INFINITY) + monotonic;
    return Math.min(Math.max(nowMs, below), above);
  }
}
