/**
 * The on-disk Raft log: one stream of checksummed records in preallocated segments, with
 * synchronous writes and group commit. See docs/format.md for the layout.
 *
 * The stream is append-only. Hard state, entries, resets and compactions are all records, so one
 * sync covers them and a crash preserves their order. An entry at an existing index replaces that
 * entry and all later ones, so truncating a conflicting tail is atomic with writing the new one.
 * Each segment header repeats the hard state and the log's bounds, so compaction only deletes
 * files.
 *
 * Invariants: records are contiguous from the first segment's start to `#end`; all bytes before
 * `#synced` are durable; a segment is deleted only after synced records have made its entries and
 * watermarks obsolete. After a failed write or sync nothing more is written, because the device's
 * state is unknown. The exception is creating a segment: without disk space or file descriptors for
 * a new one, the current one grows. If that fails too, the end of the segment serves as a reserve.
 *
 * Cost: one file write per `write`, one datasync per batch, 8 bytes of memory per entry.
 */
import type { Timer } from '@ds/clock';
import type { File, FileSystem, Lock } from '@ds/storage';
import { inPreallocatedSpace, isResourceExhausted } from '@ds/storage/internal';
import { RaftError } from '../errors.ts';
import { entryBytes, type LogEntry } from './entry.ts';
import { EntryWindow } from './entry-window.ts';
import type { LogIndex } from './log-index.ts';
import { segmentPath } from './log-names.ts';
import { corrupt, type ReadLog, type Segment } from './log-recovery.ts';
import type {
  HardState,
  LogBase,
  LogWrite,
  RaftLog,
  RecoveredLog,
  SnapshotStage,
  StagedSnapshot,
} from './raft-log.ts';
import {
  baseRecordBytes,
  encodeSegmentHeader,
  HEADER_BYTES,
  hardStateBytes,
  type Identity,
  RECORD_BYTES,
  RecordWriter,
} from './segment-format.ts';
import type { SnapshotStaging } from './staged-snapshot.ts';

/** How long a `synced` record may wait to be included in the next write. */
const ANNOUNCE_AFTER_MS = 100;
/** The end of a segment that is written only on a full disk: an eighth, up to this size. */
const MAX_RESERVE_BYTES = 2 ** 20;

export interface LogSettings {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly identity: Identity;
  readonly segmentBytes: number;
  readonly lock: Lock;
  readonly staging: SnapshotStaging;
}

/** Created by `openRaftLog`. */
export class FileRaftLog implements RaftLog {
  isLowOnSpace = false;
  readonly #settings: LogSettings;
  readonly #segments: Segment[];
  readonly #index: LogIndex;
  readonly #writer: RecordWriter = new RecordWriter();
  readonly #unsynced = new Set<File>();
  #directoryUnsynced = false;
  /** All bytes before this position are durable. */
  #synced: number;
  /** The position in the last `synced` record. */
  #announced: number;
  /** End of the last record that needs a sync. A `synced` record alone needs none. */
  #needsSyncUpTo: number;
  #syncing: Promise<void> | undefined;
  #announcing: Timer | undefined;
  /**
   * End of the last record that made older entries obsolete. Segments may be removed once it is
   * synced.
   */
  #obsoletedAt = 0;
  /**
   * Position of the watermarks as of the last sync. Their segment must stay: the next one repeats
   * them, but a crash may have torn that record off.
   */
  #syncedWatermarksAt: number | undefined;
  #removing: Promise<void> | undefined;
  #failure: RaftError | undefined;
  #closing: Promise<void> | undefined;

  constructor(settings: LogSettings, { segments, index }: ReadLog) {
    this.#settings = settings;
    this.#segments = segments;
    this.#index = index;
    this.#synced = this.#end;
    this.#needsSyncUpTo = this.#end;
    this.#announced = 0;
    // Mark the recovered records as synced, because the node may acknowledge them from now on.
    this.#announce();
  }

  get bytes(): number {
    return this.#end - this.#segments[0]!.start;
  }

  recovered(): RecoveredLog {
    return this.#index.recovered();
  }

  write(write: LogWrite): void {
    this.#check();
    try {
      this.#write(write);
    } catch (error) {
      // Only a new segment needs space, and nothing is modified before it exists, so a retry is
      // safe.
      throw isResourceExhausted(error) ? error : this.#fail(error);
    }
  }

  probeSpace(): void {
    this.#check();
    try {
      this.#ensureRoom(0);
    } catch (error) {
      throw this.#fail(error);
    }
  }

