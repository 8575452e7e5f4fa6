/**
 * Removes sagas that ended more than `retentionMs` ago, in batches, and frees their ids.
 *
 * A journal deletes a stream unconditionally. So where workers share it, the deletion could hit a
 * new saga that another worker has just started under the same id. Three rules prevent that:
 *
 * 1. The remover first *seals* the history: it appends a last record, and expects the version at
 *    which the saga ended. Of the seal and a concurrent start, one conflicts.
 * 2. A sealed saga counts as absent, but a start waits until its history and its entry are deleted.
 * 3. The seal is a lease. The remover begins no deletion after `REMOVE_WITHIN_MS`, and a start that
 *    has waited for `TAKE_OVER_MS` completes the removal itself. A new saga is therefore safe unless
 *    a deletion is in flight for longer than the difference.
 */
import { type Clock, sleep } from '@ds/clock';
import { backoffMs } from '@ds/internal';
import type { JournalRecord } from '@ds/journal';
import { SagaError } from '../errors.ts';
import { isConflict } from '../journal-conflict.ts';
import { type HistoryStore, SEAL, streamOf } from './history-store.ts';
import { JournalIndex } from './journal-index.ts';
import type { Entry, RunIndex } from './run-index.ts';

export interface RetentionOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly retentionMs: number;
  /** Whether other workers may share the journal. */
  readonly isShared: boolean;
  /** The workers whose sagas are removed; undefined for all. */
  readonly owners: () => readonly string[] | undefined;
}

/** Sagas removed per sweep, and the minimum interval between sweeps. */
const BATCH_SIZE = 1_000;
const EVERY_MS = 10_000;
const REMOVE_WITHIN_MS = 10_000;
const TAKE_OVER_MS = 35_000;

export class Retention<Tx> {
  readonly #options: RetentionOptions<Tx>;
  readonly #removals = new Map<string, Promise<boolean>>();
  /** The removals that have failed, perhaps halfway. They must finish before their ids are used. */
  readonly #failed = new Map<string, Entry>();
  /** The number of calls that are about to reuse each id. */
  readonly #holds = new Map<string, number>();
  readonly #closing = new AbortController();
  #nextMs = 0;

  constructor(options: RetentionOptions<Tx>) {
    this.#options = options;
  }

  /**
   * The removal in flight for this id, which repeats a failed one. A new saga must wait for it, or
   * could lose its results.
   */
  removalOf(id: string): Promise<unknown> | undefined {
    const failed = this.#failed.get(id);
    return failed ? this.#remove(failed) : this.#removals.get(id);
  }

  /** Waits for a removal in flight, and starts none for this id until the result is called. */
  async hold(id: string): Promise<() => void> {
    while (this.#removals.has(id) || this.#failed.has(id)) await this.removalOf(id);
    this.#holds.set(id, (this.#holds.get(id) ?? 0) + 1);
    return () => {
      const left = this.#holds.get(id)! - 1;
      if (left > 0) this.#holds.set(id, left);
      else this.#holds.delete(id);
    };
  }

  /** Waits while another worker is removing the saga with this id. */
  async removalElsewhere(id: string): Promise<void> {
    const { clock, isShared } = this.#options;
    if (!isShared) return;
    let seen = { position: 0, atMs: 0 };
    for (let round = 0; ; round += 1) {
      const remainder = await this.#remainderOf(id);
      if (remainder === undefined) return;
      const { position } = remainder;
      if (position !== seen.position) seen = { position, atMs: clock.monotonic() };
      if (clock.monotonic() >= seen.atMs + TAKE_OVER_MS) await this.#takeOver(id, remainder);
      await sleep(clock, backoffMs(round, 5, 1_000), this.#closing.signal);
    }
  }

  /** Ends the waits for other workers. */
  close(): void {
    const message = 'the sagas are closed; reopen them with openSagas';
    this.#closing.abort(new SagaError('SAGA_CLOSED', message));
  }

  /** The last record of a sealed history, or of an entry whose history is gone. */
  async #remainderOf(id: string): Promise<JournalRecord | undefined> {
    const { histories, index } = this.#options;
    // The entry is read first, so that it is not that of a saga which has started in between.
    const entry = index instanceof JournalIndex ? await index.lastRecord(id) : undefined;
    const last = await histories.last(streamOf(id));
    if (last === undefined) return entry;
    return last.type === SEAL ? last : undefined;
  }

  /**
   * Several starts may be waiting. The one whose record follows `remainder` gets a new lease, and the
   * others wait again.
   */
  async #takeOver(id: string, remainder: JournalRecord): Promise<void> {
    const { histories, index } = this.#options;
    const isInTime = this.#beginLease();
    if (!(await this.#seal(remainder, remainder.type))) return;
    if (remainder.type === SEAL && isInTime()) await histories.journal.deleteStream(streamOf(id));
    // Any other index replaces the entry when the new saga starts.
    if (index instanceof JournalIndex && isInTime()) await index.removeOrphan(id);
  }

  /**
   * Takes the lease for a sweep, which may find what an interrupted removal has left.
   * @param last the last record of the history
   */
  async #claim(id: string, last: JournalRecord | undefined): Promise<boolean> {
    const { index, clock } = this.#options;
    if (last !== undefined && last.type !== SEAL) return this.#seal(last, SEAL);
    const remainder = last ?? (index instanceof JournalIndex ? await index.lastRecord(id) : last);
    if (remainder === undefined) return true;
    // A waiting start may have taken over, and still hold the lease.
    if (clock.now() < remainder.recordedAt + TAKE_OVER_MS) return false;
    return this.#seal(remainder, remainder.type);
  }

  /** Appends a record with the data of `last` after it. Returns false if another was faster. */
  async #seal(last: JournalRecord, type: string): Promise<boolean> {
    const { stream, version: expectedVersion, data } = last;
    try {
      const records = [{ type, data }];
      await this.#options.histories.journal.append([{ stream, expectedVersion, records }]);
      return true;
    } catch (error) {
      if (isConflict(error)) return false;
      throw error;
    }
  }

