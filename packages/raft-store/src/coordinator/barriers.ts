/**
 * The barriers that pause writes during one attempt at a consistent snapshot (cut.ts).
 *
 * A barrier is a prepared part of a transaction that read-locks all keys of a shard. It bypasses
 * the queue of claims, and does not conflict with the parts that are already prepared. Its
 * transaction declares a second part on the same shard, which is never sent. The transaction can
 * therefore never commit, and can only be aborted. The leader refuses a new barrier while a writer
 * that an earlier one has held back is still waiting for its turn.
 *
 * Barriers are leased. The coordinator renews them by adding further ones, and a shard's janitor
 * aborts them all once none has arrived for the term of the lease. Renewals do not wait for each
 * other, so each batch of the coordinator carries one, however slowly the shard commits.
 *
 * Safety does not depend on time: a cut counts only if each shard's first barrier was still in place.
 */

import type { Timer } from '@ds/clock';
import type { Layout } from '../format/config.ts';
import { SPACE, spanOf } from '../format/keys.ts';
import { BYPASS_CLAIMS, type Commit, type Operation, UNCHECKED } from '../format/operations.ts';
import { ABORTED } from '../format/outcomes.ts';
import { commitOf } from './plan.ts';
import type { Router } from './router.ts';

export interface Lease {
  /** Shared by the barriers of one attempt. */
  readonly holder: string;
  readonly termMs: number;
}

const RENEW_MS = 500;
/** The transaction id of a barrier is `holder/term/serial`. No other id has a slash. */
const BARRIER_ID = /^([^/]+)\/(\d{1,4})\/\d+$/;

/** Undefined unless the transaction is a barrier. */
export function leaseOf(transactionId: string): Lease | undefined {
  const match = BARRIER_ID.exec(transactionId);
  return match ? { holder: match[1]!, termMs: Number(match[2]) } : undefined;
}

/** Whether the commit raises a barrier, rather than renewing one. */
export function isFirstBarrier({ transaction }: Commit): boolean {
  return transaction?.id.endsWith('/0') === true;
}

export class Barriers {
  readonly #router: Router;
  readonly #layout: Layout;
  readonly #idPrefix: string;
  /** The first barrier, and its renewals. */
  readonly #ids: string[] = [];
  #renewal: Timer | undefined;

  /** @param termMs below 10 s */
  constructor(router: Router, layout: Layout, termMs: number) {
    this.#router = router;
    this.#layout = layout;
    this.#idPrefix = `${router.newTransactionId()}/${Math.ceil(termMs)}`;
  }

  /** Resolves with whether every shard has its barrier. They are renewed until `remove`. */
  raise(signal: AbortSignal): Promise<boolean> {
    const id = `${this.#idPrefix}/${this.#ids.length}`;
    this.#ids.push(id);
    this.#renewal?.cancel();
    this.#renewal = this.#router.clock.setTimer(RENEW_MS, () => {
      // If a failed renewal ends the lease, `remove` reports that.
      if (!signal.aborted) void this.raise(signal);
    });
    const spans = [{ ...spanOf(SPACE.data), count: UNCHECKED, sequence: 0 }];
    const plan = { checks: [], writes: [], layoutEpoch: this.#layout.epoch };
    return this.#onEveryShard((shard) => {
      const part = { shard, checks: [], writes: [], spans };
      const transaction = { id, part: 0, participants: [shard, shard] };
      return this.#isPrepared(shard, commitOf(plan, part, BYPASS_CLAIMS, transaction), signal);
    });
  }

  /** Resolves with whether every shard was locked until now. Never rejects. */
  remove(): Promise<boolean> {
    this.#renewal?.cancel();
    return this.#onEveryShard(async (shard) => {
      const [wasFirstInPlace] = await Promise.all(this.#ids.map((id) => this.#abort(shard, id)));
      return wasFirstInPlace === true;
    });
  }

  /**
   * Aborts a barrier, and resolves with whether it was still in place. The inquiry and the abort
   * share one log entry. If the barrier is still in transit, the inquiry also makes the shard
   * refuse it when it arrives.
   */
  async #abort(shard: number, id: string): Promise<boolean> {
    const { batcher } = this.#router.route(shard);
    const [wasInPlace] = await Promise.all([
      this.#isPrepared(shard, { type: 'inquire', id, part: 0 }),
      batcher.submit(
        { type: 'resolve', id, part: 0, resolution: ABORTED },
        this.#router.begin().deadlineMs,
      ),
    ]);
    batcher.defer({ type: 'forget', id, part: 0 });
    return wasInPlace;
  }

  async #isPrepared(shard: number, operation: Operation, signal?: AbortSignal): Promise<boolean> {
    const { batcher } = this.#router.route(shard);
    const { status } = await batcher.submit(operation, this.#router.begin().deadlineMs, signal);
    return status === 'prepared';
  }

  async #onEveryShard(holds: (shard: number) => Promise<boolean>): Promise<boolean> {
    const results = await Promise.allSettled(
      Array.from({ length: this.#layout.shards }, (_, shard) => holds(shard)),
    );
    return results.every((result) => result.status === 'fulfilled' && result.value);
  }
}
