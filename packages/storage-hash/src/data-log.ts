/**
 * The data files as one log. Batches are appended to the active file. A full one is synced and then
 * sealed: it gets a hint file, and never changes again. Only the oldest file is ever dropped.
 *
 * Invariants: a batch is in its file before the key directory points to it. The manifest names only
 * files that are durable.
 */
import {
  type BoundedBatch,
  isResourceExhausted,
  RECORD_HEADER_BYTES,
  type WriteAheadLog,
} from '@ds/storage/internal';
import { type DataFile, type HintedFile, HintWriter, visitBatch, writeHintFile } from './hints.ts';
import type { KeyDirectory } from './key-directory.ts';
import type { Manifest } from './manifest.ts';
import type { ResolvedOptions } from './options.ts';
import type { Recovered } from './recovery.ts';

/** Offsets have 32 bits, so a file that cannot be replaced stops growing here. */
const MAX_FILE_BYTES = 2 ** 30;

export class DataLog {
  readonly #options: ResolvedOptions;
  readonly #log: WriteAheadLog;
  readonly #keys: KeyDirectory;
  readonly #manifest: Manifest;
  /** Oldest first, as is `#full`, which holds the files that await sealing. */
  readonly #sealed: DataFile[];
  readonly #full: HintedFile[] = [];
  /** The size of the sealed and the full files. */
  #olderBytes: number;
  /** The hints and the first sequence of the active file. */
  #hints = new HintWriter();
  #firstSequence: number;
  #nextFile: number;
  /** The newest file that the manifest may name. */
  #lastDurableFile: number;
  lastSequence: number;

  constructor(options: ResolvedOptions, recovered: Recovered) {
    const { active, sealed } = recovered;
    this.#options = options;
    this.#log = recovered.log;
    this.#keys = recovered.keys;
    this.#manifest = recovered.manifest;
    this.#sealed = [...sealed];
    this.#olderBytes = sealed.reduce((sum, { bytes }) => sum + bytes, 0);
    this.#hints.append(active.hints);
    this.#firstSequence = active.file.firstSequence;
    this.#nextFile = recovered.nextFile;
    this.#lastDurableFile = active.file.number;
    this.lastSequence = active.file.nextSequence - 1;
  }

  get sealed(): readonly DataFile[] {
    return this.#sealed;
  }

  get active(): DataFile {
    const { number, offset: bytes } = this.#log.current;
    return {
      number,
      bytes,
      firstSequence: this.#firstSequence,
      nextSequence: this.lastSequence + 1,
    };
  }

  /** All files, oldest first. */
  get files(): DataFile[] {
    return [...this.#sealed, ...this.#full.map(({ file }) => file), this.active];
  }

  get oldestNumber(): number {
    return this.#sealed[0]?.number ?? this.#log.segments[0]!.number;
  }

  get hasFullFiles(): boolean {
    return this.#full.length > 0;
  }

  /** The size of all records. */
  get bytes(): number {
    return this.#olderBytes + this.#log.current.offset;
  }

  /** The bytes of overwritten and deleted entries, of deletions, and of record headers. */
  get deadBytes(): number {
    return this.bytes - this.#keys.liveBytes;
  }

  /**
   * Writes a batch, without a sync, and applies it to the key directory.
   * @throws {StorageError} after resource exhaustion, nothing has changed
   */
  append(batch: BoundedBatch): void {
    if (this.#log.current.offset >= this.#options.fileBytes) this.#rotateIfPossible();
    const { number, offset } = this.#log.current;
    this.#log.append(batch, this.lastSequence + 1);
    this.#log.flush();
    visitBatch(batch, number, offset + RECORD_HEADER_BYTES, [this.#hints, this.#keys]);
    this.lastSequence += batch.length;
  }

  /** Starts a new active file, unless the present one has no batches. */
  rotate(): void {
    if (this.#hints.length === 0) return;
    const file = this.active;
    this.#log.rotate(this.#nextFile++, file.nextSequence);
    this.#full.push({ file, hints: this.#hints.view() });
    this.#olderBytes += file.bytes;
    this.#hints = new HintWriter();
    this.#firstSequence = file.nextSequence;
  }

  /** Syncs the log, seals the full files and updates the manifest. Calls must not overlap. */
  async seal(): Promise<void> {
    const count = this.#full.length;
    await this.#sync();
    for (const full of this.#full.splice(0, count)) {
      this.#sealed.push(full.file);
      this.#log.detach(this.#log.segments[0]!);
      writeHintFile(full, this.#options);
    }
    await this.#updateManifest();
  }

  /**
   * Removes a merged file from the manifest. It first syncs the log, which holds the copies of the
   * file's live entries. Once this resolves, the file may be deleted from disk.
   */
  async drop(file: DataFile): Promise<void> {
    await this.#sync();
    this.#sealed.splice(this.#sealed.indexOf(file), 1);
    this.#olderBytes -= file.bytes;
    await this.#updateManifest();
  }

  async #sync(): Promise<void> {
    const { lastSequence } = this;
    const { number } = this.#log.current;
    await this.#log.sync();
    this.#log.advance(lastSequence);
    this.#lastDurableFile = number;
  }

  #updateManifest(): Promise<void> {
    return this.#manifest.update({
      firstFile: this.oldestNumber,
      lastFile: this.#lastDurableFile,
      nextFile: this.#nextFile,
      syncedSequence: this.#log.syncedSequence,
    });
  }

  /** Without the resources for a new file, the active one keeps growing. */
  #rotateIfPossible(): void {
    try {
      this.rotate();
    } catch (error) {
      if (!isResourceExhausted(error) || this.#log.current.offset >= MAX_FILE_BYTES) throw error;
    }
  }
}
