/**
 * Compaction by key. A journal removes only the oldest records of a stream, so the messages that
 * survive are first copied, with their offsets, to a snapshot stream.
 *
 * 1. The partition's compaction stream announces the new snapshot, so that a crash leaves no
 *    stream unaccounted for.
 * 2. The survivors are copied, from the previous snapshot and the partition.
 * 3. A conditional append makes the new snapshot current. Of two compactions, one fails here.
 * 4. The copied range is removed from the partition, and the previous snapshot is deleted.
 *
 * Invariant: every offset in (after, through] that is absent from the current snapshot has a later
 * message of its key, or belongs to an expired tombstone.
 */

import type { JournalRecord, NewRecord, ReadOptions } from '@ds/journal';
import { BrokerError } from '../errors.ts';
import { codeOf, dataOf, FORMAT, type Session } from '../session.ts';
import { TOPIC_STREAMS } from '../stream-names.ts';

interface Snapshot {
  readonly id: string;
  readonly after: number;
  readonly through: number;
  readonly records: number;
}

interface State {
  readonly current: Snapshot | null;
  /** The ids of other snapshots whose streams may exist. */
  readonly obsolete: readonly string[];
}

type Page = readonly JournalRecord[];

/** Half of a remote journal's limit. A larger message is copied alone. */
const MAX_APPEND_BYTES = 2 ** 19;
const RECORD_OVERHEAD_BYTES = 64;

/** A partition together with its snapshot, if it has one. */
export class CompactedLog {
  readonly #session: Session<never>;
  readonly #path: string;
  readonly #stream: string;

  constructor(session: Session<never>, topic: string, partition: number) {
    this.#session = session;
    this.#path = `${topic}/${partition}`;
    this.#stream = `${TOPIC_STREAMS.messages}/${this.#path}`;
  }