  /** Returns a test of whether a deletion may still begin. */
  #beginLease(): () => boolean {
    const { clock, isShared } = this.#options;
    const endMs = clock.monotonic() + REMOVE_WITHIN_MS;
    return () => !isShared || clock.monotonic() < endMs;
  }

  /**
   * Removes expired sagas. It is driven by saga activity, because a timer would keep an idle
   * process alive.
   */
  async sweep(): Promise<void> {
    const { index, clock, retentionMs, histories } = this.#options;
    const ended = { state: 'ended', owners: this.#options.owners() } as const;
    const nowMs = clock.now();
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + EVERY_MS;
    try {
      const options = { ...ended, untilMs: nowMs - retentionMs, limit: BATCH_SIZE };
      let old = await index.list(options);
      // If an entire batch must be kept, moves on to the next one.
      while (old.length > 0 && (await this.#removeAll(old)) === 0) {
        old = await index.list({ ...options, after: old.at(-1) });
      }
      const [next] = await index.list({ ...ended, limit: 1 });
      this.#nextMs = Math.max((next?.atMs ?? nowMs) + retentionMs, nowMs + EVERY_MS);
    } catch (error) {
      histories.recordError(error);
    }
  }

  /** @returns the number of removed sagas */
  async #removeAll(entries: readonly Entry[]): Promise<number> {
    const kept = await this.#tryAll(entries);
    // Second pass: a choreography can be removed only after its service sagas.
    const left = kept.length < entries.length ? await this.#tryAll(kept) : kept;
    return entries.length - left.length;
  }

  async #tryAll(entries: readonly Entry[]): Promise<readonly Entry[]> {
    const gone = await Promise.all(entries.map((entry) => this.#remove(entry)));
    return entries.filter((_, i) => !gone[i]);
  }

  async #remove(entry: Entry): Promise<boolean> {
    const { id } = entry;
    if (this.#holds.has(id)) return false;
    const running = this.#removals.get(id);
    if (running) return running;
    this.#failed.delete(id);
    const removal = this.#delete(entry);
    this.#removals.set(id, removal);
    try {
      return await removal;
    } catch (error) {
      this.#failed.set(id, entry);
      throw error;
    } finally {
      this.#removals.delete(id);
    }
  }

  async #delete(entry: Entry): Promise<boolean> {
    const { histories, index, isShared } = this.#options;
    const isInTime = this.#beginLease();
    const seal = async (last: JournalRecord | undefined) =>
      (await this.#claim(entry.id, last)) && isInTime();
    // The history goes first, so that an interrupted removal is found again through the index.
    const isGone = await histories.remove(entry.id, entry.atMs, isShared ? seal : undefined);
    if (!isGone || !isInTime()) return false;
    await index.remove(entry);
    return true;
  }
}