  read(firstIndex: number, lastIndex: number, maxBytes: number): LogEntry[] {
    const entries: LogEntry[] = [];
    const buffer = new EntryWindow();
    let bytes = 0;
    for (let index = firstIndex; index <= lastIndex; index += 1) {
      const position = this.#index.position(index);
      if (position === undefined) throw new RangeError(`the log holds no entry ${index}`);
      const entry = buffer.read(this.#segmentOf(position), position);
      if (entry.index !== index) {
        throw corrupt(this.#segmentOf(position).path, undefined, 'an entry has the wrong index');
      }
      bytes += entryBytes(entry);
      if (bytes > maxBytes && entries.length > 0) break;
      entries.push(entry);
    }
    return entries;
  }

  sync(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#synced >= this.#needsSyncUpTo) return Promise.resolve();
    // Queue another sync: the one in flight does not cover writes made after it started.
    this.#syncing = (this.#syncing ?? Promise.resolve()).then(() => this.#syncOnce());
    return this.#syncing;
  }

  stageSnapshot(base: LogBase): SnapshotStage {
    this.#check();
    return this.#settings.staging.begin(base);
  }

  stagedSnapshot(): StagedSnapshot | undefined {
    return this.#settings.staging.staged;
  }

  discardSnapshot(): void {
    this.#settings.staging.discard();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  get #current(): Segment {
    return this.#segments[this.#segments.length - 1]!;
  }

  get #end(): number {
    return this.#current.end;
  }

  #write({ hardState, reset, entries, compact }: LogWrite): void {
    const writer = this.#writer;
    // Compute an upper bound on the size, because a write never spans segments.
    let size = hardStateBytes(hardState ?? this.#index.hardState) + 64;
    for (const entry of entries) size += 2 * RECORD_BYTES + entryBytes(entry);
    for (const base of [reset, compact]) if (base !== undefined) size += baseRecordBytes(base);
    this.#ensureRoom(size);
    writer.start(this.#end);
    if (this.#announced < this.#synced) writer.add({ kind: 'synced', before: this.#synced });
    if (hardState !== undefined) this.#addHardState(hardState);
    if (reset !== undefined) {
      const record = { kind: 'reset', base: reset } as const;
      this.#index.replay(record, writer.position);
      writer.add(record);
    }
    const replaces = (entries[0]?.index ?? Number.POSITIVE_INFINITY) <= this.#index.last.index;
    for (const entry of entries) {
      if (!this.#index.append(entry, writer.position)) {
        throw new RangeError(`entry ${entry.index} does not follow the log`);
      }
      writer.add({ kind: 'entry', entry });
    }
    if (compact !== undefined) {
      writer.add({ kind: 'compact', base: compact });
      this.#index.compact(compact);
    }
    this.#put();
    this.#announced = this.#synced;
    this.#needsSyncUpTo = this.#end;
    if (compact !== undefined || reset !== undefined || replaces) this.#obsoletedAt = this.#end;
  }

  #addHardState(hardState: HardState): void {
    const record = { kind: 'hard-state', hardState } as const;
    this.#index.replay(record, this.#writer.position);
    this.#writer.add(record);
  }

  /** Writes the buffered records to the current segment. */
  #put(): void {
    const current = this.#current;
    const { bytes } = this.#writer;
    this.#unsynced.add(current.file);
    const at = HEADER_BYTES + current.end - current.start;
    inPreallocatedSpace(current.path, () => current.file.write(at, bytes));
    current.end += bytes.length;
  }

  /** Makes room for `size` bytes and the reserve. On a full disk, the reserve may hold them. */
  #ensureRoom(size: number): void {
    const { segmentBytes } = this.#settings;
    const reserve = Math.min(MAX_RESERVE_BYTES, Math.floor(segmentBytes / 8));
    const room = this.#current.size - HEADER_BYTES - (this.#end - this.#current.start);
    try {
      if (size + reserve > room) this.#makeRoom(segmentBytes, size + reserve);
      this.isLowOnSpace = false;
    } catch (error) {
      if (!isResourceExhausted(error)) throw error;
      this.isLowOnSpace = true;
      if (size > room) throw error;
    }
  }

