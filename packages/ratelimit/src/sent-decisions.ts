/**
 * Returns cost to a server that has counted it, when an outage keeps a refund or reset from being sent.
 *
 * During an outage a limiter *holds back* most calls, or they would pile up in its client. But a slow
 * server still applies the decisions that were sent, however late. If it got nothing back, valid
 * logins would add up to a block.
 *
 * Invariants:
 * 1. Only cost that was sent is returned. So a dead server causes no growing queue, and the refund of
 *    a decision that the server never got cannot cancel the count of a wrong password.
 * 2. A held-back refund is either sent and resolves, or is not sent and rejects, so a retry is safe.
 * 3. A held-back reset is sent as a refund, which cannot lift a block that is set before it arrives.
 *
 * Cost: amortized O(1), and memory for the decisions of about two minutes.
 */
import { RateLimitError } from './errors.ts';
import { isOutage, type Update } from './fallback.ts';
import { RESERVED_MS, SEND_ANYWAY } from './reservations.ts';

/** Tells the caller of a failed call what became of it. @private */
export interface Delivery {
  /** Set by the backend if the call failed without being sent. */
  isHeldBack: boolean;
}

/** The cost that a key was charged and has not got back, by what became of the call. */
interface Costs {
  sent: number;
  /** Sent too, but decided by a built-in fallback. */
  unanswered: number;
  heldBack: number;
}

const MAX_GENERATION_SIZE = 5_000;

/** The decisions of up to {@link RESERVED_MS}, which are forgotten together. */
class Generation {
  /** Keys get their records at the next lookup, so a limiter that only decides needs no hashing. */
  readonly unrecordedKeys: string[] = [];
  readonly unrecordedCosts: number[] = [];
  readonly records = new Map<string, Costs>();

  find(key: string): Costs | undefined {
    while (this.unrecordedKeys.length > 0) {
      this.ensure(this.unrecordedKeys.pop()!).sent += this.unrecordedCosts.pop()!;
    }
    return this.records.get(key);
  }

  ensure(key: string): Costs {
    const record = this.records.get(key) ?? { sent: 0, unanswered: 0, heldBack: 0 };
    this.records.set(key, record);
    return record;
  }
}

export class SentDecisions {
  readonly #refundAnyway: (key: string, cost: number) => void;
  readonly #hasCustomFallback: boolean;
  #current = new Generation();
  #previous = new Generation();
  #currentSinceMs = Number.NEGATIVE_INFINITY;

  constructor(options: {
    /** Sends a refund despite an outage, without waiting for the answer. */
    readonly refundAnyway: (key: string, cost: number) => void;
    readonly hasCustomFallback: boolean;
  }) {
    this.#refundAnyway = options.refundAnyway;
    this.#hasCustomFallback = options.hasCustomFallback;
  }

  /** Records cost that the server was sent, and has not denied. */
  noteSent(key: string, cost: number, nowMs: number): void {
    this.#forgetOld(nowMs);
    this.#current.unrecordedKeys.push(key);
    this.#current.unrecordedCosts.push(cost);
  }

  /** Records cost that the fallback has admitted. */
  noteFallback(key: string, cost: number, { isHeldBack }: Delivery, nowMs: number): void {
    const [newest] = this.#recordsOf(key, nowMs);
    if (isHeldBack) {
      if (newest !== undefined) newest.heldBack += cost;
      return;
    }

    // A program may refund its own fallback when `refund` rejects, so that call must not resolve.
    this.#current.ensure(key)[this.#hasCustomFallback ? 'sent' : 'unanswered'] += cost;
  }

  /** Sends an update. It settles as `send` does, except for a refund that is sent anyway. */
  async sendUpdate(
    { operation, key, amount }: Update,
    nowMs: number,
    send: (delivery: Delivery) => Promise<unknown>,
  ): Promise<void> {
    const refunded = operation === 'refund' ? this.#takeCost(key, amount, nowMs) : undefined;
    const resetCost = operation === 'reset' ? this.#takeAllSent(key, nowMs) : 0;
    const delivery = { isHeldBack: false };
    try {
      await send(delivery);
    } catch (error) {
      if (!delivery.isHeldBack || !isOutage(error)) throw error;
      if (resetCost > 0) this.#refundAnyway(key, resetCost);

      // The fallback has decided and refunded this request. The refund follows it to the server.
      if (refunded === 'unanswered') return this.#refundAnyway(key, amount);
      if (refunded !== 'sent') throw error;

      // This cost is counted and a refund may get lost, so the caller chooses whether to retry.
      // The error is copied, because a backend may reject many calls with the same one.
      const own = new RateLimitError(error.code, error.message, { cause: error.cause });
      throw Object.defineProperty(own, SEND_ANYWAY, {
        value: () => this.#refundAnyway(key, amount),
      });
    } finally {
      if (operation === 'penalize' && !delivery.isHeldBack) this.noteSent(key, amount, nowMs);
    }
  }

  /** Deducts a refund, and returns from which cost. */
  #takeCost(key: string, cost: number, nowMs: number): keyof Costs | undefined {
    if (cost === 0) return undefined;
    const records = this.#recordsOf(key, nowMs);

    // A refund does not name its decision. In doubt, the server keeps its count.
    for (const kind of ['heldBack', 'unanswered', 'sent'] as const) {
      const record = records.findLast((costs) => costs[kind] >= cost);
      if (record === undefined) continue;
      record[kind] -= cost;
      return kind;
    }
    return undefined;
  }

  /** Forgets a key, and returns the cost that the server may have counted for it. */
  #takeAllSent(key: string, nowMs: number): number {
    const records = this.#recordsOf(key, nowMs);
    this.#current.records.delete(key);
    this.#previous.records.delete(key);
    return records.reduce((sum, { sent, unanswered }) => sum + sent + unanswered, 0);
  }

  /** Returns the key's records, the newer one first. */
  #recordsOf(key: string, nowMs: number): Costs[] {
    this.#forgetOld(nowMs);
    return [this.#current.find(key), this.#previous.find(key)].filter((each) => each !== undefined);
  }

  /** Most decisions are never followed by an update, so only their age can end them. */
  #forgetOld(nowMs: number): void {
    const ageMs = nowMs - this.#currentSinceMs;
    const { unrecordedKeys, records } = this.#current;
    if (ageMs < RESERVED_MS && unrecordedKeys.length + records.size < MAX_GENERATION_SIZE) return;

    this.#previous = ageMs < 2 * RESERVED_MS ? this.#current : new Generation();
    this.#current = new Generation();
    this.#currentSinceMs = nowMs;
  }
}
