/**
 * Reads and writes transaction records. A transaction's record alone decides its outcome.
 *
 * 1. A record is created as pending before the first intent, and at most once.
 * 2. A commit replaces the pending record and an abort deletes it. Both are conditional on its
 *    version, so only one of them succeeds. Each heartbeat writes a new pending version.
 * 3. A committed record is deleted only when none of its intents is left. If an intent exists and
 *    its record does not, the transaction has therefore aborted.
 * 4. A committed record is deleted in two cases: by its coordinator, which knows the outcome, or by
 *    `recover()`. The latter first raises the horizon, a stored time, above the time in the
 *    transaction's id. If an uncertain transaction is newer than the horizon and has no record, it
 *    has therefore not committed.
 * 5. A commit in one batch creates its record as committed, conditional on the version of the
 *    horizon key. Rewriting that key makes all such batches that are still in flight fail.
 *
 * Records that are pinned to a shard have a horizon of their own on that shard.
 */

import { SharedTimer } from '@ds/internal';
import type { Condition, Version } from '@ds/kv';
import { encodeStored, hasCode } from '@ds/kv/internal';
import { TxnError } from '../errors.ts';
import { bytesOfKey, type Key } from '../keys.ts';
import type { Context } from './context.ts';
import {
  corrupt,
  DEFAULT_HOME,
  decode,
  keyOfRecord,
  publicId,
  type RecordName,
  timeOfId,
} from './format.ts';
import { at, inParallel, type Step, type Store } from './store.ts';

export type Outcome = 'committed' | 'aborted';
export interface TransactionRecord {
  readonly type: 'pending' | 'committed';
  readonly version: Version;
}

export function horizonKey(home: Key): Uint8Array {
  return bytesOfKey(`${home.startsWith(DEFAULT_HOME) ? home : DEFAULT_HOME}horizon`);
}

export class Records {
  readonly #context: Context;
  readonly #store: Store;
  /** By home: the last known state of its horizon key. */
  readonly #fences = new Map<Key, Condition>();
  #finished: RecordName[] = [];
  #timer: SharedTimer | undefined;

  constructor(context: Context) {
    this.#context = context;
    this.#store = context.store;
  }

  async read(name: RecordName, signal: AbortSignal): Promise<TransactionRecord | undefined> {
    const key = keyOfRecord(name);
    const entry = await this.#store.get(key, signal);
    if (entry === undefined) return undefined;
    const { type } = decode(key, entry.value);
    if (type === 'pending' || type === 'committed') return { type, version: entry.version };
    throw corrupt(key, 'it is not a transaction record');
  }

  /** Creates a pending record, or replaces its `version`. Returns undefined if the condition fails. */
  writePending(
    name: RecordName,
    rank: string,
    version: Version | undefined,
    signal: AbortSignal,
  ): Promise<Version | undefined> {
    const value = encodeStored({ type: 'pending', rank });
    return this.#store.swap(
      { type: 'put', key: keyOfRecord(name), value, if: at(version) },
      signal,
    );
  }

  commitStep(name: RecordName, pending: Version | undefined): Step {
    const value = encodeStored({ type: 'committed' });
    return { type: 'put', key: keyOfRecord(name), value, if: at(pending) };
  }

  fenceStep(home: Key): Step {
    return { type: 'check', key: horizonKey(home), if: this.#fences.get(home) ?? 'absent' };
  }

  /** Deletes one version of a record. Returns false if the record has another, or none. */
  async remove(name: RecordName, version: Version, signal: AbortSignal): Promise<boolean> {
    const step: Step = { type: 'delete', key: keyOfRecord(name), if: { version } };
    return (await this.#store.swap(step, signal)) !== undefined;
  }

  /** Deletes a committed record without intents. Such deletions are collected into batches. */
  forget(name: RecordName): void {
    const { settings, recoveryMs, closing } = this.#context;
    this.#finished.push(name);
    if (closing.aborted) this.flush();
    else
      this.#timer =
        this.#timer?.check() ??
        new SharedTimer(settings.clock, recoveryMs / 20, () => this.flush());
  }

  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const steps = this.#finished.map((name): Step => ({ type: 'delete', key: keyOfRecord(name) }));
    this.#finished = [];
    for (const batch of this.#store.group(steps)) {
      void this.#context.cleanUp(undefined, (signal) =>
        this.#store.write(batch, signal).catch((error) => {
          // The records are on several shards.
          if (batch.length === 1 || !hasCode(error, 'KV_UNSUPPORTED', 'KV_TOO_LARGE')) throw error;
          return inParallel(batch, (step) => this.#store.write([step], signal));
        }),
      );
    }
  }

  /** Returns the final outcome. Aborts the transaction if it is undecided. */
  async resolve(name: RecordName, signal: AbortSignal): Promise<Outcome> {
    let reason =
      'recover() has deleted records of its age; inspect the data, and raise retentionMs';
    try {
      const outcome = await this.#decide(name, signal);
      if (outcome !== undefined) return outcome;
    } catch (error) {
      if (!hasCode(error, 'KV_UNSUPPORTED')) throw error;
      reason = 'its shard has been removed; inspect the data';
    }
    const id = publicId(name);
    const message = `the outcome of transaction ${id} is no longer known, because ${reason}`;
    throw new TxnError('TXN_UNCERTAIN', message, { id });
  }

  async #decide(name: RecordName, signal: AbortSignal): Promise<Outcome | undefined> {
    for (let isFenced = false; ;) {
      const record = await this.read(name, signal);
      if (record?.type === 'committed') return 'committed';
      if (record !== undefined) {
        if (await this.remove(name, record.version, signal)) return 'aborted';
      } else if (isFenced) {
        return (await this.mayBeForgotten(name, signal)) ? undefined : 'aborted';
      } else {
        await this.fenceLateCommits(name.home, signal);
        isFenced = true;
      }
    }
  }

  fenceLateCommits(home: Key, signal: AbortSignal): Promise<void> {
    return this.raiseHorizon(home, 0, signal);
  }

  /**
   * Whether `recover()` may have deleted the transaction's record. Call this only after finding the
   * record missing: `recover()` raises the horizon before it deletes, so an earlier read could miss
   * that.
   */
  async mayBeForgotten({ id, home }: RecordName, signal: AbortSignal): Promise<boolean> {
    return timeOfId(id) < (await this.readHorizon(home, signal)).beforeMs;
  }

  async readHorizon(
    home: Key,
    signal: AbortSignal,
  ): Promise<{ beforeMs: number; count: number; if: Condition }> {
    const key = horizonKey(home);
    const entry = await this.#store.get(key, signal);
    const stored = entry && decode(key, entry.value);
    if (stored && stored.type !== 'horizon') throw corrupt(key, 'it is not a horizon');
    if (home.startsWith(DEFAULT_HOME)) this.#fences.set(home, at(entry?.version));
    return { beforeMs: 0, count: 0, ...stored, if: at(entry?.version) };
  }

  /** Always changes the version of the horizon key. */
  async raiseHorizon(home: Key, leastMs: number, signal: AbortSignal): Promise<void> {
    for (;;) {
      const old = await this.readHorizon(home, signal);
      const beforeMs = Math.max(old.beforeMs, leastMs);
      const value = encodeStored({ type: 'horizon', beforeMs, count: old.count + 1 });
      const step: Step = { type: 'put', key: horizonKey(home), value, if: old.if };
      if (await this.#store.swap(step, signal)) return;
    }
  }
}
