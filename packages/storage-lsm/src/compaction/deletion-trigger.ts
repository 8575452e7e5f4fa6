/**
 * Frees the space of deleted entries in a store that receives too few writes to compact by itself.
 *
 * Compactions follow the sizes of the levels, and tombstones are small, so deleting everything
 * would free nothing. Shortly after a deletion, this therefore samples the tables by size, and looks
 * each sampled key up. If a third of them are deleted, it compacts the whole store, and shrinks
 * the write-ahead log to the size that it has in a new store, and the space reserve to fit the rest.
 *
 * It samples instead of counting tombstones, because a count cannot tell a few large deleted values
 * from a stream of short-lived keys that hide nothing.
 *
 * Cost: `SAMPLES` block reads and lookups per `DELAY_MS` while keys are being deleted. A compaction
 * writes at most about twice the bytes that it frees.
 */
import type { Timer } from '@ds/clock';
import { type Batch, type FileSystem, StorageError } from '@ds/storage';
import { Memtable } from '@ds/storage/internal';
import { BlockCursor } from '../block/block-cursor.ts';
import { hasAt, type Layers } from '../read/read-view.ts';
import type { Table } from '../table/table.ts';
import type { TableFile } from '../table/table-file.ts';

/** Short, because a pending timer keeps the process alive. */
const DELAY_MS = 2_000;
const SAMPLES = 48;
/** A close takes these first, and no others if none of them is deleted. */
const PILOT_SAMPLES = 6;
/** Its multiples spread evenly over [0, 1), and follow no period that the data may have. */
const GOLDEN_FRACTION = 0.618033988749895;
/** Each sample may have to open tables, which takes milliseconds, so sampling yields in between. */
const SLICE_MS = 4;
const MIN_DELETED_SHARE = 1 / 3;
/** Smaller tables are not worth the syncs of a compaction. */
const MIN_TABLE_BYTES = 2 ** 20;
/** On a small volume they are, because the reserve takes up to three times their size again. */
const MIN_VOLUME_SHARE = 1 / 256;

export interface DeletionTriggerOptions {
  /** Without a clock, the trigger is off. */
  readonly clock: FileSystem['clock'];
  layers(): Layers;
  tableBytes(): number;
  volumeBytes(): number | undefined;
  lastSequence(): number;
  hasSnapshots(): boolean;
  /** Also starts a new segment of the write-ahead log. */
  compactAll(): Promise<void>;
  /** Removes the segments of the write-ahead log that are kept for recycling. */
  removeSpareSegments(): void;
  shrinkReserve(): void;
  syncDirectory(): Promise<void>;
}

export class DeletionTrigger {
  readonly #options: DeletionTriggerOptions;
  /** Whether keys were deleted since the last sample. */
  #isDue = false;
  /** Whether the tombstones that the store had at its open have yet to be dealt with. */
  #isOverdue: boolean;
  #timer: Timer | undefined;
  #isCompacting = false;
  #isStopped = false;
  /** The last answer of `#isLargeEnough`, which saves a `statfs` for each deletion. */
  #judged = { tableBytes: 0, isLargeEnough: false };

  /** A store that was closed soon after its deletions catches up when it is opened. */
  constructor(options: DeletionTriggerOptions) {
    this.#options = options;
    const { memtable, version } = options.layers();
    const facts = version.levels.flat().map((table) => table.facts);
    const hasTombstones = facts.some((each) => each.tombstones + each.rangeTombstones > 0);
    if (hasTombstones || !memtable.isEmpty) this.#markDue();
    this.#isOverdue = this.#isDue && options.clock !== undefined;
  }

