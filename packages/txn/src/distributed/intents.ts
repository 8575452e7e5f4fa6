/**
 * Waits for the intents (provisional writes) of other transactions, and replaces each with the
 * value that its transaction's outcome selects.
 *
 * A reader may pause between reading an intent and reading the transaction's record. If the
 * transaction commits and cleans up meanwhile, the record is gone, and the reader wrongly concludes
 * that it aborted. That is harmless for two reasons. The reader's replacement is conditional on the
 * intent's version, so it fails. And the reader never uses the intent's values: it reads the key
 * again.
 *
 * A reader without write access cannot replace an intent. It uses the value that the record
 * selects, but only if the key still has the intent after the record was read. That is safe because
 * the record of a commit is deleted only after all its intents are gone.
 *
 * A coordinator never waits for another while it has intents, so these waits cannot deadlock.
 */

import { deadline, sleep } from '@ds/clock';
import { backoffMs, isWriteDenied, orAborted } from '@ds/internal';
import type { Entry, Version } from '@ds/kv';
import { encodeEnvelope, hasCode, type Intent } from '@ds/kv/internal';
import type { Value } from '../attempt.ts';
import { publish } from '../diagnostics.ts';
import { keyOfBytes } from '../keys.ts';
import type { Context } from './context.ts';
import { corrupt, decode, publicId, type RecordName, recordOf } from './format.ts';
import type { Outcome, Records, TransactionRecord } from './records.ts';
import { inParallel, plainStep, type Step, type Store } from './store.ts';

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
  /** By id: the commits of this process. Each resolves when its intents should be gone. */
  readonly local: Map<string, Promise<void>> = new Map();
  onTombstone: (key: Uint8Array, version: Version) => void = () => {};
  readonly #context: Context;
  readonly #store: Store;
  readonly #records: Records;
  /**
   * By transaction id: the version of its pending record, which each heartbeat changes, and when
   * this process first saw that version, on the monotonic clock.
   */
  readonly #heartbeats = new Map<string, { version?: Version; sinceMs: number }>();
  /** By version and key: the removal of an intent, which all readers of this process share. */
  readonly #removals = new Map<string, Promise<Outcome | undefined>>();

  constructor(context: Context, records: Records) {
    this.#context = context;
    this.#store = context.store;
    this.#records = records;
  }

  /**
   * Returns the committed state of a key, and first waits for any intent on it to be resolved.
   * `known` is an entry that the caller has already read, which saves the first read. The caller
   * must have no intents of its own, or the wait could deadlock.
   */
  async read(key: Uint8Array, signal: AbortSignal, known?: Entry): Promise<Cell> {
    for (let entry = known; ; entry = undefined) {
      entry ??= await this.#store.get(key, signal);
      if (entry === undefined) return { value: undefined, version: undefined };
      const { version } = entry;
      const stored = decode(key, entry.value);
      if (stored.type === 'value') return { value: stored.value, version };
      if (stored.type === 'tombstone') {
        this.onTombstone(key, version);
        return { value: undefined, version };
      }
      if (stored.type !== 'intent') throw corrupt(key, 'it is neither a value nor an intent');
      const removal: Promise<unknown> =
        this.local.get(stored.id) ?? this.#remove(key, stored, version);
      const outcome = (await orAborted(removal, signal)) as Outcome | undefined;
      if (outcome === undefined) continue;
      if ((await this.#store.get(key, signal))?.version !== version) continue;
      return { value: this.valueAfter(stored, outcome), version };
    }
  }

  /**
   * Waits for the outcome of the intent's transaction, and replaces the intent. Normally resolves
   * with undefined, and the caller reads the key again. If this process has no write access, the
   * intent stays, and the promise resolves with the outcome.
   */
  #remove(key: Uint8Array, intent: Intent, version: Version): Promise<Outcome | undefined> {
    const name = `${version} ${keyOfBytes(key)}`;
    let removal = this.#removals.get(name);
    if (removal !== undefined) return removal;
    const { settings, recoveryMs, closing } = this.#context;
    // All readers of the intent share this removal, so it has its own deadline instead of the first
    // reader's signal. If it times out, the readers that still wait start another.
    const limit = deadline(settings.clock, 2 * recoveryMs, closing);
    removal = this.outcomeOf(recordOf(intent), limit.signal)
      .then((outcome) =>
        this.#replace(key, intent, outcome, version, limit.signal).then(
          () => undefined,
          (error) => (isWriteDenied(error) ? outcome : Promise.reject(error)),
        ),
      )
      .catch((error) => {
        closing.throwIfAborted();
        if (!limit.signal.aborted) throw error;
        return undefined;
      })
      .finally(() => {
        limit[Symbol.dispose]();
        this.#removals.delete(name);
      });
    this.#removals.set(name, removal);
    return removal;
  }

  /** Replaces an intent with its decided value. Returns false if the key has changed. */
  async #replace(
    key: Uint8Array,
    intent: Intent,
    outcome: Outcome,
    version: Version,
    signal: AbortSignal,
  ): Promise<boolean> {
    const value = this.valueAfter(intent, outcome);
    let step: Step = plainStep(key, value, version, intent.leavesTombstone);
    const written = await this.#store.swap(step, signal).catch((error) => {
      if (!value || !hasCode(error, 'KV_INVALID_VALUE', 'KV_TOO_LARGE')) throw error;
      // An index that was added after the intent was written rejects the value. Store the value in
      // an envelope, without index entries, so that the key does not stay blocked.
      publish('error', { error });
      step = { type: 'put', key, value: encodeEnvelope({ type: 'value', value }), if: { version } };
      return this.#store.swap(step, signal);
    });
    if (written !== undefined && !value && intent.leavesTombstone) this.onTombstone(key, written);
    return written !== undefined;
  }

  valueAfter(intent: Intent, outcome: Outcome): Value {
    return outcome === 'committed' ? intent.after : intent.before;
  }

  /** Waits for the decision of a transaction. Aborts it after `recoveryMs` without a heartbeat. */
  async outcomeOf(name: RecordName, signal: AbortSignal): Promise<Outcome> {
    const { clock, random } = this.#context.settings;
    for (let round = 0; ; round += 1) {
      const pollMs = backoffMs(round, 2, MAX_POLL_MS);
      const record = await this.#records.read(name, signal);
      if (record?.type !== 'pending') {
        this.#heartbeats.delete(name.id);
        return record === undefined ? 'aborted' : 'committed';
      }
      const silentMs = clock.monotonic() - this.lastHeartbeatMs(name.id, record.version);
      const leftMs = this.#context.recoveryMs - silentMs;
      if (leftMs > 0) await sleep(clock, Math.min(leftMs + 1, pollMs * (0.5 + random())), signal);
      else if (await this.abortPending(name, record, signal)) {
        this.#heartbeats.delete(name.id);
        publish('recover', { id: publicId(name) });
        return 'aborted';
      }
    }
  }

  /** When this process first saw `version` of a pending record. */
  lastHeartbeatMs(id: string, version: Version): number {
    const known = this.#heartbeats.get(id);
    if (known && (known.version ?? version) === version) return known.sinceMs;
    const sinceMs = this.#context.settings.clock.monotonic();
    this.#watch(id, { version, sinceMs });
    return sinceMs;
  }

  /** Returns false if the transaction was decided first, or has sent another heartbeat. */
  abortPending(name: RecordName, record: TransactionRecord, signal: AbortSignal): Promise<boolean> {
    return this.#records.remove(name, record.version, signal);
  }

  /** Lets readers of this process abort a transaction without waiting for it. */
  abandon(id: string): void {
    this.#watch(id, { sinceMs: Number.NEGATIVE_INFINITY });
  }

  #watch(id: string, heartbeat: { version?: Version; sinceMs: number }): void {
    this.#heartbeats.set(id, heartbeat);
    if (this.#heartbeats.size > MAX_WATCHED) {
      this.#heartbeats.delete(this.#heartbeats.keys().next().value!);
    }
  }

  /** Replaces a coordinator's own intents. When it resolves, no acknowledged one is left. */
  async release(sent: readonly SentIntent[], outcome: Outcome, signal: AbortSignal): Promise<void> {
    const isPlain = ({ version, intent }: SentIntent) =>
      version !== undefined && !intent.leavesTombstone;
    const singles = sent.filter((each) => !isPlain(each)).map(({ key }) => key);
    const steps = sent
      .filter(isPlain)
      .map(({ key, intent, version }) => plainStep(key, this.valueAfter(intent, outcome), version));
    await inParallel(this.#store.group(steps), async (batch) => {
      try {
        await this.#store.write(batch, signal);
      } catch (error) {
        // These errors mean that a reader has already removed one of the intents, that a key has
        // moved to another shard, or that an index rejects a value. The keys are then retried
        // singly.
        if (!hasCode(error, 'KV_CONFLICT', 'KV_UNSUPPORTED', 'KV_TOO_LARGE', 'KV_INVALID_VALUE'))
          throw error;
        // The intent of a single step is gone if its condition failed.
        if (batch.length > 1 || error.code !== 'KV_CONFLICT')
          singles.push(...batch.map(({ key }) => key));
      }
    });
    await inParallel(singles, async (key) => {
      for (;;) {
        const entry = await this.#store.get(key, signal);
        const stored = entry && decode(key, entry.value);
        if (stored?.type !== 'intent' || stored.id !== sent[0]!.intent.id) return;
        if (await this.#replace(key, stored, outcome, entry!.version, signal)) return;
      }
    });
  }
}
