/** The `Kv` as the protocol uses it: linearizable reads, durable conditional writes, batch limits. */

import { orAborted } from '@ds/internal';
import { type Ack, type Condition, type Entry, type Kv, KvError, type Version } from '@ds/kv';
import type { TransactionHooks } from '@ds/kv/intents';
import { asStored, encodeStored, hasCode } from '@ds/kv/internal';
import type { Value } from '../attempt.ts';
import { TxnError } from '../errors.ts';
import { boundsOf, type Key, keyOfBytes, type Span } from '../keys.ts';

export type Step =
  | { type: 'put'; key: Uint8Array; value: Uint8Array; if: Condition }
  | { type: 'delete'; key: Uint8Array; if?: Condition }
  | { type: 'check'; key: Uint8Array; if: Condition };

const MAX_PARALLEL_CALLS = 32;
const PAGE_ENTRIES = 1000;
/** Well below an engine's reserve, which it also needs to reclaim the deleted values. */
const MAX_RESERVE_BYTES = 1024 * 1024;

export const at = (version: Version | undefined): Condition =>
  version === undefined ? 'absent' : { version };

const bytesOf = (step: Step): number =>
  step.key.length + (step.type === 'put' ? step.value.length : 0);

/** The step that replaces `version` of a key with a committed value. */
export function plainStep(
  key: Uint8Array,
  value: Value,
  version: Version | undefined,
  leavesTombstone = false,
): Step {
  if (value === undefined && !leavesTombstone) return { type: 'delete', key, if: at(version) };
  const stored = encodeStored(value ? { type: 'value', value } : { type: 'tombstone' });
  return { type: 'put', key, value: stored, if: at(version) };
}

/** Converts the error of a call that cannot have committed a transaction. */
export function translate(error: unknown): unknown {
  if (!(error instanceof KvError)) return error;
  const codes = {
    KV_TOO_LARGE: 'TXN_TOO_LARGE',
    KV_CORRUPT: 'TXN_CORRUPT',
    KV_UNSUPPORTED: 'TXN_UNSUPPORTED',
    KV_INVALID_VALUE: 'TXN_INVALID_VALUE',
    KV_UNCERTAIN: 'TXN_UNAVAILABLE',
    KV_UNAVAILABLE: 'TXN_UNAVAILABLE',
  } as const;
  const code = codes[error.code as keyof typeof codes] ?? 'TXN_FAILED';
  // The store's advice to read before a retry concerns its own write, not the transaction.
  const message =
    error.code === 'KV_UNCERTAIN'
      ? 'the store did not answer a write before the commit point; nothing was committed, so check the store and run it again'
      : `a call to the store failed: ${error.message}`;
  return new TxnError(code, message, { cause: error });
}

/** Runs a bounded number of calls concurrently. A failure is thrown once none is running. */
export async function inParallel<T>(
  items: readonly T[],
  call: (item: T) => Promise<unknown>,
): Promise<void> {
  const errors: unknown[] = [];
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < items.length && errors.length === 0) {
      await call(items[next++]!).catch((error) => errors.push(error));
    }
  };
  await Promise.all(Array.from({ length: Math.min(items.length, MAX_PARALLEL_CALLS) }, work));
  if (errors.length > 0) throw errors[0];
}

export class Store {
  readonly kv: Kv & { shardOf?(key: Uint8Array): string; transactionHooks?: TransactionHooks };
  readonly hooks: TransactionHooks | undefined;
  readonly #ack: Ack;
  #reserveBytes = 0;

  constructor(kv: Kv) {
    this.kv = kv;
    this.hooks = this.kv.transactionHooks;
    // 'one' is all that a store without replicas offers.
    this.#ack =
      (['quorum', 'all'] as const).find((ack) => kv.guarantees.acks.includes(ack)) ?? 'one';
  }

  pinnedPrefixes(): ReadonlyMap<string, Key> {
    return this.hooks?.pinnedPrefixes() ?? new Map();
  }

