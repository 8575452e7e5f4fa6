/**
 * The table cache: a bounded set of open tables and their shared block cache.
 *
 * A table is opened on first read and may be closed between any two calls, so readers must call
 * `reader` each time. That is free while the table is open.
 */
import type { File, FileSystem } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { BlockCache, sharedBlockCache } from '../block/block-cache.ts';
import { type BlockCodec, codecsByNumber } from '../block/block-codec.ts';
import { tableName } from '../files/file-names.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { fastestKernel } from '../kernel/wasm-kernel.ts';
import { newReadStatistics, type ReadStatistics } from './read-statistics.ts';
import { Table, type TableContext } from './table.ts';
import type { TableFacts, TableFile } from './table-file.ts';

export interface TableSetOptions {
  readonly fileSystem: Pick<FileSystem, 'open'>;
  readonly directory: string;
  /** See {@link TableContext}. */
  readonly storeId?: number | undefined;
  readonly maxOpenTables: number;
  readonly blockCacheBytes: number;
  readonly sharedCache?: boolean;
  /** @default the fastest one */
  readonly kernel?: Kernel;
  readonly compression: BlockCodec | undefined;
  readonly codecs: readonly BlockCodec[];
}

export class TableSet {
  readonly #options: TableSetOptions;
  readonly statistics: ReadStatistics = newReadStatistics();
  readonly kernel: Kernel;
  readonly #context: TableContext;
  #open: TableFile[] = [];

  /** `memoryBytes` is that of the machine, if it is known. */
  constructor(options: TableSetOptions, memoryBytes?: number) {
    this.#options = options;
    const { compression, codecs, sharedCache, kernel = fastestKernel() } = options;
    this.kernel = kernel;
    this.#context = {
      storeId: options.storeId,
      cache:
        sharedCache && memoryBytes !== undefined
          ? sharedBlockCache(memoryBytes)
          : new BlockCache(options.blockCacheBytes),
      kernel,
      codecs: codecsByNumber(compression ? [compression, ...codecs] : codecs),
      statistics: this.statistics,
    };
  }

  get openTables(): number {
    return this.#open.length;
  }

  get cachedBytes(): number {
    return this.#open.reduce((sum, table) => sum + table.open!.cachedBytes, 0);
  }

  /** Opens a table outside the table cache, for a single full read. The caller must close it. */
  openOnce(facts: TableFacts): Table {
    const { fileSystem, directory } = this.#options;
    const path = `${directory}/${tableName(facts.number)}`;
    const file = fileSystem.open(path, { mode: 'read' });
    try {
      return new Table(file, facts, { ...this.#context, statistics: newReadStatistics() });
    } catch (error) {
      file.close();
      throw error;
    }
  }

  /** Returns the table's reader, opening it if necessary. Call it again for every block. */
  reader(table: TableFile): Table {
    const { open } = table;
    if (open !== undefined) {
      open.used = true;
      return open;
    }
    return this.#openTable(table);
  }

  /** Closes the table's reader. The next call of `reader` reopens it. */
  close(table: TableFile): void {
    table.open?.close();
    table.open = undefined;
    this.#open = this.#open.filter((other) => other !== table);
  }

  /** Closes all readers, which frees their cached blocks. */
  closeAll(): void {
    for (const table of this.#open) {
      table.open?.close();
      table.open = undefined;
    }
    this.#open = [];
  }

  /** Closes half of the open tables to free file descriptors. Returns `false` if none was open. */
  releaseDescriptors(): boolean {
    const before = this.#open.length;
    while (this.#open.length > before >> 1) this.#closeOne();
    return before > 0;
  }

  #openTable(table: TableFile): Table {
    const { directory, maxOpenTables } = this.#options;
    while (this.#open.length >= maxOpenTables) this.#closeOne();
    const path = `${directory}/${tableName(table.facts.number)}`;
    const file = this.#openFile(path);
    try {
      table.open = new Table(file, table.facts, this.#context);
    } catch (error) {
      file.close();
      throw error;
    }
    this.#open.push(table);
    return table.open;
  }

  /** Opens a file, closing other tables if file descriptors are exhausted. */
  #openFile(path: string): File {
    const { fileSystem } = this.#options;
    for (;;) {
      try {
        return fileSystem.open(path, { mode: 'read' });
      } catch (error) {
        if (!isResourceExhausted(error) || this.#open.length === 0) throw error;
        this.#closeOne();
      }
    }
  }

  /**
   * One step of second-chance eviction: closes the oldest table, or requeues it if recently used.
   */
  #closeOne(): void {
    const table = this.#open.shift()!;
    if (table.open!.used) {
      table.open!.used = false;
      this.#open.push(table);
      return;
    }
    table.open!.close();
    table.open = undefined;
  }
}

/** Runs `open`. If file descriptors are exhausted, closes some tables and retries. */
export function withFiles<T>(tables: TableSet, open: () => T): T {
  for (;;) {
    try {
      return open();
    } catch (error) {
      const isShort = isResourceExhausted(error) && error.code === 'STORAGE_TOO_MANY_FILES';
      if (!isShort || !tables.releaseDescriptors()) throw error;
    }
  }
}
