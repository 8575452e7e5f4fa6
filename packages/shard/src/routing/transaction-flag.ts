/**
 * Tells every router that a store has transactions, before one of its deletes can mislead them.
 *
 * A transaction that has read a key as absent must notice if the key is created and deleted again
 * before it commits. It can do so only if the router announces the delete (plain-calls/).
 * Announcing is too slow for a store without transactions, so a flag in each shard says whether it
 * is needed:
 * 1. A router sets the flag in a shard before it reads there for a transaction.
 * 2. A move copies the flag while its piece is frozen, and so after every read that the source
 *    served.
 * 3. An unannounced delete is conditional on the flag's absence. If that condition fails, the
 *    delete is announced.
 *
 * Invariant: once a transaction has read a key as absent, no unannounced delete of it is applied.
 * No step needs the map or a shard that its call would not use anyway.
 *
 * A router that may only read cannot take step 1, and reads without it. The invariant then holds
 * for its transactions only on shards whose flag another router has set.
 */
import { equalBytes, isWriteDenied, orAborted } from '@ds/internal';
import { type Kv, KvError, type Write } from '@ds/kv';
import { isAsStored } from '@ds/kv/internal';
import { hasCode } from '../errors.ts';
import { EMPTY } from '../format/keys.ts';
import { FLAG_KEY, hasFlag, putControl, type Shard } from '../shards.ts';
import type { RoutedCall, Router } from './router.ts';

/**
 * If a shard denies this router permission to write the transaction flag, the router reads there
 * without the flag for this long before it tries again.
 */
const DENIAL_MS = 60_000;

const NO_FLAG: Write = { type: 'check', key: FLAG_KEY, if: 'absent' };

/**
 * Thrown when a write outside a transaction finds a sign of transactions: an intent, a tombstone or
 * the shard's transaction flag. The write had no effect.
 */
export class MetTransaction extends Error {}

/**
 * Thrown when a batch with a delete has no room to check the transaction flag. It had no effect,
 * and must be repeated conditional on the current versions of its keys.
 */
export class NeedsVersions extends Error {}

/** Deletes that were not announced. `'versioned'` ones are conditional on what was just read. */
export type UnannouncedDeletes = 'blind' | 'versioned';

export function isFlagConflict(error: unknown): boolean {
  return hasCode(error, 'KV_CONFLICT') && equalBytes((error as KvError).key ?? EMPTY, FLAG_KEY);
}

export class TransactionFlags {
  readonly #router: Router;
  /**
   * For each shard in which the flag was seen, the monitor's `generation` at that time. In a later
   * generation the flag is checked again, because a restore may have removed it.
   */
  readonly #confirmed = new WeakMap<Shard, number>();
  readonly #running = new WeakMap<Shard, Promise<unknown>>();
  /** On the monotonic clock. */
  readonly #deniedUntilMs = new WeakMap<Shard, number>();
  #hasCoordinator = false;

  constructor(router: Router) {
    this.#router = router;
  }

  noteCoordinator(): void {
    this.#router.hasTransactions = true;
    // Otherwise a layer above this router keeps deletes and transactions apart.
    if (!this.#router.showsIntents) this.#hasCoordinator = true;
  }

  /** Whether `set` must precede a read. */
  isDue(shard: Shard, call: RoutedCall): boolean {
    if (!this.#hasCoordinator || call.consistency !== 'linearizable') return false;
    const mayValidate = isAsStored(call) || this.#router.showsIntents;
    return mayValidate && !this.#isSettled(shard);
  }

  #isSettled(shard: Shard): boolean {
    if (this.#confirmed.get(shard) === shard.state.generation) return true;
    const untilMs = this.#deniedUntilMs.get(shard);
    return untilMs !== undefined && this.#router.clock.monotonic() < untilMs;
  }

  /**
   * Sets the flag in a shard before a transaction reads there (step 1 above). Concurrent reads wait
   * for one attempt, and make their own only if it has failed.
   */
  async set(shard: Shard, signal: AbortSignal | undefined): Promise<void> {
    const running = this.#running.get(shard);
    if (running) await orAborted(running, signal);
    if (this.#isSettled(shard)) return;
    const attempt = orAborted(this.#store(shard, signal), signal);
    const ended = () => this.#running.delete(shard);
    this.#running.set(shard, attempt.then(ended, ended));
    await attempt;
  }

  async #store(shard: Shard, signal: AbortSignal | undefined): Promise<void> {
    const { generation } = shard.state;
    try {
      if (!(await hasFlag(shard.kv, signal)))
        await putControl(shard.kv, { key: FLAG_KEY, value: EMPTY }, undefined, signal);
    } catch (cause) {
      signal?.throwIfAborted();
      if (hasCode(cause, 'KV_UNCERTAIN')) {
        const message = `shard '${shard.id}' did not answer the write that precedes its first transaction; retry`;
        throw new KvError('KV_UNAVAILABLE', message, { cause });
      }
      if (isWriteDenied(cause)) {
        this.#deniedUntilMs.set(shard, this.#router.clock.monotonic() + DENIAL_MS);
        return;
      }
      if (!isFlagConflict(cause)) throw cause;
    }
    this.#confirmed.set(shard, generation);
  }

  /**
   * Adds to a batch of unannounced deletes the condition that the shard has no transaction flag
   * (step 3 above), and resolves to the batch to send.
   *
   * If the batch has no room for the condition, the flag is read instead. That is enough for
   * deletes that are conditional on a version. Their keys have existed since before the flag was
   * set, so no transaction has read them as absent.
   */
  async guard(
    { kv }: Shard,
    batch: readonly Write[],
    deletes: UnannouncedDeletes,
    signal: AbortSignal | undefined,
  ): Promise<readonly Write[]> {
    const guarded = [...batch, NO_FLAG];
    if (fits(kv, guarded)) return guarded;
    if (deletes === 'blind') throw new NeedsVersions();
    if (await hasFlag(kv, signal)) throw new MetTransaction();
    return batch;
  }
}

function fits({ guarantees }: Kv, batch: readonly Write[]): boolean {
  const { atomic, maxBatchWrites, maxBatchBytes } = guarantees;
  let bytes = 0;
  for (const write of batch)
    bytes += write.key.length + (write.type === 'put' ? write.value.length : 0);
  return atomic === 'store' && batch.length <= maxBatchWrites && bytes <= maxBatchBytes;
}
