/**
 * Returns cost to a server that has counted it, although an outage keeps calls from being sent.
 *
 * During an outage a limiter *holds back* its calls: it rejects them without sending them, or they
 * would pile up in its client. But a slow server still applies the decisions that were sent before,
 * however late. Take a login that calls `decide`, and `reset` after the right password. The decision
 * times out and is counted late, and the reset is held back. A few valid logins would add up to a
 * block. So these refunds are sent despite the outage, once each and without confirmation:
 *
 * 1. For a request that the fallback has turned away, if the server then allows it.
 * 2. For a `refund` of a decision that timed out. That `refund` resolves.
 * 3. For a `refund` of any other sent decision, if its caller asks through {@link SEND_ANYWAY}, as
 *    the middleware does. That `refund` rejects.
 * 4. For a `reset`: all the cost that this limiter has sent for the key. The reset itself is not
 *    sent, because it could lift a block that another process sets before it arrives.
 *
 * Invariants:
 * - Only cost that was sent is returned. So a dead server causes no growing queue, and the refund of
 *   a decision that the server never got cannot cancel the count of a wrong password.
 * - A held-back refund is either sent and resolves, or is not sent and rejects, so a retry is safe.
 */
import type { Clock } from '@ds/clock';
import { CostLedger } from './cost-ledger.ts';
import { RateLimitError } from './errors.ts';
import { isOutage, type Update } from './fallback.ts';
import type { Decision } from './limiter.ts';
import { SEND_ANYWAY } from './reservations.ts';

/** Tells the caller of a failed call what became of it. */
export interface Delivery {
  /** Set by the backend if the server will never apply the call, as when it was not sent. */
  isHeldBack: boolean;
  /** May be set for a decision that was sent. Resolves to whether the server allowed it after all. */
  isAllowedLate?: Promise<boolean> | undefined;
}

type Send = (delivery: Delivery) => Promise<unknown>;

export interface SentDecisionsOptions {
  readonly clock: Pick<Clock, 'monotonic'>;
  /** Sends a refund despite an outage, without waiting for the answer. */
  readonly refundAnyway: (key: string, cost: number) => void;
  readonly hasCustomFallback: boolean;
}

export class SentDecisions {
  readonly #ledger = new CostLedger();
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #refundAnyway: (key: string, cost: number) => void;
  readonly #hasCustomFallback: boolean;

  constructor(options: SentDecisionsOptions) {
    this.#clock = options.clock;
    this.#refundAnyway = options.refundAnyway;
    this.#hasCustomFallback = options.hasCustomFallback;
  }

  /** Records cost that the server has allowed. */
  noteAllowed(key: string, cost: number, nowMs: number = this.#clock.monotonic()): void {
    this.#ledger.add(key, cost, 'sent', nowMs);
  }

  /** Records what the fallback makes of a decision whose call has failed. Settles as `deciding` does. */
  async followFallback<Answer extends Decision>(
    key: string,
    cost: number,
    delivery: Delivery,
    deciding: Promise<Answer>,
  ): Promise<Answer> {
    let isAdmitted = false;
    try {
      const decision = await deciding;
      isAdmitted = decision.allowed;
      return decision;
    } finally {
      if (isAdmitted) this.#noteAdmitted(key, cost, delivery);
      else this.#refundIfAllowedLate(key, cost, delivery);
    }
  }

  /** Sends an update. It settles as `send` does, except in case 2. */
  async sendUpdate({ operation, key, amount }: Update, send: Send): Promise<void> {
    if (operation === 'refund') await this.#sendRefund(key, amount, send);
    else if (operation === 'reset') await this.#sendReset(key, send);
    else if (operation === 'penalize') await this.#sendPenalty(key, amount, send);
    else await send({ isHeldBack: false });
  }

  #noteAdmitted(key: string, cost: number, { isHeldBack }: Delivery): void {
    // A program may refund its own fallback when `refund` rejects, so case 2 must not apply to it.
    const ifSent = this.#hasCustomFallback ? 'sent' : 'unanswered';
    this.#ledger.add(key, cost, isHeldBack ? 'heldBack' : ifSent, this.#clock.monotonic());
  }

  /** Case 1. A request that was turned away consumes nothing, and its caller will not refund it. */
  #refundIfAllowedLate(key: string, cost: number, { isAllowedLate }: Delivery): void {
    void isAllowedLate?.then((isCounted) => {
      if (isCounted) this.#refundAnyway(key, cost);
    });
  }

  async #sendRefund(key: string, cost: number, send: Send): Promise<void> {
    const outcome = this.#ledger.deduct(key, cost, this.#clock.monotonic());
    const delivery = { isHeldBack: false };
    try {
      await send(delivery);
    } catch (error) {
      if (!delivery.isHeldBack || !isOutage(error)) throw error;

      // Case 2. The fallback has decided and refunded this request, and the server follows it.
      if (outcome === 'unanswered') return this.#refundAnyway(key, cost);
      // Case 3. An unconfirmed refund may get lost, so the caller chooses between it and a retry.
      if (outcome === 'sent') throw withSendAnyway(error, () => this.#refundAnyway(key, cost));
      throw error;
    }
  }

  /** Case 4. */
  async #sendReset(key: string, send: Send): Promise<void> {
    const sentCost = this.#ledger.clear(key, this.#clock.monotonic());
    const delivery = { isHeldBack: false };
    try {
      await send(delivery);
    } catch (error) {
      if (delivery.isHeldBack && isOutage(error) && sentCost > 0) this.#refundAnyway(key, sentCost);
      throw error;
    }
  }

  /** A penalty that was sent counts like a decision, even if its call fails. */
  async #sendPenalty(key: string, cost: number, send: Send): Promise<void> {
    const delivery = { isHeldBack: false };
    try {
      await send(delivery);
    } finally {
      if (!delivery.isHeldBack) this.noteAllowed(key, cost);
    }
  }
}

/** Copies the error, because a backend may reject many calls with the same one. */
function withSendAnyway(error: RateLimitError, sendAnyway: () => void): RateLimitError {
  const copy = new RateLimitError(error.code, error.message, { cause: error.cause });
  return Object.defineProperty(copy, SEND_ANYWAY, { value: sendAnyway });
}
