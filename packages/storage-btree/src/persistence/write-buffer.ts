/**
 * Buffers writes that are not yet in the tree. Each goes to the write-ahead log for durability, and
 * to a memtable for reads and for sorting.
 *
 * Freezing replaces the memtable with an empty one and starts a new log segment. The frozen
 * memtable serves reads until it is fully applied. Its segment is kept until that tree is durable.
 *
 * The arrays of a memtable without readers are reused for the next one, because the garbage
 * collector is slow to free multi-megabyte arrays.
 *
 * Invariants: at most one memtable is frozen; sequence numbers increase by one per operation, and
 * are contiguous across segments.
 */
import type { Batch } from '@ds/storage';
import {
  bounded,
  DeletedRangeCache,
  insertBatch,
  isResourceExhausted,
  type LogSegment,
  laterKey,
  Memtable,
  type MemtableMemory,
  successor,
  type WriteAheadLog,
} from '@ds/storage/internal';

/**
 * Recovery reads a whole segment into memory, so its size is capped even if writes are not awaited.
 */
const MAX_SEGMENT_BYTES = 64 * 1024 * 1024;
/** A memtable larger than this multiple of `bufferBytes` is not reused. */
const MAX_SPARE_SHARE_OF_BUFFER = 3;

export interface WriteBufferOptions {
  readonly log: WriteAheadLog;
  readonly lastSequence: number;
  /** The memtable size at which it should be frozen. */
  readonly bufferBytes: number;
  /** The number of the newest segment. */
  readonly logNumber: number;
  /** Whether that segment already contains records from before this open. */
  readonly isResumed: boolean;
  /** The writes that recovery could not merge into the tree. */
  readonly replayed?: Memtable | undefined;
  /** The last key of the tree. */
  lastKeyInTree(): Uint8Array | undefined;
  /** The highest sequence number visible to any snapshot, or 0 if there is none. */
  newestSnapshot(): number;
  /** Whether a snapshot or a range may be reading memtables. */
  isRead(): boolean;
  /** Called when the set of non-empty memtables may have changed. */
  onChange(): void;
}

export class WriteBuffer {
  readonly #options: WriteBufferOptions;
  readonly #endOfKeys = (): Uint8Array => this.endOfKeys();
  #active: Memtable;
  #frozen: Memtable | undefined;
  #spare: MemtableMemory | undefined;
  #lastSequence: number;
  #logNumber: number;
  #gaps: DeletedRangeCache;
  /** The first sequence number of the newest segment. */
  #segmentStart: number;

  constructor(options: WriteBufferOptions) {
    this.#options = options;
    this.#lastSequence = options.lastSequence;
    this.#gaps = new DeletedRangeCache(options.lastSequence);
    this.#logNumber = options.logNumber;
    this.#segmentStart = options.isResumed ? 0 : options.lastSequence + 1;
    this.#active = options.replayed ?? this.#emptyMemtable();
  }

  /** The sequence number of the newest operation. */
  get lastSequence(): number {
    return this.#lastSequence;
  }

  /** The memtable that receives writes. */
  get active(): Memtable {
    return this.#active;
  }

  get bytes(): number {
    return this.#active.bytes + (this.#frozen?.bytes ?? 0);
  }

  /** The non-empty memtables, newest first. */
  get memtables(): readonly Memtable[] {
    const frozen = this.#frozen;
    const memtables = frozen === undefined ? [this.#active] : [this.#active, frozen];
    return memtables.filter(({ isEmpty }) => !isEmpty);
  }

  /** Cache of key ranges known to be fully deleted, which scans can skip. */
  get gaps(): DeletedRangeCache {
    return this.#gaps;
  }

  /** Resets that cache after a change that bypassed the log. Existing readers keep the old one. */
  resetDeletedRanges(): void {
    this.#gaps = new DeletedRangeCache(this.#lastSequence);
  }

  /** Appends a batch to the log and inserts it into the active memtable. */
  append(batch: Batch, durable: boolean): void {
    const { log, onChange } = this.#options;
    const sequence = this.#lastSequence + 1;
    const operations = bounded(batch, this.#endOfKeys);
    log.append(operations, sequence);
    // A durable batch is flushed by its group commit.
    if (!durable) log.flushIfDue();
    const wasEmpty = this.#active.isEmpty;
    insertBatch(this.#active, operations, sequence, this.#options.newestSnapshot());
    this.#lastSequence += batch.length;
    this.#gaps.written(operations, this.#lastSequence);
    if (wasEmpty) onChange();
  }

  /** Freezes the active memtable and starts a new log segment, unless the current one is empty. */
  freeze(): { readonly memtable: Memtable; readonly segment: LogSegment } {
    const { log, onChange } = this.#options;
    const memtable = this.#active;
    if (this.#lastSequence >= this.#segmentStart) this.#beginSegment();
    this.#frozen = memtable;
    this.#active = this.#emptyMemtable();
    onChange();
    return { memtable, segment: log.current };
  }

  /** Makes the next `freeze` start a new log segment, even if the current one is empty. */
  endSegment(): void {
    this.#segmentStart = 0;
  }

  /** Discards the frozen memtable, which must be fully applied to the tree. */
  dropFrozen(): void {
    this.#retire(this.#frozen);
    this.#frozen = undefined;
    this.#options.onChange();
  }

  /** Discards the active memtable, which must be fully applied to the tree. */
  drop(): void {
    try {
      if (this.#options.log.current.offset > MAX_SEGMENT_BYTES) this.#beginSegment();
    } catch (error) {
      // Without space for a new segment, keep appending to the current one.
      if (!isResourceExhausted(error)) throw error;
    }
    this.#retire(this.#active);
    this.#active = this.#emptyMemtable();
    this.#options.onChange();
  }

  /** Releases all memory. The buffer must not be used afterwards. */
  close(): void {
    this.#frozen = undefined;
    this.#spare = undefined;
    this.#active = new Memtable(this.#lastSequence + 1, 0);
  }

  /** Returns a key greater than every existing key. Cost: one page per level. */
  endOfKeys(): Uint8Array {
    let end = successor(this.#options.lastKeyInTree() ?? new Uint8Array(0));
    for (const memtable of this.memtables) {
      const last = memtable.lastKey();
      if (last !== undefined) end = laterKey(end, successor(last));
    }
    return end;
  }

  #beginSegment(): void {
    this.#options.log.rotate(this.#logNumber + 1, this.#lastSequence + 1);
    this.#logNumber += 1;
    this.#segmentStart = this.#lastSequence + 1;
  }

  #emptyMemtable(): Memtable {
    const spare = this.#spare;
    this.#spare = undefined;
    return new Memtable(this.#lastSequence + 1, this.#options.bufferBytes, spare);
  }

  #retire(memtable: Memtable | undefined): void {
    const { isRead, bufferBytes } = this.#options;
    if (memtable === undefined || isRead()) return;
    const { data, nodes } = memtable;
    // One large value may have grown the arrays far beyond the usual size.
    if (data.length + nodes.byteLength <= MAX_SPARE_SHARE_OF_BUFFER * bufferBytes) {
      this.#spare = { data, nodes };
    }
  }
}
