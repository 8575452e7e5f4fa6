/**
 * Cursor over a sorted run of tables: one level, or a single table of level 0.
 *
 * Forward scans use readahead, which doubles up to 256 KiB per read and bypasses the block cache.
 * This saves system calls and avoids evicting the blocks that lookups use. The first blocks after a
 * seek do go through the cache, because short ranges are often reread.
 */

import type { Cursor } from '@ds/storage/internal';
import { BlockCursor } from '../block/block-cursor.ts';
import { BlockSpace } from '../block/block-space.ts';
import { endsBefore } from './key-range.ts';
import type { RunMemory, StoredBlock } from './table.ts';
import type { TableSet } from './table-cache.ts';
import type { TableFile } from './table-file.ts';

const MAX_READ_AHEAD_BYTES = 256 * 1024;
/** A page of results ends within these blocks. A longer scan bypasses the cache, to keep it useful. */
const CACHED_BLOCKS_AFTER_SEEK = 3;

export class RunCursor extends BlockCursor implements Cursor {
  readonly #tables: readonly TableFile[];
  readonly #set: TableSet;
  #table = 0;
  #block = 0;
  /** The readahead window, starting at block `#runStart` of the current table. */
  #run: StoredBlock[] = [];
  #runStart = 0;
  #readAheadBytes: number;
  /** The further blocks to read through the cache, before readahead begins. */
  #cachedBlocksLeft = 0;
  readonly #reused: RunMemory | undefined;
  readonly #space: BlockSpace;

  /**
   * `scan` enables full readahead from the first block. `keepsValues` keeps values valid after the
   * cursor moves; without it, the readahead buffer is reused.
   */
  constructor(
    tables: readonly TableFile[],
    set: TableSet,
    { scan = false, keepsValues = false }: { scan?: boolean; keepsValues?: boolean } = {},
  ) {
    super();
    this.#tables = tables;
    this.#set = set;
    this.#readAheadBytes = scan ? MAX_READ_AHEAD_BYTES : 0;
    this.#reused = keepsValues ? undefined : { memory: undefined };
    this.#space = new BlockSpace(keepsValues);
  }

  get newest(): number {
    return this.#tables.reduce((newest, { facts }) => Math.max(newest, facts.maxSequence), 0);
  }

  /** Gives the cursor's memory to later scans. None of its values may be read afterwards. */
  recycle(): void {
    this.#space.recycle();
  }

  first(): void {
    this.#enterFrom(0);
  }

  last(): void {
    this.#enterBackFrom(this.#tables.length - 1);
  }

  seek(key: Uint8Array): void {
    let low = 0;
    let high = this.#tables.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (endsBefore(this.#tables[middle]!.facts, key)) low = middle + 1;
      else high = middle;
    }
    this.valid = false;
    if (low === this.#tables.length) return;
    this.#enterTable(low);
    // After a seek, usually only a few entries are read.
    this.#readAheadBytes = 0;
    this.#cachedBlocksLeft = CACHED_BLOCKS_AFTER_SEEK;
    const reader = this.#reader();
    const block = reader.blockFor(key);
    if (block === reader.blockCount) this.#nextBlock(block - 1);
    else {
      this.#enterBlock(block);
      if (!this.blockSeek(key)) this.#nextBlock(block);
    }
  }

  seekBefore(key: Uint8Array): void {
    this.seek(key);
    if (this.valid) this.previous();
    else this.last();
  }

  next(): void {
    if (!this.blockNext()) this.#nextBlock(this.#block);
  }

  previous(): void {
    if (this.blockPrevious()) return;
    if (this.#block > 0) {
      this.#enterBlock(this.#block - 1);
      this.blockLast();
    } else this.#enterBackFrom(this.#table - 1);
  }

  /**
   * Moves to the first entry of table `index` or a later one, skipping tables that hold only range
   * tombstones.
   */
  #enterFrom(index: number): void {
    this.valid = false;
    for (let table = index; table < this.#tables.length; table += 1) {
      if (this.#tables[table]!.facts.entries === 0) continue;
      this.#enterTable(table);
      this.#enterBlock(0);
      this.blockFirst();
      return;
    }
  }

  #enterBackFrom(index: number): void {
    this.valid = false;
    for (let table = index; table >= 0; table -= 1) {
      if (this.#tables[table]!.facts.entries === 0) continue;
      this.#enterTable(table);
      this.#enterBlock(this.#reader().blockCount - 1);
      this.blockLast();
      return;
    }
  }

  #enterTable(index: number): void {
    this.#table = index;
    this.#run = [];
  }

  #reader(): ReturnType<TableSet['reader']> {
    return this.#set.reader(this.#tables[this.#table]!);
  }

  #nextBlock(after: number): void {
    this.valid = false;
    if (this.#cachedBlocksLeft > 0) this.#cachedBlocksLeft -= 1;
    else if (this.#readAheadBytes === 0) this.#readAheadBytes = 4096;
    else this.#readAheadBytes = Math.min(this.#readAheadBytes * 2, MAX_READ_AHEAD_BYTES);
    if (after + 1 < this.#reader().blockCount) {
      this.#enterBlock(after + 1);
      this.blockFirst();
    } else this.#enterFrom(this.#table + 1);
  }

  #enterBlock(index: number): void {
    const reader = this.#reader();
    this.#block = index;
    const { path } = reader.file;
    const origin = reader.blockOffset(index);
    const ahead = index - this.#runStart;
    const isAhead = ahead >= 0 && ahead < this.#run.length;
    if (!isAhead && this.#readAheadBytes === 0) {
      this.enter(reader.copyOfBlock(index, this.#space), path, origin);
      return;
    }
    if (!isAhead) {
      this.#run = reader.readRun(index, this.#readAheadBytes, this.#reused);
      this.#runStart = index;
    }
    this.enter(reader.contentsOf(this.#run[isAhead ? ahead : 0]!, this.#space), path, origin);
  }
}
