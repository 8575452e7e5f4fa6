/**
 * The streams of throttles. Each name, period and key has one, whose newest record is its count (core/permits.ts).
 *
 * A key that is no longer used must leave nothing behind, also if its worker has stopped. So the append that
 * creates a stream also adds it to a *registry*. A sweep takes the oldest entries from there, deletes the
 * streams that are idle, and adds the others again.
 *
 * Versions begin again after a deletion, so a claim must not expect the version of a stream that is about
 * to be deleted. A stream is therefore *abandoned* well before a sweep may delete it, and a worker that
 * finds it so deletes it first.
 */
import type { Clock } from '@ds/clock';
import type { Journal, JournalRecord, StreamWrite } from '@ds/journal';
import { NO_CALLS, type PermitCount } from '../core/permits.ts';
import { isConflict, isRemoved } from './journal-errors.ts';
import { lastRecord } from './newest-record.ts';

/** In a category that the members of a cluster grant to saga workers. */
const REGISTRY = 'saga-receipt/throttles';
const streamOf = (name: string): string => `saga-receipt/throttle/${name}`;

/** How long after it has become idle a stream is abandoned, and may be swept. */
const ABANDONED_AFTER_MS = 30_000;
const SWEPT_AFTER_MS = 60_000;
const RECORDS_PER_TRIM = 64;
const SWEEP_PAGE = 1_000;

interface Registered {
  readonly name: string;
  readonly idleAtMs: number;
}

export interface StoredCount {
  readonly version: number;
  readonly count: PermitCount;
}

export class ThrottleLog<Tx> {
  readonly #journal: Journal<Tx>;
  readonly #clock: Clock;
  readonly #onError: (error: unknown) => void;
  /** When a sweep may find something. The first one looks at what earlier workers have left. */
  #sweepAtMs = 0;
  #sweeping: Promise<void> | undefined;
  #isClosed = false;

  constructor(journal: Journal<Tx>, clock: Clock, onError: (error: unknown) => void) {
    this.#journal = journal;
    this.#clock = clock;
    this.#onError = onError;
  }

  async read(name: string): Promise<StoredCount> {
    const record = await this.#lastUnlessIdleFor(ABANDONED_AFTER_MS, name);
    return record
      ? { version: record.version, count: countIn(record) }
      : { version: 0, count: NO_CALLS };
  }

  /** Replaces the count at `version`. Resolves with false if another worker has been faster. */
  async write(name: string, version: number, count: PermitCount): Promise<boolean> {
    const stream = streamOf(name);
    const records = [{ type: 'permits', data: { format: 1, ...count } }];
    const writes: StreamWrite[] = [{ stream, expectedVersion: version, records }];
    if (version === 0) writes.push(registration([{ name, idleAtMs: count.idleAtMs }]));
    this.#sweepAtMs = Math.min(this.#sweepAtMs, count.idleAtMs + SWEPT_AFTER_MS);

    try {
      await this.#journal.append(writes);
    } catch (error) {
      if (isConflict(error)) return false;
      throw error;
    }
    if ((version + 1) % RECORDS_PER_TRIM === 0) {
      this.#journal.retain(stream, { maxRecords: 1 }).catch(this.#onError);
    }
    return true;
  }

  /** Call it whenever sagas are active. A timer would keep an idle process alive. */
  sweepIfDue(): void {
    const nowMs = this.#clock.now();
    if (nowMs < this.#sweepAtMs || this.#sweeping || this.#isClosed) return;
    this.#sweepAtMs = Number.POSITIVE_INFINITY;
    this.#sweeping = this.#sweep()
      .catch((error: unknown) => {
        // Another worker's sweep has trimmed the registry during the read.
        if (!isRemoved(error)) this.#onError(error);
        return nowMs + SWEPT_AFTER_MS;
      })
      .then((nextMs) => {
        this.#sweepAtMs = Math.min(this.#sweepAtMs, nextMs);
        this.#sweeping = undefined;
      });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#sweeping;
  }

  /** Handles one page of the registry, and resolves with the time of the next sweep. */
  async #sweep(): Promise<number> {
    const journal = this.#journal;
    const page = (
      await Array.fromAsync(journal.read({ stream: REGISTRY, limit: SWEEP_PAGE }))
    ).flat();
    // Concurrent sweeps may have added a stream twice.
    const kept = new Map<string, Registered>();
    for (const { type, data } of page) {
      if (type === 'throttle') kept.set((data as Registered).name, data as Registered);
    }

    const dueMs = this.#clock.now() - SWEPT_AFTER_MS;
    const due = [...kept.values()].filter(({ idleAtMs }) => idleAtMs <= dueMs);
    for (const { name } of due) {
      if (this.#isClosed) break;
      const record = await this.#lastUnlessIdleFor(SWEPT_AFTER_MS, name);
      if (record) kept.set(name, { name, idleAtMs: countIn(record).idleAtMs });
      else kept.delete(name);
    }

    // A full page moves to the end even if nothing in it is due, or the pages behind it would never be read.
    if (due.length > 0 || page.length === SWEEP_PAGE) {
      await journal.append([registration([...kept.values()])]);
      await journal.retain(REGISTRY, { fromVersion: page.at(-1)!.version + 1 });
      if (page.length === SWEEP_PAGE && kept.size < SWEEP_PAGE / 2) return 0;
    }
    const idleAtMs = Math.min(...kept.values().map((each) => each.idleAtMs));
    const soonMs = this.#clock.now() + SWEPT_AFTER_MS;
    return page.length === SWEEP_PAGE ? soonMs : Math.max(soonMs, idleAtMs + SWEPT_AFTER_MS);
  }

  /** The newest record of a throttle. A stream that has been idle for that long is deleted instead. */
  async #lastUnlessIdleFor(idleMs: number, name: string): Promise<JournalRecord | undefined> {
    const stream = streamOf(name);
    const record = await lastRecord(this.#journal, stream);
    if (record === undefined || this.#clock.now() < countIn(record).idleAtMs + idleMs)
      return record;
    await this.#journal.deleteStream(stream, { throughPosition: record.position });
    // A claim may have had the stream spared.
    return lastRecord(this.#journal, stream);
  }
}

/** A stream keeps its last record, so an empty registry ends in one that lists nothing. */
function registration(streams: readonly Registered[]): StreamWrite {
  const records = streams.map(({ name, idleAtMs }) => ({
    type: 'throttle',
    data: { format: 1, name, idleAtMs },
  }));
  const swept = [{ type: 'swept', data: { format: 1 } }];
  return { stream: REGISTRY, records: records.length > 0 ? records : swept };
}

/** Ignoring a record of a later release would let calls exceed the limit. */
function countIn({ data, stream }: JournalRecord): PermitCount {
  const { format, ...count } = Object(data);
  if (format === 1) return count;
  throw new Error(
    `'${stream}' has the format ${format}, and this release reads 1; upgrade this worker`,
  );
}
