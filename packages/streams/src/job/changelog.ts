/**
 * Writes one task's changelog. Every append expects the changelog's version.
 *
 * A commit that fits `maxAppendBytes` is one append with its output. A larger one is staged:
 *  1. Its output is split into pieces, which join the state changes as entries of the outbox.
 *  2. The changes are written in several appends, and take effect with the final `commit` record.
 *  3. Each piece is appended in a commit that deletes it from the outbox.
 *
 * After a crash in step 2, readers ignore the records. After one in step 3, the next owner resumes.
 */
import type { Journal, NewRecord, StreamWrite } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import {
  byteLength,
  type Commit,
  codeOf,
  MAX_RECORD_BYTES,
  type Progress,
  toBytes,
} from './format.ts';
import { encodePiece, OUTBOX, type Pieces } from './outbox.ts';
import type { Replayed, StateCache } from './state-cache.ts';

export interface ChangelogOptions {
  readonly journal: Journal<unknown>;
  readonly cache: StateCache;
  readonly maxAppendBytes: number;
  /** Applies the job's timeout to a journal call. */
  readonly timed: <T>(call: (signal: AbortSignal) => Promise<T>) => Promise<T>;
}

type Fields = Omit<Commit, 'stateRecords'>;

const EMPTY = { logLength: 0, snapshotLength: 0, snapshotVersion: 1 };

export class Changelog {
  /** The version of the last record, which need not be a commit. */
  version: number;
  readonly #options: ChangelogOptions;
  #last: Fields | undefined;
  /** The position of the last append. */
  #position = 0;
  /** The undelivered pieces, the next one last. */
  #outbox: StreamWrite[][];

  constructor(options: ChangelogOptions, { head, commit }: Replayed, outbox: StreamWrite[][]) {
    this.version = head;
    this.#options = options;
    this.#last = commit;
    this.#outbox = outbox;
  }

  /** The versions that hold the committed state. */
  get range(): { from: number; to: number } {
    return { from: (this.#last ?? EMPTY).snapshotVersion, to: this.version };
  }

  /**
   * Commits encoded state changes and output. Resolves to whether the commit was staged.
   * @throws {StreamsError} `STREAMS_TOO_LARGE`, before the commit takes effect
   */
  async commit(changes: string[], output: Pieces, progress: Progress): Promise<boolean> {
    const { maxAppendBytes, cache } = this.#options;
    const stateBytes = changes.reduce((sum, change) => sum + byteLength(change) + 1, 0);
    const isStaged = output.pieces.length > 1 || stateBytes + output.totalBytes > maxAppendBytes;
    this.#outbox = isStaged ? [...output.pieces].reverse() : [];
    for (const [index, piece] of this.#outbox.entries()) {
      changes.push(JSON.stringify([OUTBOX, `${index + 1}`, encodePiece(piece)]));
    }
    for (const change of changes) cache.checkSize(change);
    const last = this.#last ?? EMPTY;
    const logLength = last.logLength + lengthOf(changes) + JSON.stringify(progress).length;
    const fields = { ...last, ...progress, logLength, pending: this.#outbox.length };
    if (!isStaged) await this.#write(changes, fields, output.pieces[0]);
    // Write the state in records as large as the largest output record. A journal that cannot store
    // a record of that size then rejects the commit now. Otherwise the commit would succeed, and
    // the output record would be stuck in the outbox, where no change to the pipeline could remove
    // it.
    else await this.#write(changes, fields, [], output.largestRecordBytes);
    await this.deliver();
    return isStaged;
  }

  /** Empties the outbox. */
  async deliver(): Promise<void> {
    for (let piece = this.#outbox.pop(); piece; piece = this.#outbox.pop()) {
      const pending = this.#outbox.length;
      const deletion = JSON.stringify([OUTBOX, `${pending + 1}`]);
      await this.#write([deletion], { ...this.#last!, pending }, piece);
    }
  }

  /**
   * Rewrites the live entries once the log has outgrown them, then removes all earlier records.
   * The rewritten entries change nothing, so an interrupted compaction is harmless.
   * @returns the first retained version, if it compacted
   */
  async compact(afterBytes: number, signal: AbortSignal): Promise<number | undefined> {
    const { journal, cache, maxAppendBytes, timed } = this.#options;
    const last = this.#last!;
    if (last.logLength < Math.max(afterBytes, 2 * last.snapshotLength)) return undefined;
    const snapshotVersion = this.version + 1;
    await cache.read(signal, async () => {
      let snapshotLength = 0;
      let texts: string[] = [];
      let length = 0;
      for (const page of cache.pages()) {
        for (const text of page) {
          texts.push(text);
          length += text.length;
          snapshotLength += text.length;
          if (length < maxAppendBytes / 2) continue;
          await this.#write(texts, last);
          [texts, length] = [[], 0];
        }
      }
      const fields = { ...last, logLength: 0, snapshotLength, snapshotVersion };
      const commit = await this.#write(texts, fields);
      signal.throwIfAborted();
      await cache.skipTo(this.version, this.#position, commit);
    });
    await timed(() => journal.retain(cache.stream, { fromVersion: snapshotVersion }));
    return snapshotVersion;
  }

  /** @param leastRecordBytes raises the limits of a record and of an append */
  async #write(
    changes: readonly string[],
    fields: Fields,
    output: readonly StreamWrite[] = [],
    leastRecordBytes = 0,
  ): Promise<Commit> {
    const { maxAppendBytes } = this.#options;
    const bytes = toBytes(changes.length === 0 ? '' : `[${changes.join(',')}]`);
    const recordBytes = Math.max(Math.min(MAX_RECORD_BYTES, maxAppendBytes), leastRecordBytes);
    const perAppend = Math.max(1, Math.floor(maxAppendBytes / recordBytes));
    const records: NewRecord[] = [];
    for (let at = 0; at < bytes.length; at += recordBytes) {
      records.push({ type: 'state', data: bytes.subarray(at, at + recordBytes) });
    }
    const commit: Commit = { ...fields, stateRecords: records.length };
    const end = { type: 'commit', data: commit };
    while (records.length > perAppend) await this.#append(records.splice(0, perAppend), []);
    await this.#append([...records, end], output);
    this.#last = fields;
    return commit;
  }

  async #append(records: NewRecord[], output: readonly StreamWrite[]): Promise<void> {
    const { journal, cache, maxAppendBytes, timed } = this.#options;
    const changelog = { stream: cache.stream, records, expectedVersion: this.version };
    try {
      const writes = [changelog, ...output];
      this.#position = (await timed((signal) => journal.append(writes, { signal }))).position;
    } catch (cause) {
      if (!(cause instanceof RangeError || codeOf(cause).endsWith('_TOO_LARGE'))) throw cause;
      const message = `the journal rejected a commit of '${cache.stream}' (${cause}); lower maxAppendBytes (${maxAppendBytes}), or make the pipeline's functions return smaller values`;
      throw new StreamsError('STREAMS_TOO_LARGE', message, { cause });
    }
    this.version += records.length;
  }
}

function lengthOf(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + text.length, 0);
}
