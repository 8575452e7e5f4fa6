/**
 * Holds the current version and persists each change to it in the manifest.
 *
 * Invariants: an edit is durable before its version becomes current. A table file is removed only
 * when no pinned version references it, and so never while the durable manifest does.
 */
import type { FileSystem } from '@ds/storage';
import { ignoreResourceExhaustion, isResourceExhausted } from '@ds/storage/internal';
import { manifestName, tableName } from '../files/file-names.ts';
import type { TableSet } from '../table/table-cache.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';
import { Manifest } from './manifest.ts';
import type { Version, VersionEdit } from './version.ts';

/** Files removed between two yields. One removal can take a millisecond. */
const REMOVALS_PER_SLICE = 1;

export interface VersionSetOptions {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly storeId: number;
  readonly tables: TableSet;
  readonly version: Version;
  readonly nextFileNumber: number;
  readonly logNumber: number;
  readonly flushedSequence: number;
  /** A manifest is rewritten once it exceeds twice its initial size plus this many bytes. */
  readonly manifestGrowthBytes: number;
  /** The newest sequence known to be durable. */
  syncedSequence(): number;
}

export class VersionSet {
  readonly #options: VersionSetOptions;
  #current: Version;
  /** Total size of the tables installed since opening, in bytes. */
  tableBytesWritten = 0;
  #manifest: Manifest | undefined;
  /** Number of the new manifest during a rewrite. `lsm-current` may already point to it. */
  #nextManifestNumber: number | undefined;
  #manifestStartBytes = 0;
  #nextFileNumber: number;
  #logNumber: number;
  #flushedSequence: number;
  /** Tables that no pinned version references, awaiting removal. */
  #obsolete: TableFile[] = [];
  /** The numbers of the tables that have left the current version, and whose files still exist. */
  readonly #replaced = new Set<number>();

  constructor(options: VersionSetOptions) {
    this.#options = options;
    this.#current = options.version;
    this.#current.hold();
    this.#nextFileNumber = options.nextFileNumber;
    this.#logNumber = options.logNumber;
    this.#flushedSequence = options.flushedSequence;
  }

  get current(): Version {
    return this.#current;
  }

  get flushedSequence(): number {
    return this.#flushedSequence;
  }

  get manifestNumber(): number {
    return this.#manifest!.number;
  }

  /** The manifests that `lsm-current` can point to at this moment. */
  get manifestNumbers(): readonly number[] {
    const next = this.#nextManifestNumber;
    return next === undefined ? [this.manifestNumber] : [this.manifestNumber, next];
  }

  get manifestBytes(): number {
    return this.#manifest?.bytes ?? 0;
  }

  get hasObsoleteTables(): boolean {
    return this.#obsolete.length > 0;
  }

  newFileNumber(): number {
    return this.#nextFileNumber++;
  }

  /** Reserves the next `count` file numbers. */
  skipFileNumbers(count: number): void {
    this.#nextFileNumber += count;
  }

  /** Writes the current version to a new manifest and makes that manifest current. */
  async writeManifest(): Promise<void> {
    const { fileSystem, directory } = this.#options;
    const number = this.newFileNumber();
    const replaced = this.#manifest;
    this.#nextManifestNumber = number;
    try {
      this.#manifest = await Manifest.create(this.#options, number, this.base());
    } finally {
      this.#nextManifestNumber = undefined;
    }
    this.#manifestStartBytes = this.#manifest.bytes;
    if (replaced === undefined) return;
    replaced.close();
    fileSystem.remove(`${directory}/${manifestName(replaced.number)}`);
  }

  /** Reopens the existing manifest, for when the disk is too full to write a new one. */
  resumeManifest(number: number): void {
    this.#manifest = Manifest.resume(this.#options, number);
    this.#manifestStartBytes = this.#manifest.bytes;
  }

  /** Resolves once `edit` is durable and applied. Calls must not overlap. */
  async apply(edit: VersionEdit): Promise<void> {
    const next = this.#current.apply(edit);
    this.#countTables(edit);
    await this.#manifest!.append({ ...edit, ...this.#position() });
    const previous = this.#current;
    next.hold();
    this.#current = next;
    for (const { number } of edit.removed ?? []) this.#replaced.add(number);
    for (const { facts } of edit.added ?? []) this.#replaced.delete(facts.number);
    this.#logNumber = edit.logNumber ?? this.#logNumber;
    this.#flushedSequence = edit.flushedSequence ?? this.#flushedSequence;
    this.release(previous);
    if (this.manifestBytes > this.#manifestStartBytes * 2 + this.#options.manifestGrowthBytes) {
      // If the rewrite fails for lack of resources, the old manifest remains valid.
      await this.writeManifest().catch(ignoreResourceExhaustion);
    }
  }

  /**
   * Applies an edit that adds `tables`. On resource exhaustion their files are removed, because the
   * work will be redone.
   */
  async applyNew(tables: readonly TableFacts[], edit: VersionEdit): Promise<void> {
    try {
      await this.apply(edit);
    } catch (error) {
      const { fileSystem, directory } = this.#options;
      if (isResourceExhausted(error)) {
        for (const { number } of tables) fileSystem.remove(`${directory}/${tableName(number)}`);
      }
      throw error;
    }
  }

  /** Unpins a version. */
  release(version: Version): void {
    this.#obsolete.push(...version.release());
  }

  /** Removes obsolete table files, yielding in between. */
  async removeObsoleteTables(onSlice?: () => void): Promise<void> {
    const { fileSystem, directory, tables } = this.#options;
    for (let removed = 1; this.#obsolete.length > 0; removed += 1) {
      const table = this.#obsolete.pop()!;
      tables.close(table);
      fileSystem.remove(`${directory}/${tableName(table.facts.number)}`);
      this.#replaced.delete(table.facts.number);
      if (removed % REMOVALS_PER_SLICE === 0) await fileSystem.syncDirectory(directory);
      onSlice?.();
    }
  }

  /** Returns a function that reports whether the tables replaced so far have all been removed. */
  watchReplacedTables(): () => boolean {
    const numbers = [...this.#replaced];
    return () => !numbers.some((number) => this.#replaced.has(number));
  }

  close(): void {
    this.#manifest?.close();
  }

  /** An edit that describes the complete current version: the first record of a manifest. */
  base(): VersionEdit {
    return {
      added: this.#current.levels.flatMap((tables, level) =>
        tables.map(({ facts }) => ({ level, facts })),
      ),
      logNumber: this.#logNumber,
      flushedSequence: this.#flushedSequence,
      ...this.#position(),
    };
  }

  /** Updates `tableBytesWritten`. Trivial moves do not count. */
  #countTables({ added = [], removed = [] }: VersionEdit): void {
    const moved = new Set(removed.map(({ number }) => number));
    for (const { facts } of added) {
      if (!moved.has(facts.number)) this.tableBytesWritten += facts.bytes;
    }
  }

  #position(): VersionEdit {
    const nextFileNumber = this.#nextFileNumber;
    return { nextFileNumber, syncedSequence: this.#options.syncedSequence() };
  }
}
