/**
 * Presents a memtable or the tables of a compaction to the kernel's loop, as runs of blocks.
 *
 * The loop takes only the common case. With range tombstones, a codec other than Snappy, or very
 * large entries, there is no loop, and `TableOutput` writes the same bytes entry by entry.
 */
import { StorageError } from '@ds/storage';
import {
  type Cursor,
  corrupt,
  type Memtable,
  RangeCopier,
  setU32,
  setVarint,
  viewOf,
} from '@ds/storage/internal';
import { SNAPPY, STORED, unknownCodec } from '../block/block-codec.ts';
import { MAX_EXPANSION } from '../block/snappy.ts';
import type { BlockSource, TableLoop } from '../kernel/kernel.ts';
import { totalBytes } from '../levels/version.ts';
import type { RunMemory, StoredBlock } from '../table/table.ts';
import type { TableSet } from '../table/table-cache.ts';
import type { TableFile } from '../table/table-file.ts';
import type { TableShape } from '../table/table-writer.ts';
import type { Retention } from './retention.ts';

/** The entries of a memtable are passed in blocks of about this size. */
const BATCH_BYTES = 16 * 1024;
/** The header of one more entry, and the end of a block. */
const BATCH_OVERHEAD_BYTES = 64;
const READ_BYTES = 256 * 1024;
/** Enough for the inputs of a usual compaction. */
const MAX_SPARE_BUFFERS = 8;
/** Opening a table takes about a millisecond. */
const TABLES_PER_SLICE = 8;

export interface LoopOutput {
  readonly shape: TableShape;
  readonly snapshots: readonly number[];
  readonly retention: Retention;
}

/** `cursor` must be at the memtable's first entry, and is moved only by the loop. */
export function memtableLoop(
  memtable: Memtable,
  cursor: Cursor,
  output: LoopOutput,
): TableLoop | undefined {
  if (!memtable.tombstones.isEmpty || !suitsLoop(memtable.bytes, output.shape)) return undefined;
  const maxBlockBytes = BATCH_BYTES + memtable.maxEntryBytes + BATCH_OVERHEAD_BYTES;
  return loopOf([new MemtableBlocks(cursor)], maxBlockBytes, output);
}

/** The tables must use no codec but Snappy. Opens each of them, and calls `pause` in between. */
export async function tablesLoop(
  runs: readonly (readonly TableFile[])[],
  tables: TableSet,
  pause: () => Promise<void>,
  output: LoopOutput,
): Promise<TableLoop | undefined> {
  const files = runs.flat();
  if (files.some(({ facts }) => facts.rangeTombstones > 0)) return undefined;
  if (!suitsLoop(totalBytes(files), output.shape)) return undefined;
  let maxStoredBytes = 0;
  for (const [i, file] of files.entries()) {
    maxStoredBytes = Math.max(maxStoredBytes, tables.reader(file).maxBlockBytes);
    if (i % TABLES_PER_SLICE === TABLES_PER_SLICE - 1) await pause();
  }
  const sources = runs.map((run) => new TableBlocks(run, tables));
  return loopOf(sources, maxStoredBytes * MAX_EXPANSION, output);
}

function suitsLoop(bytes: number, { kernel, compression = SNAPPY }: TableShape): boolean {
  return bytes >= kernel.minLoopBytes && compression === SNAPPY;
}

function loopOf(
  sources: readonly BlockSource[],
  maxBlockBytes: number,
  { shape, snapshots, retention }: LoopOutput,
): TableLoop | undefined {
  return shape.kernel.tableLoop({
    sources,
    maxBlockBytes,
    snapshots,
    blockBytes: shape.blockBytes,
    compresses: shape.compression !== undefined,
    mayDropTombstone: (key, isSeen) => retention.mayDropTombstone(key, isSeen),
  });
}

/**
 * Encodes entries as blocks (block/block-builder.ts) with whole keys and a single restart point.
 */
class MemtableBlocks implements BlockSource {
  readonly #cursor: Cursor;
  readonly #copier = new RangeCopier();

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  next(target: Uint8Array, start: number): number {
    const cursor = this.#cursor;
    if (!cursor.valid) return -1;
    let at = start;
    for (; cursor.valid && at - start < BATCH_BYTES; cursor.next()) {
      const { keyStart, keyEnd, valueEnd } = cursor;
      // Four varints: the bytes shared with the previous key (none), the key's length, the
      // sequence, and the value's length with the kind (0 put, 1 delete) in its two low bits.
      target[at] = 0;
      at = setVarint(target, at + 1, keyEnd - keyStart);
      at = setVarint(target, at, cursor.sequence);
      at = setVarint(target, at, (valueEnd - keyEnd) * 4 + (cursor.isTombstone ? 1 : 0));
      // In a memtable, as in a block, the value follows its key.
      this.#copier.copy(cursor.keyBytes, keyStart, valueEnd, target, at);
      at += valueEnd - keyStart;
    }
    // The trailer: the offset of the restart point, the end of the entries, the restart point
    // count.
    setU32(target, at, 0);
    setU32(target, at + 4, at - start);
    setU32(target, at + 8, 1);
    // The codec's id follows the block, and does not count towards its length.
    target[at + 12] = STORED;
    return at + 12 - start;
  }

  corruption(): Error {
    return new StorageError('STORAGE_CORRUPT', 'a memtable has an entry that cannot be encoded');
  }
}

/**
 * The read buffers of finished runs. New ones for each compaction would add enough to a small heap's
 * external memory for V8 to start a full collection.
 */
const spareBuffers: RunMemory['memory'][] = [];

/** Reads and verifies the blocks of a sorted run, and leaves them compressed. */
class TableBlocks implements BlockSource {
  readonly #files: readonly TableFile[];
  readonly #tables: TableSet;
  readonly #memory: RunMemory = { memory: spareBuffers.pop() };
  /** The position of the next read. */
  #file = 0;
  #block = 0;
  /** The blocks that have been read and not returned, last first. */
  #unread: StoredBlock[] = [];
  #path = '';
  #offset = 0;

  constructor(files: readonly TableFile[], tables: TableSet) {
    this.#files = files;
    this.#tables = tables;
  }

  next(target: Uint8Array, at: number): number {
    while (this.#unread.length === 0) {
      if (this.#file === this.#files.length) {
        this.#releaseBuffer();
        return -1;
      }
      this.#read();
    }
    const { bytes, start, length, codec, offset } = this.#unread.pop()!;
    this.#offset = offset;
    if (codec !== STORED && codec !== SNAPPY.id) {
      throw unknownCodec(codec, { path: this.#path, offset });
    }
    // The extra byte is the codec's id, which follows the block in the file too.
    target.set(viewOf(bytes, start, start + length + 1), at);
    return length;
  }

  corruption(): Error {
    return corrupt(this.#path, this.#offset, 'a block cannot be decoded');
  }

  #releaseBuffer(): void {
    const { memory } = this.#memory;
    this.#memory.memory = undefined;
    const isUsual = memory !== undefined && memory.bytes.length <= READ_BYTES;
    if (isUsual && spareBuffers.length < MAX_SPARE_BUFFERS) spareBuffers.push(memory);
  }

  #read(): void {
    const table = this.#tables.reader(this.#files[this.#file]!);
    this.#path = table.file.path;
    if (this.#block < table.blockCount) {
      this.#unread = table.readRun(this.#block, READ_BYTES, this.#memory).reverse();
      this.#block += this.#unread.length;
    } else {
      this.#file += 1;
      this.#block = 0;
    }
  }
}
