/**
 * The expiry times that a transaction's reads show for its own puts.
 *
 * A TTL starts at the commit, by the leader's clock, so its end is not known yet. A read shows the
 * time as if the attempt had committed at its first read of such a put. All its reads thus agree,
 * and the stored time is no earlier, apart from the skew of the clocks.
 */
import type { Clock } from '@ds/clock';
import type { Item } from '../format/items.ts';
import type { Mutation } from '../format/operations.ts';

export class OwnExpiries {
  readonly #clock: Clock;
  /** By write, not by key, because a read must not see the writes that follow its call. */
  readonly #keepers = new Set<Mutation>();
  #startMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Notes that `write` keeps the expiry time of the stored item. */
  keep(write: Mutation): void {
    this.#keepers.add(write);
  }

  /** Whether the expiry time of `write` depends on the stored item. */
  keeps(write: Mutation): boolean {
    return this.#keepers.has(write);
  }

  /** 0 if the key will not expire. */
  expiryOf(write: Mutation, stored: Item | undefined): number {
    if (stored?.expiresAtMs && this.keeps(write)) return stored.expiresAtMs;
    if (write.ttlMs === 0) return 0;
    this.#startMs ??= Math.floor(this.#clock.now());
    return this.#startMs + write.ttlMs;
  }
}
