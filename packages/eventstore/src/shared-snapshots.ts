/**
 * The snapshots in a shared journal.
 *
 * Once retention has removed an aggregate's first events, its snapshot is the only copy of their
 * effect. A process's own store may be in memory, and the other processes cannot read it. So each
 * snapshot also goes to the journal, in a stream of its own for each aggregate.
 *
 * Invariant: a snapshot is appended by compare-and-set, and never after one of a later event. The
 * stream's last record is therefore the newest snapshot, and all records before it can be removed.
 */
import type { Journal, JournalError } from '@ds/journal';
import { lastRecord } from './missed-events.ts';
import type { Snapshot } from './snapshot.ts';

const streamOf = (stream: string): string => `ds-snapshots/${stream}`;

export class SharedSnapshots {
  readonly #journal: Journal;
  readonly #writes = new Set<Promise<unknown>>();

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  async read(stream: string): Promise<Snapshot<unknown> | undefined> {
    const record = await lastRecord(this.#journal, { stream: streamOf(stream) });
    return record?.data as Snapshot<unknown> | undefined;
  }

  /** Resolves when this snapshot, or a newer one, is durable. */
  write(stream: string, snapshot: Snapshot<unknown>): Promise<void> {
    const writing = this.#write(stream, snapshot);
    const settled: Promise<unknown> = Promise.allSettled([writing]).then(() =>
      this.#writes.delete(settled),
    );
    this.#writes.add(settled);
    return writing;
  }

  /** Call after the aggregate's events have been deleted, because they are useless without it. */
  async delete(stream: string): Promise<void> {
    await this.idle();
    await this.#journal.deleteStream(streamOf(stream));
  }

  /** Resolves when the writes that have begun have ended. */
  async idle(): Promise<void> {
    await Promise.all(this.#writes);
  }

  async #write(aggregateStream: string, snapshot: Snapshot<unknown>): Promise<void> {
    const journal = this.#journal;
    const stream = streamOf(aggregateStream);
    const last = await lastRecord(journal, { stream });
    if (last !== undefined && !supersedes(snapshot, last.data as Snapshot<unknown>)) return;

    const expectedVersion = last?.version ?? 0;
    const records = [{ type: 'ds-snapshot', data: snapshot }];
    try {
      await journal.append([{ stream, records, expectedVersion }]);
    } catch (error) {
      if ((error as JournalError).code !== 'JOURNAL_CONFLICT') throw error;
      return this.#write(aggregateStream, snapshot);
    }

    if (last !== undefined) await journal.retain(stream, { maxRecords: 1 });
    // Another process may have deleted the aggregate since its state was loaded.
    else if ((await journal.head(aggregateStream)) === 0) await journal.deleteStream(stream);
  }
}

function supersedes(snapshot: Snapshot<unknown>, stored: Snapshot<unknown>): boolean {
  if (snapshot.position !== stored.position) return snapshot.position > stored.position;
  return snapshot.by !== stored.by;
}
