/**
 * Hybrid timestamps as single safe integers (1024 per millisecond), with a plausibility check
 * against the median clock of the cluster. A local check alone could not tell which clock is wrong.
 */
import type { Clock } from '@ds/clock';
import { KvError } from '@ds/kv';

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
    if (stamp / PER_MS > this.#median(round) + this.#maxOffsetMs) return false;
    this.latest = stamp;
    return true;
  }

  /**
   * Issues a timestamp above `above` and all earlier ones.
   * @throws {KvError} `KV_REJECTED` if the local clock or `above` is too far ahead
   */
  next(above: number): number {
    const nowMs = Math.floor(this.#clock.now());
    const aheadMs = Math.round(nowMs - this.#median(Math.floor));
    if (aheadMs > this.#maxOffsetMs || !this.observe(above)) {
      const cause =
        aheadMs > this.#maxOffsetMs
          ? `this node's clock is ${aheadMs} ms ahead of the cluster`
          : `the key has a timestamp of ${Math.floor(above / PER_MS)} ms, in the future`;
      const limit = `maxClockOffsetMs is ${this.#maxOffsetMs}`;
      throw new KvError('KV_REJECTED', `${cause} (${limit}); correct the clock`);
    }
    this.latest = Math.max(this.latest + 1, nowMs * PER_MS);
    return this.latest;
  }

  /** The median of all wall clocks. `round` picks a side if their number is even. */
  #median(round: (index: number) => number): number {
    this.#sorted ??= [...this.#leads.values()].sort((a, b) => a - b);
    const index = round(this.#sorted.length / 2);
    const monotonic = this.#clock.monotonic();
    const below = (this.#sorted[index - 1] ?? Number.NEGATIVE_INFINITY) + monotonic;
    const above = (this.#sorted[index] ?? Number.POSITIVE_INFINITY) + monotonic;
    return Math.min(Math.max(this.#clock.now(), below), above);
  }
}