  /** Like `Journal.read` on the partition. The snapshot is consulted only for removed offsets. */
  async *read(options: ReadOptions): AsyncGenerator<Page> {
    const { follow, signal } = options;
    let { after, sinceMs } = options;
    for (;;) {
      let snapshot: Snapshot | undefined;
      try {
        const range = { stream: this.#stream, after, sinceMs, follow, signal };
        for await (const page of this.#session.journal.read(range)) {
          if (after === undefined) snapshot = await this.#snapshotBefore(page[0]!.version);
          if (snapshot) break;
          after ??= page[0]!.version - 1;
          if (page.at(-1)!.version !== after + page.length) throw lost(this.#stream, after);
          [after, sinceMs] = [page.at(-1)!.version, undefined];
          yield page;
        }
        if (snapshot === undefined) return;
      } catch (error) {
        if (codeOf(error) !== 'JOURNAL_REMOVED' || after === undefined) throw error;
        snapshot = (await this.#state()).current ?? undefined;
        if (!snapshot || after < snapshot.after || after >= snapshot.through) {
          // Retention removes only the oldest messages.
          const [first] = await this.#session.records({ stream: this.#stream, limit: 1 });
          const exists = after < (await this.#session.head(this.#stream));
          throw exists && first && first.version <= after + 1
            ? lost(this.#stream, after, error)
            : error;
        }
      }
      let count = 0;
      for await (const page of this.#pagesOf(snapshot, signal)) {
        count += page.length;
        const unread = page.filter(
          ({ version, recordedAt }) =>
            version > (after ?? 0) && recordedAt >= (sinceMs ?? -Infinity),
        );
        if (unread.length === 0) continue;
        [after, sinceMs] = [unread.at(-1)!.version, undefined];
        yield unread;
      }
      if (count === snapshot.records) [after, sinceMs] = [snapshot.through, undefined];
      else if ((await this.#state()).current?.id === snapshot.id) {
        const message = `'${this.#streamOf(snapshot.id)}' has ${count} of its ${snapshot.records} records; restore the journal`;
        throw new BrokerError('BROKER_CORRUPT', message);
      }
    }
  }

  /** The offset before the oldest one that can be read; undefined if the partition is empty. */
  async earliest(): Promise<number | undefined> {
    const [first] = await this.#session.records({ stream: this.#stream, limit: 1 });
    return first && ((await this.#snapshotBefore(first.version))?.after ?? first.version - 1);
  }

  /** Resolves to the number of messages removed; 0 if another compaction overtook this one. */
  async compact(tombstoneMs: number, signal: AbortSignal): Promise<number> {
    const session = this.#session;
    const { version, current, obsolete } = await this.#state();
    // The newest message stays in the partition, as after any retention.
    const through = (await session.head(this.#stream)) - 1;
    const after = (await this.earliest()) ?? 0;
    if (through <= after) return 0;
    const latest = new Map<string, number>();
    for await (const record of this.#records(after, through + 1, signal)) {
      const key = record.metadata?.key as string | undefined;
      if (key !== undefined) latest.set(key, record.version);
    }
    const id = `${version + 1}`;
    const stream = this.#streamOf(id);
    let [copied, removed, bytes] = [0, 0, 0];
    let records: NewRecord[] = [];
    const flush = async (): Promise<void> => {
      await session.append([{ stream, records, expectedVersion: copied }]);
      copied += records.length;
      [records, bytes] = [[], 0];
    };
    if (!(await this.#write({ current, obsolete: [...obsolete, id] }, version))) return 0;
    await this.#delete(obsolete);
    // That record tells the journal's time, in case this process's clock is ahead.
    const begun = await session.last(`${TOPIC_STREAMS.compaction}/${this.#path}`);
    const expiredAtMs = Math.min(session.clock.now(), begun?.recordedAt ?? 0) - tombstoneMs;
    const survives = ({ metadata, version: offset, data, recordedAt }: JournalRecord): boolean =>
      metadata?.key === undefined ||
      (latest.get(metadata.key as string) === offset &&
        (data !== null || recordedAt > expiredAtMs));
    try {
      for await (const record of this.#records(after, through, signal)) {
        if (!survives(record)) {
          removed += 1;
          continue;
        }
        const size = sizeOf(record);
        if (records.length > 0 && bytes + size > MAX_APPEND_BYTES) await flush();
        const stored = [record.version, record.recordedAt];
        records.push({
          type: 'message',
          data: record.data,
          metadata: { ...record.metadata, stored },
        });
        bytes += size;
      }
      if (records.length > 0) await flush();
    } catch (error) {
      // A later compaction has deleted this one's stream.
      if (codeOf(error) === 'JOURNAL_CONFLICT') return 0;
      throw error;
    }
    const replaced = current ? [current.id] : [];
    const next = { current: { id, after, through, records: copied }, obsolete: replaced };
    if (!(await this.#write(next, version + 1))) {
      // A repeated request conflicts with itself.
      if ((await this.#state()).current?.id !== id) await this.#delete([id]);
      return 0;
    }
    await session.call(() => session.journal.retain(this.#stream, { fromVersion: through + 1 }));
    await this.#delete(replaced);
    return removed;
  }

  /** Deletes the snapshot if retention has removed later messages. Returns its size. */
  async dropDetached(): Promise<number> {
    const { version, current, obsolete } = await this.#state();
    if (current === null) return 0;
    const [first] = await this.#session.records({ stream: this.#stream, limit: 1 });
    if (first!.version <= current.through + 1) return 0;
    const next = { current: null, obsolete: [...obsolete, current.id] };
    if (!(await this.#write(next, version))) return 0;
    await this.#delete([current.id]);
    return current.records;
  }

  async *#records(after: number, last: number, signal: AbortSignal): AsyncIterable<JournalRecord> {
    for await (const page of this.read({ after, signal })) {
      for (const record of page) {
        if (record.version > last) return;
        yield record;
      }
    }
  }

  /** Ends early if a later compaction deletes the snapshot. */
  async *#pagesOf({ id }: Snapshot, signal: AbortSignal | undefined): AsyncIterable<Page> {
    try {
      for await (const page of this.#session.journal.read({ stream: this.#streamOf(id), signal })) {
        yield page.map((record) => {
          const [version, recordedAt] = record.metadata!.stored as [number, number];
          return { ...record, version, recordedAt };
        });
      }
    } catch (error) {
      if (codeOf(error) !== 'JOURNAL_REMOVED') throw error;
    }
  }

  /** The snapshot, if the partition continues it without a gap from this offset on. */
  async #snapshotBefore(offset: number): Promise<Snapshot | undefined> {
    if (offset === 1) return undefined;
    const { current } = await this.#state();
    return current && offset <= current.through + 1 ? current : undefined;
  }

  async #state(): Promise<State & { version: number }> {
    const record = await this.#session.last(`${TOPIC_STREAMS.compaction}/${this.#path}`);
    if (record === undefined) return { current: null, obsolete: [], version: 0 };
    return { ...dataOf<State>(record, 'compaction'), version: record.version };
  }

  /** Returns false if the state has changed since `version`. */
  async #write(state: State, version: number): Promise<boolean> {
    const stream = `${TOPIC_STREAMS.compaction}/${this.#path}`;
    const records = [{ type: 'compaction', data: { format: FORMAT, ...state } }];
    try {
      await this.#session.append([{ stream, records, expectedVersion: version }]);
    } catch (error) {
      if (codeOf(error) === 'JOURNAL_CONFLICT') return false;
      throw error;
    }
    this.#session.compact(stream, version + 1);
    return true;
  }

  async #delete(ids: readonly string[]): Promise<void> {
    const session = this.#session;
    for (const id of ids)
      await session.call(() => session.journal.deleteStream(this.#streamOf(id)));
  }

  #streamOf(id: string): string {
    return `${TOPIC_STREAMS.compacted}/${this.#path}/${id}`;
  }
}

function lost(stream: string, after: number, cause?: unknown): BrokerError {
  const message = `'${stream}' has lost messages after offset ${after}; restore the journal, or reset the group to a later offset`;
  return new BrokerError('BROKER_CORRUPT', message, { cause });
}

/** An upper bound: a UTF-16 code unit takes at most 3 bytes in UTF-8. */
function sizeOf({ data, metadata }: JournalRecord): number {
  const bytes = data instanceof Uint8Array ? data.length : 3 * JSON.stringify(data).length;
  return bytes + 3 * JSON.stringify(metadata ?? null).length + RECORD_OVERHEAD_BYTES;
}
