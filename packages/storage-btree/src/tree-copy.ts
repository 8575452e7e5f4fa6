/**
 * The data file that a salvage, or the backup of a read-only store, writes. It has a temporary name
 * until it is complete, so an interruption leaves no store that opens.
 */
import type { Entry, File } from '@ds/storage';
import { type Memtable, Yielder } from '@ds/storage/internal';
import { longestKey, type ResolvedOptions } from './options.ts';
import { type OpenedData, publish, readPages } from './persistence/data-file.ts';
import { encodeMeta, type Meta } from './persistence/meta.ts';
import { TreeCursor } from './read/tree-cursor.ts';
import { hasKey } from './read/tree-reader.ts';
import { bulkLoad } from './write/bulk-load.ts';
import type { Changes } from './write/changes.ts';
import { changesOf } from './write/memtable-changes.ts';
import { WorkingTree } from './write/working-tree.ts';

/** The leaves that are written between two checks of the disk and the signal. */
const STEP_PAGES = 256;

export class TreeCopy {
  readonly #options: ResolvedOptions;
  readonly #signal: AbortSignal;
  readonly #data: OpenedData;
  readonly #working: WorkingTree;
  readonly #yielder: Yielder;

  constructor(draft: File, empty: Meta, options: ResolvedOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#data = readPages(draft, empty, options);
    this.#working = new WorkingTree(this.#data);
    this.#yielder = new Yielder(options.fileSystem.clock);
  }

  get entries(): number {
    return this.#working.tree.entries;
  }

  has(key: Uint8Array): boolean {
    return hasKey(this.#working.tree, key, this.#data.pager);
  }

  /** Yields views of the entries from the key `from` on. */
  *scan(from: Uint8Array = new Uint8Array(0)): Generator<Entry, void> {
    const cursor = new TreeCursor(this.#working.tree, this.#data.pager);
    try {
      for (cursor.seek(from); cursor.valid; cursor.next()) {
        yield { key: cursor.keyView(), value: cursor.valueView() };
      }
    } finally {
      cursor.release();
    }
  }

  /** Adds entries with ascending keys. */
  async load(entries: Iterable<Entry>): Promise<void> {
    // The source may have been opened with any `maxValueBytes`.
    const limits = {
      maxKeyBytes: longestKey(this.#data.meta.pageBytes),
      maxValueBytes: Number.MAX_SAFE_INTEGER,
    };
    await bulkLoad(entries, { limits, signal: this.#signal, apply: (slice) => this.#apply(slice) });
  }

  merge(memtable: Memtable): Promise<void> {
    return this.#apply(changesOf(memtable));
  }

  /** Makes the file durable, closes it and names it `tree.data`. */
  async publish(): Promise<void> {
    const { checkpoints, meta, pager } = this.#data;
    const { fileSystem, directory } = this.#options;
    const working = this.#working;
    await checkpoints.write(working.tree, working.nextVersion(), meta.log, async () => {});
    checkpoints.cutEnd();
    await publish(fileSystem, directory, pager.file.file, encodeMeta(checkpoints.last));
  }

  async #apply(changes: Changes): Promise<void> {
    const { file } = this.#data.pager;
    const { space } = this.#data.writer;
    while (!changes.isDone) {
      this.#working.apply(changes, STEP_PAGES);
      // No reader or meta page needs an earlier version.
      space.release(this.#working.version);
      // Throws on a full disk, where the rest of the store would otherwise pile up in memory.
      file.writeWaiting(file.waitingPages((id) => space.isUsed(id)));

      await this.#yielder.due(STEP_PAGES);
      this.#signal.throwIfAborted();
    }
  }
}
