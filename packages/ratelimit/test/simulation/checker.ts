/**
 * Checks the bound of docs/distributed.md: no interval allows more than the burst, plus its refill,
 * plus the tokens on lease at its start. Refunded requests count as not allowed.
 */
export class Violation extends Error {
  readonly decisions: number;

  /** @param decisions how many had been made by then */
  constructor(message: string, decisions: number) {
    super(message);
    this.decisions = decisions;
  }
}

interface Instant {
  readonly atMs: number;
  /** Cost allowed at this instant, minus refunds. */
  taken: number;
  /** On lease afterwards. */
  left: number;
}

export interface Rule {
  readonly limit: number;
  readonly windowMs: number;
  readonly burst: number;
  readonly newOwner: 'full' | 'empty';
  /** No leases are granted before this time. */
  readonly opensAtMs: number;
}

/** Clocks run up to a thousandth too fast, on both ends. */
const PACE = 1.003;

export class BoundChecker {
  readonly #rule: Rule;
  readonly #instants: Instant[] = [];
  #allowed = 0;
  #refused = 0;
  #owners = 0;
  unavailable = 0;
  refunds = 0;

  constructor(rule: Rule) {
    this.#rule = rule;
  }

  /** Records a possible ownership change or owner restart. */
  opened(): void {
    this.#owners += 1;
  }

  decided(atMs: number, taken: number, onLease: number): void {
    if (taken === 0) {
      this.#refused += 1;
      return;
    }
    this.#allowed += 1;
    this.#note(atMs, taken, onLease);
  }

  /** Records a refund whose tokens can be spent again. */
  refunded(atMs: number, cost: number, onLease: number): void {
    this.refunds += 1;
    this.#note(atMs, -cost, onLease);
  }

  #note(atMs: number, taken: number, onLease: number): void {
    const last = this.#instants.at(-1);
    if (last?.atMs === atMs) {
      last.taken += taken;
      last.left = Math.max(last.left, onLease);
    } else {
      this.#instants.push({ atMs, taken, left: onLease });
    }
  }

  check(endMs: number): void {
    const { limit, windowMs, burst, newOwner, opensAtMs } = this.#rule;
    const perMs = (limit / windowMs) * PACE;
    const total = this.#instants.reduce((sum, { taken }) => sum + taken, 0);
    if (newOwner === 'full') {
      const most = burst * (1 + this.#owners) + perMs * endMs;
      if (total > most) this.#fail(`allowed ${total} in all, and may at most ${most}`);
      return;
    }
    let before = 0;
    // The first owner starts at `opensAtMs` with an empty bucket, which removes one burst.
    let least = { value: -burst - perMs * opensAtMs, atMs: opensAtMs, onLease: 0 };
    for (const { atMs, taken, left } of this.#instants) {
      const onLease = left + taken;
      const value = onLease + before - perMs * atMs;
      if (value < least.value) least = { value, atMs, onLease };
      before += taken;
      const excess = before - perMs * atMs - burst - least.value;
      if (excess > 1) {
        this.#fail(
          `from ${least.atMs} to ${atMs} ms ${excess.toFixed(1)} too many were allowed, with ` +
            `${least.onLease} on lease at first; ${JSON.stringify(this.#rule)}`,
        );
      }
    }
  }

  #fail(message: string): never {
    throw new Violation(message, this.#allowed + this.#refused);
  }

  counts(): {
    readonly allowed: number;
    readonly refused: number;
    readonly unavailable: number;
    readonly refunds: number;
    readonly maxOnLease: number;
  } {
    const maxOnLease = Math.max(0, ...this.#instants.map(({ left, taken }) => left + taken));
    const { unavailable, refunds } = this;
    return { allowed: this.#allowed, refused: this.#refused, unavailable, refunds, maxOnLease };
  }
}
