/**
 * Sends the refund, penalty or reset of a decision whenever that decision was sent.
 *
 * During an outage a limiter *holds back* most calls, or they would pile up in its client. But a slow
 * server still applies the decisions that were sent, however late. If their resets were held back,
 * valid logins would add up to a block. Sending all updates would be wrong too: the refund of a
 * decision that the server never got would cancel the count of a wrong password.
 *
 * Invariant: at most two held-back updates are sent for each call that was sent, so a dead server
 * causes no growing queue. Cost: amortized O(1), and a record for each recently used key.
 */
import type { Update } from './fallback.ts';
import { RESERVED_MS } from './reservations.ts';

/** Tells the caller of a failed call what became of it. @private */
export interface Delivery {
  /** Set by the backend if the call failed without being sent. */
  isHeldBack: boolean;
}

/** It exists if the server may have counted something for the key since its last reset. */
interface KeyRecord {
  /** The decisions that were sent, less the refunds and penalties that followed. */
  open: number;
  /** The cost that the fallback admitted without the server's knowledge, and when it last did. */
  unsentCost: number;
  unsentAtMs: number;
}

const KEYS_PER_GENERATION = 5_000;

export class SentDecisions {
  /**
   * A ring buffer of the keys of the latest decisions. They get their records only when one is looked
   * up, so a limiter that only decides pays for no hash table.
   */
  readonly #unrecorded: string[] = [];
  #unrecordedCount = 0;
  /** Old records are dropped a generation at a time, as in redis/deny-cache.ts. */
  #current = new Map<string, KeyRecord>();
  #previous = new Map<string, KeyRecord>();

  /** Records a `decide` or `peek` that was sent, whether or not it was answered. */
  noteSent(key: string): void {
    this.#unrecorded[this.#unrecordedCount % KEYS_PER_GENERATION] = key;
    this.#unrecordedCount += 1;
  }

  /** Records the cost that the fallback admitted for a decision that was held back. */
  noteHeldBack(key: string, cost: number, nowMs: number): void {
    const record = this.#find(key);
    if (record === undefined || cost === 0) return;
    record.unsentCost = unsentCostOf(record, nowMs) + cost;
    record.unsentAtMs = nowMs;
  }

  /**
   * Sends an update, and settles as `send` does.
   * @param sendAnyway sends it despite an outage, without waiting for the answer
   */
  async sendUpdate(
    update: Update,
    nowMs: number,
    send: (delivery: Delivery) => Promise<unknown>,
    sendAnyway: () => void,
  ): Promise<void> {
    const isOwed = this.#takeOwed(update, nowMs);
    const delivery = { isHeldBack: false };
    try {
      await send(delivery);
    } finally {
      if (delivery.isHeldBack && isOwed) sendAnyway();
      if (!delivery.isHeldBack && update.operation === 'penalize') this.#touch(update.key);
    }
  }

  /** Returns whether the update follows a call that was sent, and records it as done. */
  #takeOwed({ operation, key, amount }: Update, nowMs: number): boolean {
    const record = this.#find(key);
    if (record === undefined || operation === 'block') return false;

    if (operation === 'reset') {
      this.#current.delete(key);
      this.#previous.delete(key);
      return true;
    }

    // A refund does not name its decision. In doubt, the server keeps its count.
    if (operation === 'refund' && amount <= unsentCostOf(record, nowMs)) {
      record.unsentCost -= amount;
      return false;
    }

    if (record.open === 0) return false;
    record.open -= 1;
    return true;
  }

  #find(key: string): KeyRecord | undefined {
    const count = Math.min(this.#unrecordedCount, KEYS_PER_GENERATION);
    for (let at = 0; at < count; at += 1) this.#touch(this.#unrecorded[at]!).open += 1;
    this.#unrecordedCount = 0;

    return this.#current.get(key) ?? this.#previous.get(key);
  }

  /** Returns the key's record, in the current generation. */
  #touch(key: string): KeyRecord {
    const recent = this.#current.get(key);
    if (recent !== undefined) return recent;

    const record = this.#previous.get(key) ?? { open: 0, unsentCost: 0, unsentAtMs: 0 };
    if (this.#current.size >= KEYS_PER_GENERATION) {
      this.#previous = this.#current;
      this.#current = new Map();
    }
    this.#current.set(key, record);
    return record;
  }
}

/** Like a reservation, an old request is taken to have ended without a refund. */
function unsentCostOf({ unsentCost, unsentAtMs }: KeyRecord, nowMs: number): number {
  return nowMs - unsentAtMs < RESERVED_MS ? unsentCost : 0;
}
