/**
 * Remembers the cost that each key was recently charged and has not got back, by what became of the
 * call. sent-decisions.ts decides from it which refunds a server is owed.
 *
 * Most decisions are never followed by a refund, so only their age can remove them. They are kept in
 * two generations, and the older one is dropped as a whole.
 *
 * Cost: amortized O(1). It holds the decisions of one to two minutes, and at most 10,000 of them.
 */
import { RESERVED_MS } from './reservations.ts';

/**
 * What became of a call that charged a key:
 * - `sent`: the server has counted it, or will when it catches up.
 * - `unanswered`: the same, but the call failed, and a built-in fallback has admitted the request.
 * - `heldBack`: the server never got it, and the fallback has admitted the request.
 */
export type Outcome = 'sent' | 'unanswered' | 'heldBack';

type Costs = Record<Outcome, number>;

/**
 * A refund does not name its decision. It is matched first with the cost that the server is least
 * likely to have, so that in doubt the server keeps its count.
 */
const REFUND_ORDER: readonly Outcome[] = ['heldBack', 'unanswered', 'sent'];
const GENERATION_MS = RESERVED_MS;
const MAX_GENERATION_SIZE = 5_000;

class Generation {
  readonly #costs = new Map<string, Costs>();
  /** Sent cost enters the map at the next lookup, so a limiter that only decides hashes no keys. */
  readonly #appendedKeys: string[] = [];
  readonly #appendedCosts: number[] = [];

  get size(): number {
    return this.#costs.size + this.#appendedKeys.length;
  }

  appendSent(key: string, cost: number): void {
    this.#appendedKeys.push(key);
    this.#appendedCosts.push(cost);
  }

  find(key: string): Costs | undefined {
    while (this.#appendedKeys.length > 0) {
      const costs = this.findOrCreate(this.#appendedKeys.pop()!);
      costs.sent += this.#appendedCosts.pop()!;
    }
    return this.#costs.get(key);
  }

  findOrCreate(key: string): Costs {
    const costs = this.#costs.get(key) ?? { sent: 0, unanswered: 0, heldBack: 0 };
    this.#costs.set(key, costs);
    return costs;
  }

  delete(key: string): void {
    this.#costs.delete(key);
  }
}

export class CostLedger {
  #current = new Generation();
  #previous = new Generation();
  #currentSinceMs = Number.NEGATIVE_INFINITY;

  add(key: string, cost: number, outcome: Outcome, nowMs: number): void {
    this.#forgetOld(nowMs);
    if (outcome === 'sent') {
      this.#current.appendSent(key, cost);
    } else if (outcome === 'unanswered') {
      this.#current.findOrCreate(key).unanswered += cost;
    } else {
      // Held-back cost only keeps its refund from being matched with sent cost. A key without any
      // needs no entry, so the flood of an outage does not displace the entries that matter.
      const newest = this.#costsOf(key).at(-1);
      if (newest !== undefined) newest.heldBack += cost;
    }
  }

  /** Deducts a refund. Returns the outcome of the call that it is matched with, if there is one. */
  deduct(key: string, cost: number, nowMs: number): Outcome | undefined {
    if (cost === 0) return undefined;
    this.#forgetOld(nowMs);
    const entries = this.#costsOf(key);

    for (const outcome of REFUND_ORDER) {
      const oldest = entries.find((costs) => costs[outcome] >= cost);
      if (oldest === undefined) continue;
      oldest[outcome] -= cost;
      return outcome;
    }
    return undefined;
  }

  /** Forgets a key. Returns the cost that the server may have counted for it. */
  clear(key: string, nowMs: number): number {
    this.#forgetOld(nowMs);
    const entries = this.#costsOf(key);
    this.#previous.delete(key);
    this.#current.delete(key);
    return entries.reduce((sum, { sent, unanswered }) => sum + sent + unanswered, 0);
  }

  /** Returns the key's entries, the older one first. */
  #costsOf(key: string): Costs[] {
    return [this.#previous.find(key), this.#current.find(key)].filter((each) => each !== undefined);
  }

  #forgetOld(nowMs: number): void {
    const ageMs = nowMs - this.#currentSinceMs;
    if (ageMs < GENERATION_MS && this.#current.size < MAX_GENERATION_SIZE) return;

    this.#previous = ageMs < 2 * GENERATION_MS ? this.#current : new Generation();
    this.#current = new Generation();
    this.#currentSinceMs = nowMs;
  }
}
