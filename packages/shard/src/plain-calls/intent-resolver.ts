/**
 * The two parts of the commit protocol of `@ds/txn` that a write outside a transaction needs. One
 * finishes a transaction whose intent (its provisional write) is in the way. The other announces a
 * delete to transactions that have read a key as absent. docs/protocol.md of that package explains
 * both.
 *
 * Invariant: every write that replaces an intent, or deletes the record of a pending transaction,
 * is conditional on the version that was read.
 */

import { deadline, sleep } from '@ds/clock';
import { backoffMs, eitherSignal } from '@ds/internal';
import { type CheckedWrite, type Entry, KvError, type ReadCall, type Version } from '@ds/kv';
import {
  asStored,
  encodeEnvelope,
  encodeStored,
  type Intent,
  peekStored,
  RESERVED_PREFIX,
  recordKey,
  TOMBSTONE,
} from '@ds/kv/internal';
import { hasCode } from '../errors.ts';
import { showKey, toBytes } from '../format/keys.ts';
import type { Calls } from '../routing/pinned.ts';
import type { Router } from '../routing/router.ts';

const DELETIONS = /* @__PURE__ */ toBytes('the key', `${RESERVED_PREFIX}deletions`);
/** The default `recoveryMs` of transactions. A wrong guess at a coordinator's death only aborts it. */
const RECOVERY_MS = 2000;
const MAX_POLL_MS = 50;

type Scope = Omit<ReadCall, 'consistency'>;

const scopeOf = (signal: AbortSignal | undefined): Scope => ({
  fence: [],
  bookmark: undefined,
  signal,
});

export class IntentResolver {
  /** A coordinator counts as dead after this long without a heartbeat. */
  readonly recoveryMs: number;
  readonly #router: Router;
  readonly #stored: Calls;
  #nextAnnouncementMs = Number.NEGATIVE_INFINITY;

  constructor(router: Router, stored: Calls) {
    this.recoveryMs = Math.min(RECOVERY_MS, router.options.timeoutMs / 2);
    this.#router = router;
    this.#stored = stored;
  }

  get(key: Uint8Array, signal: AbortSignal | undefined): Promise<Entry | undefined> {
    return this.#stored.get(key, { ...scopeOf(signal), consistency: 'linearizable' });
  }

  /**
   * Tells a watch which of an intent's two values is committed: the new one if its transaction has
   * committed, and otherwise the old one. If the intent has been replaced meanwhile, the answer may
   * be out of date, but the watch then receives that change next.
   */
  async committedSide(intent: Intent, signal: AbortSignal): Promise<'before' | 'after'> {
    const record = await this.get(recordKey(intent), signal);
    return record && peekStored(record.key, record.value).type === 'committed' ? 'after' : 'before';
  }

  /** Reads a key once it holds no intent. */
  async settled(key: Uint8Array, scope: Scope, untilMs: number): Promise<Entry | undefined> {
    const { clock, options } = this.#router;
    const { signal } = scope;
    let heartbeat: { version: Version; sinceMs: number } | undefined;
    for (let round = 0; ; round += 1) {
      const entry = await this.#stored.get(key, { ...scope, consistency: 'linearizable' });
      const intent = entry && peekStored(key, entry.value);
      if (intent?.type !== 'intent') return entry;
      this.#router.hasTransactions = true;
      if (clock.monotonic() >= untilMs) {
        const message = `transactions kept ${showKey(key)} undecided for ${options.timeoutMs} ms; the call had no effect; retry, or use a transaction, which queues`;
        throw new KvError('KV_UNAVAILABLE', message, { key });
      }
      const record = await this.get(recordKey(intent), signal);
      if (record === undefined || peekStored(record.key, record.value).type === 'committed') {
        await this.replace(entry!, intent, record ? intent.after : intent.before, signal);
        continue;
      }
      const { version } = record;
      if (heartbeat?.version !== version) heartbeat = { version, sinceMs: clock.monotonic() };
      if (clock.monotonic() - heartbeat.sinceMs >= this.recoveryMs)
        await this.#swap({ type: 'delete', key: record.key, if: { version } }, signal);
      else await sleep(clock, backoffMs(round, 2, MAX_POLL_MS) * (0.5 + options.random()), signal);
    }
  }

  async replace(
    { key, version }: Entry,
    { leavesTombstone }: Intent,
    value: Uint8Array | undefined,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const put = (stored: Uint8Array): Promise<void> =>
      this.#swap({ type: 'put', key, value: stored, if: { version } }, signal);
    if (value === undefined) {
      if (leavesTombstone) return put(TOMBSTONE);
      return this.#swap({ type: 'delete', key, if: { version } }, signal);
    }
    await put(encodeStored({ type: 'value', value })).catch((error) => {
      if (!hasCode(error, 'KV_INVALID_VALUE', 'KV_TOO_LARGE')) throw error;
      // An index that accepted the intent rejects the value. The key must not stay blocked.
      return put(encodeEnvelope({ type: 'value', value }));
    });
  }

  /**
   * Announces a delete by rewriting the `DELETIONS` key. Transactions that have read a key as
   * absent check its version, so they notice a key that was created and deleted again.
   *
   * Returns false if the shard of `DELETIONS` is unreachable. The caller must then write a
   * tombstone instead of deleting. The next transaction on that key, or `recover`, removes the
   * tombstone.
   */
  async announceDeletion(signal: AbortSignal | undefined): Promise<boolean> {
    const { clock, options } = this.#router;
    if (clock.monotonic() < this.#nextAnnouncementMs) return false;
    using limit = deadline(clock, 1.5 * this.recoveryMs);
    const either = eitherSignal(signal, limit.signal);
    try {
      const guard = await this.settled(DELETIONS, scopeOf(either), Number.POSITIVE_INFINITY);
      const value = toBytes('the guard', `${options.random()}`);
      const condition = guard ? { version: guard.version } : 'absent';
      // A failed condition is as good as a success: either way, the version has changed.
      await this.#swap({ type: 'put', key: DELETIONS, value, if: condition }, either);
      return true;
    } catch (error) {
      signal?.throwIfAborted();
      if (!limit.signal.aborted && !hasCode(error, 'KV_UNAVAILABLE')) throw error;
      this.#nextAnnouncementMs = clock.monotonic() + this.recoveryMs;
      return false;
    }
  }

  /** Ignores a failed condition. */
  async #swap(write: CheckedWrite, signal: AbortSignal | undefined): Promise<void> {
    const { acks } = this.#router.limits;
    const ack = (['quorum', 'all'] as const).find((each) => acks.includes(each)) ?? 'one';
    try {
      await this.#stored.write([write], asStored({ ...scopeOf(signal), ack, useReserve: true }));
    } catch (cause) {
      if (hasCode(cause, 'KV_CONFLICT')) return;
      if (!hasCode(cause, 'KV_UNCERTAIN')) throw cause;
      // The caller's own write has not been sent.
      signal?.throwIfAborted();
      const message = `the store did not answer a write of ${showKey(write.key)}; the call had no effect; retry`;
      throw new KvError('KV_UNAVAILABLE', message, { cause });
    }
  }
}
