/**
 * Writes a sorted stream of entries and range tombstones to one or more tables, in slices.
 *
 * Between slices it yields to the event loop by starting a sync, which also works under an
 * application's fake timers: a `datasync` after each MiB, which spreads out the sync cost, and
 * otherwise a directory sync. If the file system has a clock, work resumes on the next turn of the
 * event loop while that sync is still running, so a slow sync does not hold up throttled writers.
 *
 * Output tables are disjoint: all versions of a key go to one table, and a range tombstone that
 * crosses a table boundary is split there.
 */
import type { Timer } from '@ds/clock';
import type { FileSystem } from '@ds/storage';
import {
  type Cursor,
  compareBytes,
  isResourceExhausted,
  startsBy,
  type TombstoneFragment,
} from '@ds/storage/internal';
import { tableName } from '../files/file-names.ts';
import type { EncodedBlocks, TableLoop } from '../kernel/kernel.ts';
import type { TableFacts } from '../table/table-file.ts';
import { TableScratch, type TableShape, TableWriter } from '../table/table-writer.ts';
import type { Retention } from './retention.ts';

/** The entries to write, in order. */
export interface EntrySource {
  readonly top: Cursor | undefined;
  advance(): void;
}

export interface TableOutputOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly shape: TableShape;
  readonly retention: Pick<Retention, 'keeps' | 'keptFragments'>;
  /** Target table size in bytes; `Infinity` writes a single table. */
  readonly tableBytes: number;
  /** Maximum number of tables; the last one takes all remaining entries. @default no limit */
  readonly maxTables?: number;
  /** Reusable buffers. @default newly allocated */
  readonly scratch?: TableScratch;
  /** Bytes to read before yielding. */
  readonly sliceBytes: number;
  newFileNumber(): number;
  /** Called between slices with the number of entries read so far; return `false` to cancel. */
  onSlice(entriesRead: number): Promise<boolean>;
}

/** The result of writing a stream of entries. */
export interface Written {
  /** In key order. */
  readonly tables: readonly TableFacts[];
  /** Number of input entries that were dropped. */
  readonly entriesDropped: number;
}

/** Bytes written between two `datasync` calls. */
const SYNC_BYTES = 1024 * 1024;
/** A slice of large values takes less time than a yield, so such slices are joined. */
const MIN_WORK_MS = 1;
/** Approximate size of a fragment, excluding its keys. */
const FRAGMENT_BYTES = 16;

export class TableOutput {
  readonly #output: TableOutputOptions;
  readonly #scratch: TableScratch;
  readonly #finished: TableFacts[] = [];
  readonly #fragments: Iterator<TombstoneFragment, void>;
  #nextFragment: TombstoneFragment | undefined;
  /** Fragments of the current table. Only the last can extend past the table's end. */
  #taken: TombstoneFragment[] = [];
  #takenBytes = 0;
  #writer: TableWriter | undefined;
  /** Size of the current table at its last `datasync`. */
  #syncedBytes = 0;
  /** The sync that the last pause started, until it has succeeded. */
  #syncing: Promise<void> | undefined;
  #resumedAtMs = Number.NEGATIVE_INFINITY;
  #entriesRead = 0;
  #entriesDropped = 0;
  /** Numbers of the files created so far, for cleanup. */
  readonly #created: number[] = [];

  constructor(output: TableOutputOptions) {
    this.#output = output;
    this.#scratch = output.scratch ?? new TableScratch();
    this.#fragments = output.retention.keptFragments();
    this.#nextFragment = this.#fragments.next().value ?? undefined;
  }

