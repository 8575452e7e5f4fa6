/**
 * The write-ahead log: every batch is here before it is anywhere else on the disk.
 *
 * One segment per memtable, so that a segment can go as soon as its memtable has been written out.
 * Records gather in a buffer; `flush` hands them to the file in one call, `sync` makes them
 * durable, older segments first, since what survives a crash has to be a prefix of what was
 * written.
 *
 * A segment that is no longer needed is kept and used again, under a new name and number: its space
 * is there already, so that a sync has no size to write down. The old records remain after the new
 * ones until they are overwritten. Each record says which log it belongs to, so old records do not
 * count. A crash between the renaming and the new header leaves a file whose header does not fit
 * its name. Such a file is not a segment yet.
 *
 * Room is taken before a record is accepted. If there is none, only that record is refused;
 * accepted records can always be written.
 */
import { inPreallocatedSpace, isResourceExhausted } from '../errors.ts';
import type { BasicFileSystem, File } from '../file-system.ts';
import { encodeBatch } from './batch-codec.ts';
import type { BoundedBatch } from './bounded-batch.ts';
import { ByteWriter } from './byte-writer.ts';
import { encodeFileHeader, type FileFormatInput, fileName } from './file-header.ts';
import type { LogEnd } from './log-replay.ts';
import { RECORD_HEADER_BYTES, sealRecord } from './record-log.ts';

/** Segments that are kept for later. */
const MAX_SPARE_SEGMENTS = 2;
/** A segment that a large batch has made larger than this is not kept. */
const MAX_SPARE_BYTES = 64 * 1024 * 1024;

const BUFFER_BYTES = 64 * 1024;
/** At most this much, and not more than is taken ahead. */
const DELETION_BYTES = 64 * 1024;
/** A batch that makes the buffer larger than this leaves a new one behind. */
const MAX_BUFFER_BYTES = 1024 * 1024;

export interface LogSegment {
  readonly number: number;
  readonly path: string;
  readonly file: File;
  /** Where the next byte goes that is handed to the file. */
  offset: number;
  allocated: number;
  /** Whether its header and its name are known to be durable. */
  headerSynced: boolean;
  /** Whether bytes were written since its last sync began. */
  dirty: boolean;
}

export interface WriteAheadLogOptions {
  readonly fileSystem: BasicFileSystem;
  readonly directory: string;
  readonly format: FileFormatInput;
  /** Written into the header of each segment. @default 0, for a store without an identity */
  readonly storeId?: number;
  readonly logPreallocateBytes: number;
  /** `flushIfDue` flushes a buffer that exceeds this size. @default 0 */
  readonly logBufferBytes?: number;
}

export class WriteAheadLog {
  readonly #options: WriteAheadLogOptions;
  #buffer = new ByteWriter(BUFFER_BYTES);
  /** The segments that are not released, the oldest first; the last takes the records. */
  readonly #segments: LogSegment[] = [];
  /** Released while a sync was under way, or while somebody held the segments. */
  readonly #released: LogSegment[] = [];
  /** Not needed any more, to be used again. */
  readonly #spare: LogSegment[] = [];
  #round: Promise<void> | undefined;
  #failure: unknown;
  #syncedSequence: number;
  /** Since opening, headers and marks included. */
  bytesWritten = 0;
  #namesDirty = false;
  #holds = 0;
  #isClosed = false;

  constructor(options: WriteAheadLogOptions, syncedSequence: number) {
    this.#options = options;
    this.#syncedSequence = syncedSequence;
  }

  /** Everything up to this sequence is known to be durable; records claim so. */
  get syncedSequence(): number {
    return this.#syncedSequence;
  }