  /** A hint. Undefined if the store has no shards, or does not tell. */
  shardOf(key: Uint8Array): string | undefined {
    if (this.kv.guarantees.atomic !== 'shard') return undefined;
    if (key[0] === 0) {
      const text = keyOfBytes(key);
      for (const [shard, prefix] of this.pinnedPrefixes())
        if (text.startsWith(prefix)) return shard;
    }
    return this.kv.shardOf?.(key);
  }

  get(key: Uint8Array, signal: AbortSignal): Promise<Entry | undefined> {
    return orAborted(this.kv.get(key, asStored({ consistency: 'linearizable', signal })), signal);
  }

  /** Yields a span page by page. `wanted` sets the size of the next page. */
  async *pages(
    span: Span,
    signal: AbortSignal,
    reverse = false,
    wanted = (): number => PAGE_ENTRIES,
  ): AsyncGenerator<Entry[]> {
    for (let rest = span; ;) {
      const bounds = { ...boundsOf(rest), reverse, limit: Math.min(wanted(), PAGE_ENTRIES) };
      const page = this.kv.range(bounds, asStored({ consistency: 'linearizable', signal }));
      const { entries, more } = await orAborted(page, signal);
      yield entries;
      if (!more) return;
      const last = keyOfBytes(entries.at(-1)!.key);
      rest = reverse ? { ...rest, upper: last } : { ...rest, lower: `${last}\0` };
    }
  }

  /**
   * Writes one batch. Unless the batch stores user data (`addsData`), it may use the space that a
   * full disk holds in reserve. The protocol's bookkeeping consists of puts too, and if those
   * failed on a full disk, no key could be deleted or freed of its intent.
   */
  async write(steps: readonly Step[], signal: AbortSignal, addsData = false): Promise<Version> {
    signal.throwIfAborted();
    const options = asStored({ ack: this.#ack, signal });
    // A store without `health` has no reserve, and may reject the option.
    const useReserve = !addsData && this.kv.health !== undefined;
    return orAborted(
      this.kv.batch(steps, useReserve ? { ...options, useReserve } : options),
      signal,
    );
  }

  /**
   * Decides whether the intents of a transaction that only deletes may use the reserve of a full
   * disk. They need space because each holds a copy of the old value. Returns a function that the
   * caller must call when the intents are gone, or undefined if this process would exceed its 1 MiB
   * of the reserve.
   */
  admitToReserve(steps: readonly Step[]): (() => void) | undefined {
    const bytes = steps.reduce((sum, step) => sum + bytesOf(step), 0);
    if (this.#reserveBytes + bytes > MAX_RESERVE_BYTES) return undefined;
    this.#reserveBytes += bytes;
    return () => {
      this.#reserveBytes -= bytes;
    };
  }

  /** Returns undefined if the condition failed. */
  async swap(step: Step, signal: AbortSignal): Promise<Version | undefined> {
    try {
      return await this.write([step], signal);
    } catch (error) {
      if (hasCode(error, 'KV_CONFLICT')) return undefined;
      throw error;
    }
  }

  /** Splits steps into batches within the store's limits and, as far as is known, one shard. */
  group(steps: readonly Step[]): Step[][] {
    const { atomic, maxBatchBytes, maxBatchWrites } = this.kv.guarantees;
    const batches: Step[][] = [];
    const open = new Map<string | undefined, { steps: Step[]; bytes: number }>();
    for (const step of steps) {
      const shard = this.shardOf(step.key);
      const bytes = bytesOf(step);
      let batch = atomic === 'key' ? undefined : open.get(shard);
      if (!batch || batch.steps.length === maxBatchWrites || batch.bytes + bytes > maxBatchBytes) {
        batch = { steps: [], bytes: 0 };
        open.set(shard, batch);
        batches.push(batch.steps);
      }
      batch.steps.push(step);
      batch.bytes += bytes;
    }
    return batches;
  }
}
