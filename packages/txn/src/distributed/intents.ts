/**
 * Reads past intents, and removes them.
 *
 * An intent is only ever replaced conditional on its version, and a reader never uses the values in
 * it: it reads the key again. So a reader that pauses between the intent and the record, and then
 * mistakes a cleaned-up commit for an abort, changes nothing.
 */
import { sleep } from '@ds/clock';
import type { Entry, Version } from '@ds/kv';
import type { Value } from '../attempt.ts';
import { publish } from '../diagnostics.ts';
import { ALL_KEYS, keyOfBytes } from '../keys.ts';
import type { Settings } from '../options.ts';
import { corrupt, decode, envelope, type Intent, isId, RECORDS, timeOfId } from './format.ts';
import type { Outcome, Records, TransactionRecord } from './records.ts';
import { hasCode, inParallel, plainStep, type Store } from './store.ts';

/** A key's committed value, and the version of the key; undefined if the store lacks it. */
export interface Cell {
  readonly value: Value;
  readonly version: Version | undefined;
}

/** An intent that was sent. `version` is unknown while a write of it is unacknowledged. */
export interface SentIntent {
  readonly key: Uint8Array;
  readonly intent: Intent;
  version: Version | undefined;
}

const MAX_WATCHED = 10_000;
const MAX_POLL_MS = 50;

export class Intents {
  readonly #store: Store;
  readonly #records: Records;
  readonly #settings: Settings;
  readonly #recoveryMs: number;
  /** When each transaction was first seen pending, on this process's monotonic clock. */
  readonly #pendingSince = new Map<string, number>();

  constructor(store: Store, records: Records, settings: Settings, recoveryMs: number) {
    this.#store = store;
    this.#records = records;
    this.#settings = settings;
    this.#recoveryMs = recoveryMs;
  }

  /**
   * Returns the committed state of a key, starting from `entry`. The caller must have no intent on it.
   * @param rank lets the caller abort a transaction of a higher rank early (wound-wait)
   */
  async settle(
    key: Uint8Array,
    entry: Entry | undefined,
    signal: AbortSignal,
    rank?: string,
  ): Promise<Cell> {
    for (let found = entry; found !== undefined; found = await this.#store.get(key, signal)) {
      const stored = decode(key, found.value);
      if (stored.type === 'value') return { value: stored.value, version: found.version };
      if (stored.type !== 'intent') throw corrupt(key, 'it is neither a value nor an intent');
      const outcome = await this.outcomeOf(stored.id, signal, rank);
      await this.#replace(key, this.valueAfter(stored, outcome), found.version, signal);
    }
    return { value: undefined, version: undefined };
  }