  onWrite(batch: Batch): void {
    if (this.#isDue) return;
    for (const { type } of batch) {
      if (type === 'put') continue;
      this.#markDue();
      return;
    }
  }

  /** Sets the timer if a sample is due. Call it when a snapshot is released. */
  schedule(): void {
    if (!this.#isDue || this.#timer || this.#isCompacting || this.#isStopped) return;
    this.#timer = this.#options.clock?.setTimer(DELAY_MS, () => {
      this.#timer = undefined;
      // A compaction would have to keep what a snapshot can read.
      if (!this.#options.hasSnapshots()) void this.#compactIfWorthwhile();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /**
   * Makes up for the check of a store that closes too soon after its open. If enough is deleted, it
   * returns the tables in which it found deleted entries.
   */
  async findOverdue(): Promise<TableFile[]> {
    if (!this.#isOverdue || this.#options.hasSnapshots()) return [];
    // A deletion frees nothing before it is in a table.
    const memtable = new Memtable(this.#options.lastSequence() + 1, 0);
    const flushed = (): Layers => ({ ...this.#options.layers(), memtable, immutables: [] });
    if ((await this.#sample(PILOT_SAMPLES, flushed)).length === 0) return [];
    const found = await this.#sample(SAMPLES, flushed);
    return found.length / SAMPLES < MIN_DELETED_SHARE ? [] : [...new Set(found)];
  }

  #isLargeEnough(): boolean {
    const tableBytes = this.#options.tableBytes();
    if (tableBytes >= MIN_TABLE_BYTES) return true;
    if (tableBytes !== this.#judged.tableBytes) {
      const volumeBytes = this.#options.volumeBytes() ?? Number.POSITIVE_INFINITY;
      this.#judged = { tableBytes, isLargeEnough: tableBytes > volumeBytes * MIN_VOLUME_SHARE };
    }
    return this.#judged.isLargeEnough;
  }

  #markDue(): void {
    if (!this.#isLargeEnough()) return;
    this.#isDue = true;
    this.schedule();
  }

  async #compactIfWorthwhile(): Promise<void> {
    this.#isDue = false;
    this.#isCompacting = true;
    try {
      const found = await this.#sample(SAMPLES, this.#options.layers, () => this.#isStopped);
      if (this.#isStopped) return;
      if (found.length / SAMPLES < MIN_DELETED_SHARE) {
        this.#isOverdue = false;
        return;
      }
      // A snapshot was taken between two slices. Its release schedules another attempt.
      if (this.#options.hasSnapshots()) {
        this.#isDue = true;
        return;
      }
      // Before the compaction, so that its new segment is not a recycled one of the full size.
      this.#options.removeSpareSegments();
      await this.#options.compactAll();
      this.#isOverdue = false;
      if (this.#isStopped) return;
      this.#options.removeSpareSegments();
      this.#options.shrinkReserve();
    } catch (error) {
      // The work is optional. A closed or failed store, a full disk and a corrupt block are each
      // reported to the calls that meet them.
      if (!(error instanceof StorageError)) throw error;
    } finally {
      this.#isCompacting = false;
      this.schedule();
    }
  }

  /** Returns the table of each sampled key that is deleted. */
  async #sample(
    count: number,
    layers: () => Layers,
    isCancelled?: () => boolean,
  ): Promise<TableFile[]> {
    const clock = this.#options.clock!;
    const cursor = new BlockSampler();
    const found: TableFile[] = [];
    let sliceEndMs = clock.monotonic() + SLICE_MS;
    for (let sample = 0; sample < count && !isCancelled?.(); sample += 1) {
      const jitter = ((sample + 1) * GOLDEN_FRACTION) % 1;
      const table = this.#deletedAt(cursor, layers(), (sample + jitter) / count);
      if (table !== undefined) found.push(table);
      if (clock.monotonic() < sliceEndMs) continue;
      // A close yields through the file system, because the fake timers of a test may never fire.
      if (this.#isStopped) await this.#options.syncDirectory();
      else await new Promise<void>((resolve) => clock.setTimer(0, resolve));
      sliceEndMs = clock.monotonic() + SLICE_MS;
    }
    return found;
  }

  /** Samples the key at `share` of the bytes of all tables, which may change between samples. */
  #deletedAt(cursor: BlockSampler, layers: Layers, share: number): TableFile | undefined {
    const { version, tables } = layers;
    if (!this.#isLargeEnough()) return undefined;
    let offset = share * version.bytes;
    for (const file of version.levels.flat()) {
      const { bytes, entries } = file.facts;
      if (offset < bytes) {
        // A table without entries holds only range tombstones, and counts as deleted data.
        const key = entries === 0 ? undefined : cursor.keyAt(tables.reader(file), offset / bytes);
        const isLive = key !== undefined && hasAt(layers, key, this.#options.lastSequence());
        return isLive ? undefined : file;
      }
      offset -= bytes;
    }
    return undefined;
  }
}

class BlockSampler extends BlockCursor {
  /**
   * The key of the entry at `share` of the table's bytes. An entry is thus chosen in proportion to
   * its size, wherever it is in its block.
   */
  keyAt(table: Table, share: number): Uint8Array {
    const offset = share * table.blockOffset(table.blockCount);
    let index = 0;
    while (index + 1 < table.blockCount && table.blockOffset(index + 1) <= offset) index += 1;
    const start = table.blockOffset(index);
    const end = table.blockOffset(index + 1);
    const block = table.sharedBlock(index);
    this.enter(block, table.file.path, start);
    this.blockLast();
    const target = block.start + ((offset - start) / (end - start)) * (this.valueEnd - block.start);
    this.blockFirst();
    while (this.valueEnd <= target && this.blockNext());
    return this.keyBytes.slice(0, this.keyEnd);
  }
}