  /**
   * Writes all entries of `source`, and resolves once the tables and their directory entries are
   * durable. Resolves with `undefined` after cancellation, leaving no files behind.
   */
  write(source: EntrySource): Promise<Written | undefined> {
    return this.#write(async () => {
      const cut = this.#writeSlice(source);
      if (cut === undefined && source.top === undefined && this.#nextFragment === undefined) {
        return false;
      }
      await (cut === undefined ? this.#pause() : this.#finishTable(cut));
      return true;
    });
  }

  /** Like `write`, for entries that the kernel merges and encodes. Releases the loop. */
  async writeLoop(loop: TableLoop): Promise<Written | undefined> {
    const add = (encoded: EncodedBlocks): void =>
      (this.#writer ?? this.#openTable()).addEncoded(encoded);
    try {
      return await this.#write(async () => {
        const isFull = loop.run(this.#output.sliceBytes, this.#fullBytes(), add);
        this.#entriesRead = loop.entriesRead;
        this.#entriesDropped = loop.entriesDropped;
        const summary = isFull || loop.isDone ? loop.finishTable(add) : undefined;
        if (summary !== undefined) this.#writer!.summarize(summary);
        if (loop.isDone) return false;
        await (isFull ? this.#finishTable(undefined) : this.#pause());
        return true;
      });
    } finally {
      loop.release();
    }
  }

  /** `step` writes one slice, and returns whether more follow. */
  async #write(step: () => Promise<boolean>): Promise<Written | undefined> {
    const { fileSystem, directory, onSlice } = this.#output;
    try {
      while (await step()) {
        if (await onSlice(this.#entriesRead)) continue;
        if (this.#syncing) await this.#syncing;
        this.#removeAll();
        return undefined;
      }
      if (this.#writer !== undefined || this.#taken.length > 0) await this.#finishTable(undefined);
      await fileSystem.syncDirectory(directory);
      return { tables: this.#finished, entriesDropped: this.#entriesDropped };
    } catch (error) {
      // No file is closed during its sync. The first error is the one to report.
      if (this.#syncing) await Promise.allSettled([this.#syncing]);
      // After resource exhaustion the work is retried from the start, with new files.
      if (isResourceExhausted(error)) this.#removeAll();
      else this.#writer?.file.close();
      throw error;
    }
  }

  /**
   * Writes one slice. If the table fills up first, returns the key at which the next table starts.
   */
  #writeSlice(source: EntrySource): Uint8Array | undefined {
    const { retention, sliceBytes } = this.#output;
    let left = sliceBytes;
    for (let top = source.top; left > 0; top = source.top) {
      const cut = this.#takeFragments(top);
      if (cut !== undefined) return cut;
      if (top === undefined) return undefined;
      const writer = this.#writer;
      if (this.#isFull() && writer !== undefined && !writer.endsWithKeyOf(top)) {
        return top.keyBytes.slice(top.keyStart, top.keyEnd);
      }
      // A fixed charge per entry bounds the work of a slice of tiny entries too.
      left -= top.keyEnd - top.keyStart + top.valueEnd - top.valueStart + 16;
      if (retention.keeps(top)) (writer ?? this.#openTable()).add(top);
      else this.#entriesDropped += 1;
      source.advance();
      this.#entriesRead += 1;
    }
    return undefined;
  }

  /**
   * Adds the fragments that start at or before `top` to the current table. If the table is full,
   * returns the key at which the next table starts.
   */
  #takeFragments(top: Cursor | undefined): Uint8Array | undefined {
    for (;;) {
      const next = this.#nextFragment;
      if (next === undefined) return undefined;
      if (top && !startsBy(next, top.keyBytes, top.keyStart, top.keyEnd)) return undefined;
      if (this.#isFull()) return next.start;
      this.#take(next);
      this.#nextFragment = this.#fragments.next().value ?? undefined;
    }
  }

  #take(fragment: TombstoneFragment): void {
    this.#taken.push(fragment);
    const { start, end, sequences } = fragment;
    this.#takenBytes += start.length + end.length + FRAGMENT_BYTES + 2 * sequences.length;
  }

  #isFull(): boolean {
    return (this.#writer?.bytes ?? 0) + this.#takenBytes >= this.#fullBytes();
  }

  /** The size at which the current table ends. */
  #fullBytes(): number {
    const { maxTables = Number.POSITIVE_INFINITY, tableBytes } = this.#output;
    return this.#finished.length + 1 < maxTables ? tableBytes : Number.POSITIVE_INFINITY;
  }

  #openTable(): TableWriter {
    const { fileSystem, directory, shape, newFileNumber } = this.#output;
    const number = newFileNumber();
    const file = fileSystem.open(`${directory}/${tableName(number)}`, { mode: 'create' });
    this.#created.push(number);
    this.#writer = new TableWriter(file, number, shape, this.#scratch);
    this.#syncedBytes = 0;
    return this.#writer;
  }

  /** Finishes the current table. A range tombstone that crosses the key `cut` is split there. */
  async #finishTable(cut: Uint8Array | undefined): Promise<void> {
    const writer = this.#writer ?? this.#openTable();
    const fragments = this.#taken;
    this.#taken = [];
    this.#takenBytes = 0;
    const last = fragments.at(-1);
    if (cut !== undefined && last !== undefined && compareBytes(last.end, cut) > 0) {
      // A fragment that starts at the boundary belongs entirely to the next table.
      if (compareBytes(last.start, cut) >= 0) fragments.pop();
      else fragments[fragments.length - 1] = { ...last, end: cut };
      this.#take({ ...last, start: cut });
    }
    const slices = writer.finish(fragments);
    let step: IteratorResult<void, TableFacts>;
    do {
      await this.#pause();
      step = slices.next();
    } while (!step.done);
    // A failed sync may have dropped pages, and a later one would not report that.
    if (this.#syncing) await this.#syncing;
    await writer.file.datasync();
    writer.file.close();
    this.#writer = undefined;
    this.#finished.push(step.value);
  }

  /** Yields to the event loop, unless it has just done so. */
  async #pause(): Promise<void> {
    const { clock } = this.#output.fileSystem;
    if (clock === undefined) {
      await this.#sync();
      return;
    }
    if (clock.monotonic() - this.#resumedAtMs < MIN_WORK_MS) return;
    this.#syncing ??= this.#sync().then(() => {
      this.#syncing = undefined;
    });
    let timer: Timer | undefined;
    const nextTurn = new Promise<void>((resolve) => {
      timer = clock.setTimer(0, resolve);
    });
    try {
      await Promise.race([this.#syncing, nextTurn]);
    } finally {
      timer?.cancel();
    }
    this.#resumedAtMs = clock.monotonic();
  }

  #sync(): Promise<void> {
    const { fileSystem, directory } = this.#output;
    const writer = this.#writer;
    if (writer === undefined || writer.bytes - this.#syncedBytes < SYNC_BYTES) {
      return fileSystem.syncDirectory(directory);
    }
    this.#syncedBytes = writer.bytes;
    return writer.file.datasync();
  }

  #removeAll(): void {
    const { fileSystem, directory } = this.#output;
    this.#writer?.file.close();
    for (const number of this.#created) fileSystem.remove(`${directory}/${tableName(number)}`);
  }
}
