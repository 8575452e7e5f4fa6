/**
 * Tells every router that a store has transactions, before one of its deletes can mislead them.
 *
 * A validation notices a key that is created and deleted between two of its reads only if the delete
 * is announced (plain-calls/). That is too slow for a store without transactions. So:
 * 1. A router sets a flag in a shard before it reads there for a coordinator.
 * 2. A move copies the flag while its piece is frozen, and so after every read that the source served.
 * 3. An unannounced delete is conditional on the flag's absence. If that fails, it is announced.
 *
 * Invariant: once a coordinator has read a key as absent, no unannounced delete of it is applied.
 * No step needs the map or a shard that its call would not use anyway.
 *
 * A router that may only read cannot take step 1, and reads without it. The invariant then holds
 * for its coordinators only on shards whose flag another router has set.
 */
import { equalBytes, isWriteDenied, orAborted } from '@ds/internal';
import { type Kv, KvError, type Write } from '@ds/kv';
import { isAsStored } from '@ds/kv/intents';
import { hasCode } from '../errors.ts';
import { EMPTY } from '../format/keys.ts';
import { FLAG_KEY, hasFlag, putControl, type Shard } from '../shards.ts';
import type { RoutedCall, Router } from './router.ts';

/** How long a shard that has denied the flag is read without it, before the next attempt. */
const DENIAL_MS = 60_000;

const NO_FLAG: Write = { type: 'check', key: FLAG_KEY, if: 'absent' };

/** A plain write, which had no effect, has met an intent, a tombstone or the flag. */
export class MetTransaction extends Error {}

/** A plain write, which had no effect, must be repeated conditional on the versions of its keys. */
export class NeedsVersions extends Error {}

/** Deletes that were not announced. `'versioned'` ones are conditional on what was just read. */
export type UnannouncedDeletes = 'blind' | 'versioned';

export function isFlagConflict(error: unknown): boolean {
  return hasCode(error, 'KV_CONFLICT') && equalBytes((error as KvError).key ?? EMPTY, FLAG_KEY);
}

export class TransactionFlags {
  readonly #router: Router;
  /** The generation in which each shard had the flag. A restore may have removed it since. */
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

  /** Step 1. Concurrent reads wait for one attempt, and make their own only if it has failed. */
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
   * Step 3: resolves to the batch to send. If it has no room for the condition, the flag is read
   * instead. That suffices for versioned deletes: their keys have existed since before the flag, so
   * no coordinator has read them as absent.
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
