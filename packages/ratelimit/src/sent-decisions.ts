/**
 * Sends the refund, penalty or reset of a decision whenever that decision was sent.
 *
 * During an outage a limiter *holds back* most calls, or they would pile up in its client. But a slow
 * server still applies the decisions that were sent, however late. If their resets were held back,
 * valid logins would add up to a block. Sending all updates would be wrong too: the refund of a
 * decision that the server never got would cancel the count of a wrong password.
 *
 * Invariant: at most two held-back updates are sent for each call that was sent, so a dead server
 * causes no growing queue. Cost: amortized O(1), and memory for the decisions of about two minutes.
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
  /** Whether a penalty has followed the latest of them. */
  isPenalized: boolean;
  /** The cost that the fallback admitted without the server's knowledge, and when it last did. */
  unsentCost: number;
  unsentAtMs: number;
}

const MAX_GENERATION_SIZE = 5_000;

/** The decisions of up to {@link RESERVED_MS}, which are forgotten together. */
class Generation {
  /** Keys get their records at the next lookup, so a limiter that only decides needs no hashing. */
  readonly unrecorded: string[] = [];
  readonly records = new Map<string, KeyRecord>();

  find(key: string): KeyRecord | undefined {
    for (const sent of this.unrecorded) {
      const record = this.ensure(sent);
      record.open += 1;
      record.isPenalized = false;
    }
    this.unrecorded.length = 0;
    return this.records.get(key);
  }

  ensure(key: string): KeyRecord {
    const record = this.records.get(key) ?? {
      open: 0,
      isPenalized: false,
      unsentCost: 0,
      unsentAtMs: 0,
    };
    this.records.set(key, record);
    return record;
  }
}

export class SentDecisions {
  #current = new Generation();
  #previous = new Generation();
  #currentSinceMs = Number.NEGATIVE_INFINITY;

  /** Records a `decide` or `peek` that was sent, whether or not it was answered. */
  noteSent(key: string, nowMs: number): void {
    this.#forgetOld(nowMs);
    this.#current.unrecorded.push(key);
  }

  /** Records the cost that the fallback admitted for a decision that was held back. */
  noteHeldBack(key: string, cost: number, nowMs: number): void {
    const [record] = this.#recordsOf(key, nowMs);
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
      if (!delivery.isHeldBack && update.operation === 'penalize') this.#current.ensure(update.key);
    }
  }

  /** Returns whether the update follows a call that was sent, and records it as done. */
  #takeOwed({ operation, key, amount }: Update, nowMs: number): boolean {
    const records = this.#recordsOf(key, nowMs);
    if (records.length === 0 || operation === 'block') return false;

    if (operation === 'reset') {
      this.#current.records.delete(key);
      this.#previous.records.delete(key);
      return true;
    }

    // A refund does not name its decision. In doubt, the server keeps its count.
    const unsent = records.find((record) => amount <= unsentCostOf(record, nowMs));
    if (operation === 'refund' && unsent) {
      unsent.unsentCost -= amount;
      return false;
    }

    // Further penalties may be retries, or those of the whole outage, which would apply all together.
    if (operation === 'penalize') {
      if (records[0]!.isPenalized) return false;
      records[0]!.isPenalized = true;
    }

    const sent = records.findLast(({ open }) => open > 0);
    if (sent === undefined) return false;
    sent.open -= 1;
    return true;
  }

  /** Returns the key's records, the newer one first. */
  #recordsOf(key: string, nowMs: number): KeyRecord[] {
    this.#forgetOld(nowMs);
    return [this.#current.find(key), this.#previous.find(key)].filter((each) => each !== undefined);
  }

  /** Most decisions are never followed by an update, so only their age can end them. */
  #forgetOld(nowMs: number): void {
    const ageMs = nowMs - this.#currentSinceMs;
    const { unrecorded, records } = this.#current;
    if (ageMs < RESERVED_MS && unrecorded.length + records.size < MAX_GENERATION_SIZE) return;

    this.#previous = ageMs < 2 * RESERVED_MS ? this.#current : new Generation();
    this.#current = new Generation();
    this.#currentSinceMs = nowMs;
  }
}

/** Like a reservation, an old request is taken to have ended without a refund. */
function unsentCostOf({ unsentCost, unsentAtMs }: KeyRecord, nowMs: number): number {
  return nowMs - unsentAtMs < RESERVED_MS ? unsentCost : 0;
}