  /** Everything up to `sequence` has become durable, here or where memtables are written out to. */
  advance(sequence: number): void {
    if (sequence > this.#syncedSequence) this.#syncedSequence = sequence;
  }

  /**
   * Goes on in logs that were read back, where there is no room for a new one: with the last of
   * `ends`, behind its last record. What lies there beyond is overwritten, because a record of an
   * earlier life could be taken for the next one.
   */
  resume(ends: readonly LogEnd[]): void {
    const { fileSystem, directory, format } = this.#options;
    for (const { number, offset } of ends) {
      const path = `${directory}/${fileName(format, number)}`;
      const file = fileSystem.open(path, { mode: 'write' });
      const state = { offset, allocated: file.size(), headerSynced: false, dirty: true };
      this.#segments.push({ number, path, file, ...state });
    }
    const { file, offset, allocated } = this.current;
    const zeros = new Uint8Array(BUFFER_BYTES);
    for (let at = offset; at < allocated; at += zeros.length) {
      file.write(at, zeros.subarray(0, allocated - at));
    }
  }

  get current(): LogSegment {
    return this.#segments.at(-1)!;
  }

  /** The segments that are needed, the oldest first; what was flushed ends at each one's offset. */
  get segments(): readonly LogSegment[] {
    return this.#segments;
  }

  get bytes(): number {
    return [...this.#segments, ...this.#spare].reduce(
      (sum, { offset, allocated }) => sum + Math.max(offset, allocated),
      0,
    );
  }

  /**
   * Begins a new segment for the records from `firstSequence` on. When it fails for a shortage, all
   * is as it was.
   */
  rotate(number: number, firstSequence: number): LogSegment {
    if (this.#segments.length > 0) this.flush();
    const { fileSystem, directory, format, storeId } = this.#options;
    const path = `${directory}/${fileName(format, number)}`;
    const header = encodeFileHeader({ format, number, firstSequence, storeId });
    // Fails if somebody else has a file of that name.
    let file = fileSystem.open(path, { mode: 'create' });
    this.#namesDirty = true;
    try {
      const spare = this.#spare.pop();
      const allocated = spare?.allocated ?? 0;
      if (spare !== undefined) {
        file.close();
        // Opened again, so that the file object has the new name.
        spare.file.close();
        fileSystem.rename(spare.path, path);
        file = fileSystem.open(path, { mode: 'write' });
      }
      const state = { offset: 0, allocated, headerSynced: false, dirty: false };
      const segment: LogSegment = { number, path, file, ...state };
      this.#takeRoom(segment, header.length + this.#deletionBytes);
      this.#write(segment, header);
      this.#segments.push(segment);
      return segment;
    } catch (error) {
      file.close();
      if (isResourceExhausted(error)) fileSystem.remove(path);
      throw error;
    }
  }

  /**
   * Adds a batch to the buffer. An empty one is a mark: it only says what had been synced.
   * @throws {StorageError} where there is no room for it; nothing has been added then
   */
  append(batch: BoundedBatch, firstSequence: number): void {
    const out = this.#buffer;
    const start = out.length;
    const { number, offset } = this.current;
    out.reserve(RECORD_HEADER_BYTES);
    out.length += RECORD_HEADER_BYTES;
    if (batch.length > 0) encodeBatch(out, batch);
    const record = { logNumber: number, firstSequence, syncedSequence: this.#syncedSequence };
    sealRecord(out, start, offset + start, record);
    const spared = isDeletion(batch) ? 0 : this.#deletionBytes;
    try {
      this.#takeRoom(this.current, offset + out.length + spared);
    } catch (error) {
      out.length = start;
      throw error;
    }
  }

  /** Hands the buffer to the file if it holds more than may wait. */
  flushIfDue(): void {
    const { logBufferBytes = 0 } = this.#options;
    if (this.#buffer.length > logBufferBytes) this.flush();
  }

  /** Hands the buffer to the file. */
  flush(): void {
    const out = this.#buffer;
    if (out.length === 0) return;
    inPreallocatedSpace(this.current.path, () => this.#write(this.current, out.view()));
    if (out.bytes.length > MAX_BUFFER_BYTES) this.#buffer = new ByteWriter(BUFFER_BYTES);
    else out.clear();
  }

  /**
   * Resolves when all that was flushed before is durable. Rounds follow one another, since of two
   * syncs of one file at once the one that succeeds may hide the one that failed; and after a
   * failure there are none.
   */
  async sync(): Promise<void> {
    await this.#inRound(() => this.#segments);
  }

  /**
   * Makes the segment's beginning and its name durable, so that others may then refer to it. Older
   * segments need not be durable: a replay stops where they end.
   */
  async syncHeader(segment: LogSegment): Promise<void> {
    if (!segment.headerSynced) await this.#inRound(() => [segment]);
  }

  /** Makes the segments before `segment` durable, so that others may refer to their end. */
  async syncBefore(segment: LogSegment): Promise<void> {
    await this.#inRound(() => this.#segments.filter(({ number }) => number < segment.number));
  }

  /** The segment that follows `segment`: its records go on where those of `segment` end. */
  segmentAfter(segment: LogSegment): LogSegment {
    return this.#segments[this.#segments.indexOf(segment) + 1]!;
  }

  /** Removes a segment whose records are all durable elsewhere, as are those of older ones. */
  release(segment: LogSegment): void {
    const released = this.#segments.splice(0, this.#segments.indexOf(segment) + 1);
    this.#released.push(...released);
    if (this.#round === undefined) this.#retireReleased();
  }

  /** Keeps the files of all segments as they are, but for what is appended, until it is called. */
  hold(): () => void {
    this.#holds += 1;
    let isHeld = true;
    return () => {
      if (!isHeld) return;
      isHeld = false;
      this.#holds -= 1;
      const isOver = this.#isClosed || this.#failure !== undefined;
      if (this.#round === undefined && !isOver) this.#retireReleased();
    };
  }

  /** Gives up the segments that are kept for later: somebody needs their room. */
  removeSpareSegments(): void {
    for (const segment of this.#spare.splice(0)) this.#remove(segment);
  }

  /** Gives up what is kept for later, and what is allocated ahead: for closing. */
  removeSpare(): void {
    this.removeSpareSegments();
    const { current } = this;
    const kept = current.offset + this.#deletionBytes;
    if (current.allocated <= kept) return;
    current.file.truncate(kept);
    current.allocated = kept;
  }

  close(): void {
    this.#isClosed = true;
    for (const { file } of [...this.#segments, ...this.#released, ...this.#spare]) file.close();
  }

  async #inRound(segments: () => readonly LogSegment[]): Promise<void> {
    while (this.#round !== undefined) await this.#round;
    if (this.#failure !== undefined) throw this.#failure;
    this.#round = this.#syncRound(segments());
    try {
      await this.#round;
    } finally {
      this.#round = undefined;
    }
  }

  async #syncRound(segments: readonly LogSegment[]): Promise<void> {
    try {
      const dirty = segments.filter((segment) => segment.dirty);
      const namesDirty = this.#namesDirty;
      this.#namesDirty = false;
      for (const segment of dirty) await this.#syncSegment(segment);
      if (namesDirty) await this.#options.fileSystem.syncDirectory(this.#options.directory);
      for (const segment of dirty) segment.headerSynced = true;
      this.#retireReleased();
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  async #syncSegment(segment: LogSegment): Promise<void> {
    segment.dirty = false;
    await segment.file.datasync();
  }

  #write(segment: LogSegment, bytes: Uint8Array): void {
    segment.dirty = true;
    segment.file.write(segment.offset, bytes);
    segment.offset += bytes.length;
    this.bytesWritten += bytes.length;
  }

  /** Room in the current segment that only deletions may use, so that a full disk can be emptied. */
  get #deletionBytes(): number {
    return Math.min(DELETION_BYTES, this.#options.logPreallocateBytes);
  }

  /** Makes sure that the file can hold `end` bytes: with some more ahead, or else just so many. */
  #takeRoom(segment: LogSegment, end: number): void {
    if (end <= segment.allocated) return;
    const ahead = end + this.#options.logPreallocateBytes;
    try {
      segment.file.preallocate(ahead);
      segment.allocated = ahead;
    } catch (error) {
      if (!isResourceExhausted(error) || ahead === end) throw error;
      segment.file.preallocate(end);
      segment.allocated = end;
    }
  }

  #retireReleased(): void {
    if (this.#holds > 0) return;
    for (const segment of this.#released.splice(0)) this.#retire(segment);
  }

  /** Keeps a segment to be used again, or removes it. */
  #retire(segment: LogSegment): void {
    const isLarge = segment.allocated > MAX_SPARE_BYTES;
    if (this.#options.logPreallocateBytes === 0 || isLarge) this.#remove(segment);
    else if (this.#spare.length >= MAX_SPARE_SEGMENTS) this.#remove(segment);
    else this.#spare.push(segment);
  }

  #remove(segment: LogSegment): void {
    segment.file.close();
    this.#options.fileSystem.remove(segment.path);
  }
}

/** Whether a batch only deletes: a full disk has to take it. */
export function isDeletion(batch: readonly { readonly type: string }[]): boolean {
  return batch.every(({ type }) => type !== 'put');
}