  /** Replaces an intent with its decided value. Returns undefined if the key has changed. */
  async #replace(key: Uint8Array, value: Value, version: Version, signal: AbortSignal) {
    try {
      return await this.#store.swap(plainStep(key, value, version), signal);
    } catch (error) {
      if (!value || !hasCode(error, 'KV_INVALID_VALUE', 'KV_TOO_LARGE')) throw error;
      // An index that accepted the intent rejects the value. The key must not stay blocked.
      publish('error', { error });
      const wrapped = envelope({ type: 'value', value });
      return this.#store.swap({ type: 'put', key, value: wrapped, if: { version } }, signal);
    }
  }

  valueAfter(intent: Intent, outcome: Outcome): Value {
    return outcome === 'committed' ? intent.after : intent.before;
  }

  /** Waits for the decision of a transaction, and aborts it if that takes too long. */
  async outcomeOf(id: string, signal: AbortSignal, rank?: string): Promise<Outcome> {
    const { clock, random } = this.#settings;
    for (let pollMs = 1; ; pollMs = Math.min(pollMs * 2, MAX_POLL_MS)) {
      const record = await this.#records.read(id, signal);
      if (record?.type !== 'pending') {
        this.#pendingSince.delete(id);
        return record === undefined ? 'aborted' : 'committed';
      }
      const patienceMs = this.#patienceMs(rank, record.rank);
      const leftMs = this.#watch(id, clock.monotonic()) + patienceMs - clock.monotonic();
      if (leftMs > 0) await sleep(clock, Math.min(leftMs + 1, pollMs * (0.5 + random())), signal);
      else if (await this.abortPending(id, record, signal)) {
        this.#pendingSince.delete(id);
        publish('recover', { id });
        return 'aborted';
      }
    }
  }

  #patienceMs(waiter: string | undefined, holder: string): number {
    if (waiter === undefined || waiter >= holder) return this.#recoveryMs;
    // A younger holder of locks may be waiting for the waiter. An optimistic one is about to finish.
    return isId(holder) ? 0 : this.#recoveryMs / 20;
  }

  /** Returns false if the transaction was decided first. */
  abortPending(id: string, record: TransactionRecord, signal: AbortSignal): Promise<boolean> {
    return this.#records.remove(id, record.version, signal);
  }

  /** Lets readers of this process abort a transaction without waiting for it. */
  abandon(id: string): void {
    this.#watch(id, Number.NEGATIVE_INFINITY);
  }

  #watch(id: string, nowMs: number): number {
    const sinceMs = Math.min(nowMs, this.#pendingSince.get(id) ?? nowMs);
    this.#pendingSince.set(id, sinceMs);
    if (this.#pendingSince.size > MAX_WATCHED) {
      this.#pendingSince.delete(this.#pendingSince.keys().next().value!);
    }
    return sinceMs;
  }

  /** Replaces a coordinator's own intents. When it resolves, no acknowledged one is left. */
  async release(sent: readonly SentIntent[], outcome: Outcome, signal: AbortSignal): Promise<void> {
    const doubtful = sent.filter(({ version }) => version === undefined).map(({ key }) => key);
    const steps = sent
      .filter(({ version }) => version !== undefined)
      .map(({ key, intent, version }) => plainStep(key, this.valueAfter(intent, outcome), version));
    await inParallel(this.#store.group(steps), async (batch) => {
      try {
        await this.#store.write(batch, signal);
      } catch (error) {
        // A reader has removed one of the intents, a key has moved, or an index rejects a value.
        if (!hasCode(error, 'KV_CONFLICT', 'KV_UNSUPPORTED', 'KV_TOO_LARGE', 'KV_INVALID_VALUE'))
          throw error;
        doubtful.push(...batch.map(({ key }) => key));
      }
    });
    await inParallel(doubtful, async (key) => {
      for (;;) {
        const entry = await this.#store.get(key, signal);
        const stored = entry && decode(key, entry.value);
        if (stored?.type !== 'intent' || stored.id !== sent[0]!.intent.id) return;
        if (await this.#replace(key, this.valueAfter(stored, outcome), entry!.version, signal))
          return;
      }
    });
  }

  /** Removes the intents and records of dead coordinators. Cost: a scan of the whole store. */
  async recover(
    retentionMs: number,
    signal: AbortSignal,
  ): Promise<{ intents: number; records: number }> {
    const beforeMs = this.#settings.clock.now() - retentionMs;
    const expired: { id: string; version: Version }[] = [];
    let horizonMs = 0;
    // Listed first: a transaction that is committed by now has written all its intents.
    for await (const entries of this.#store.pages(RECORDS, signal)) {
      await inParallel(entries, async ({ key, value, version }) => {
        const id = keyOfBytes(key).slice(RECORDS.lower.length);
        if (!isId(id)) throw corrupt(key, 'the key is not that of a record');
        if (decode(key, value).type !== 'committed') await this.outcomeOf(id, signal);
        else if (timeOfId(id) <= beforeMs) {
          expired.push({ id, version });
          horizonMs = Math.max(horizonMs, timeOfId(id) + 1);
        }
      });
    }
    let intents = 0;
    for await (const entries of this.#store.pages(ALL_KEYS, signal)) {
      const found = entries.filter(({ key, value }) => decode(key, value).type === 'intent');
      await inParallel(found, (entry) => this.settle(entry.key, entry, signal));
      intents += found.length;
    }
    if (expired.length > 0) await this.#records.raiseHorizon(horizonMs, signal);
    await inParallel(expired, ({ id, version }) => this.#records.remove(id, version, signal));
    return { intents, records: expired.length };
  }
}