  #makeRoom(bytes: number, needed: number): void {
    try {
      this.#beginSegment(bytes, needed);
    } catch (error) {
      if (!isResourceExhausted(error)) throw error;
      const current = this.#current;
      const size = HEADER_BYTES + current.end - current.start + needed;
      current.file.preallocate(size);
      current.size = size;
    }
  }

  /** Starts a segment with space for at least `needed` bytes of records. */
  #beginSegment(bytes: number, needed: number): void {
    const { fileSystem, directory, identity } = this.#settings;
    const known = this.#index.knownBase;
    const { base, last, hardState } = this.#index;
    const repeated = known === undefined ? 0 : baseRecordBytes(known) + hardStateBytes(hardState);
    const size = Math.max(bytes, HEADER_BYTES + repeated + needed);
    const sequence = this.#current.sequence + 1;
    const start = this.#end;
    const path = segmentPath({ directory, logId: identity.logId }, sequence);
    const file = fileSystem.open(path, { mode: 'create' });
    try {
      file.preallocate(size);
    } catch (error) {
      file.close();
      if (isResourceExhausted(error)) fileSystem.remove(path);
      throw error;
    }
    const header = encodeSegmentHeader({ sequence, start, base, last, hardState }, identity);
    inPreallocatedSpace(path, () => file.write(0, header));
    this.#unsynced.add(file);
    this.#directoryUnsynced = true;
    this.#segments.push({ path, sequence, file, start, end: start, size });
    if (known === undefined) return;
    this.#writer.start(start);
    this.#writer.add({ kind: 'compact', base: known });
    // The header holds the hard state except for the watermarks.
    if (hardState.holdings !== undefined) this.#addHardState(hardState);
    this.#put();
  }

  async #syncOnce(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const end = this.#end;
    const needed = this.#needsSyncUpTo;
    const { watermarksPosition } = this.#index;
    const syncs: Promise<void>[] = [];
    for (const file of this.#unsynced) syncs.push(file.datasync());
    this.#unsynced.clear();
    if (this.#directoryUnsynced) {
      syncs.push(this.#settings.fileSystem.syncDirectory(this.#settings.directory));
    }
    this.#directoryUnsynced = false;
    try {
      await (syncs.length === 1 ? syncs[0] : Promise.all(syncs));
      this.#synced = end;
      this.#syncedWatermarksAt = watermarksPosition;
      // If more writes are pending, the next one carries the `synced` record.
      if (this.#needsSyncUpTo === needed) this.#announceSoon();
      if (this.#removing === undefined && this.#hasRemovable) this.#startRemoving();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /**
   * Schedules a `synced` record, unless the next write includes one first. If the process is killed
   * within this delay, corruption of the last batch is indistinguishable from a torn write.
   */
  #announceSoon(): void {
    const { clock } = this.#settings.fileSystem;
    if (clock === undefined) this.#announce();
    else this.#announcing ??= clock.setTimer(ANNOUNCE_AFTER_MS, () => this.#announceNow());
  }

  #announceNow(): void {
    this.#announcing?.cancel();
    this.#announcing = undefined;
    if (this.#failure !== undefined) return;
    try {
      this.#announce();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Appends a `synced` record with the durable position. The record itself needs no sync. */
  #announce(): void {
    const { current, end } = { current: this.#current, end: this.#end };
    const room = current.size - HEADER_BYTES - (end - current.start);
    if (this.#announced >= this.#synced || room < RECORD_BYTES + 8) return;
    this.#writer.start(end);
    this.#writer.add({ kind: 'synced', before: this.#synced });
    this.#put();
    this.#announced = this.#synced;
  }

  #startRemoving(): void {
    this.#removing = this.#removeCompacted().finally(() => {
      this.#removing = undefined;
    });
  }

  /**
   * Deletes obsolete segments oldest first, each durably, so that a crash leaves no gap. Runs in
   * the background; only `close` waits for it.
   */
  async #removeCompacted(): Promise<void> {
    const { fileSystem, directory } = this.#settings;
    try {
      while (this.#failure === undefined && this.#hasRemovable) {
        const { file, path } = this.#segments.shift()!;
        this.#unsynced.delete(file);
        file.close();
        fileSystem.remove(path);
        await fileSystem.syncDirectory(directory);
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Whether the oldest segment may be deleted. */
  get #hasRemovable(): boolean {
    const next = this.#segments[1];
    if (next === undefined || this.#obsoletedAt > this.#synced) return false;
    const needed = Math.min(
      this.#index.firstPosition ?? this.#end,
      this.#syncedWatermarksAt ?? this.#end,
    );
    if (needed < next.start) return false;
    // The next segment's header replaces the oldest one's metadata, so it must be durable. It may
    // have been written during the last sync.
    return next.start < this.#synced;
  }

  #segmentOf(position: number): Segment {
    let at = this.#segments.length - 1;
    while (this.#segments[at]!.start > position) at -= 1;
    return this.#segments[at]!;
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closing !== undefined) throw new RaftError('RAFT_CLOSED', 'the log is closed');
  }

  #fail(cause: unknown): RaftError {
    const text = `the log cannot be written: ${(cause as Error)?.message ?? cause}`;
    this.#failure ??= new RaftError('RAFT_FAILED', text, { cause });
    return this.#failure;
  }

  async #close(): Promise<void> {
    try {
      // A background failure, such as a failed deletion, surfaces here unless reported earlier.
      if (this.#synced < this.#needsSyncUpTo) await this.sync();
      await this.#removing;
      this.#announceNow();
    } finally {
      this.#announcing?.cancel();
      await this.#settings.staging.close();
      for (const { file } of this.#segments) file.close();
      this.#settings.lock.release();
    }
  }
}
