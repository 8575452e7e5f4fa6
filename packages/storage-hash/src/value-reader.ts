/**
 * Reads values from the data files, and removes merged files when no reader needs them any more.
 *
 * Invariants: a value is returned only if it matches the checksum in the key directory. A file
 * stays on disk while a snapshot or range that started before it was dropped is open.
 */

import { type File, StorageError } from '@ds/storage';
import { corrupt, crc32, isResourceExhausted, readTarget } from '@ds/storage/internal';
import { dataPath, hintPath } from './file-names.ts';
import type { DataFile } from './hints.ts';
import type { Location } from './key-table.ts';
import type { ResolvedOptions } from './options.ts';

/** Keeps the files from `oldestFile` on readable. */
export interface Pin {
  readonly oldestFile: number;
}

export class ValueReader {
  readonly #options: ResolvedOptions;
  /** In the order of opening. */
  readonly #open = new Map<number, File>();
  /** In the order of creation, so the first is the oldest. */
  readonly #pins = new Set<Pin>();
  /** Dropped files that await removal, oldest first. */
  readonly #obsolete: DataFile[] = [];

  constructor(options: ResolvedOptions) {
    this.#options = options;
  }

  get obsoleteBytes(): number {
    return this.#obsolete.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  get canRemoveFile(): boolean {
    const file = this.#obsolete[0];
    if (file === undefined) return false;
    const [oldest] = this.#pins;
    // A reader may still need any file that was part of the store when it started.
    return oldest === undefined || file.number < oldest.oldestFile;
  }

  /** Whether a merged file with this number or a lower one is still on disk. */
  keepsFileUpTo(number: number): boolean {
    return this.#obsolete.some((file) => file.number <= number);
  }

  /** Cost: one read call. @throws {StorageError} `STORAGE_CORRUPT` */
  read({ file: number, offset, length, checksum }: Location): Uint8Array {
    const value = readTarget(length);
    if (length === 0) return value;
    const file = this.#open.get(number) ?? this.#openFile(number);
    if (file.read(offset, value) < length) {
      throw corrupt(file.path, offset, 'the file ends before the end of a value');
    }
    if (crc32(value) !== checksum) {
      throw corrupt(file.path, offset, 'a value does not match its checksum');
    }
    return value;
  }

  pin(oldestFile: number): Pin {
    const pin = { oldestFile };
    this.#pins.add(pin);
    return pin;
  }

  unpin(pin: Pin): void {
    this.#pins.delete(pin);
  }

  /** Schedules the removal of a file that the manifest no longer names. */
  retire(file: DataFile): void {
    this.#obsolete.push(file);
  }

  /** Removes the oldest obsolete file and its hint file. Requires `canRemoveFile`. */
  removeFile(): void {
    const { fileSystem, directory } = this.#options;
    const { number } = this.#obsolete[0]!;
    this.#closeFile(number);
    try {
      fileSystem.remove(hintPath(directory, number));
    } catch (error) {
      // A full disk may have left no room for the hint file.
      if (!(error instanceof StorageError && error.code === 'STORAGE_NOT_FOUND')) throw error;
    }
    fileSystem.remove(dataPath(directory, number));
    this.#obsolete.shift();
  }

  /** Ends all pins and closes all files. */
  close(): void {
    this.#pins.clear();
    this.closeFiles();
  }

  /** Frees file descriptors, and returns whether there were any. */
  closeFiles(): boolean {
    const numbers = [...this.#open.keys()];
    for (const number of numbers) this.#closeFile(number);
    return numbers.length > 0;
  }

  #openFile(number: number): File {
    const { fileSystem, directory, maxOpenFiles } = this.#options;
    const [oldest] = this.#open.keys();
    if (this.#open.size >= maxOpenFiles) this.#closeFile(oldest!);
    try {
      const file = fileSystem.open(dataPath(directory, number), { mode: 'read' });
      this.#open.set(number, file);
      return file;
    } catch (error) {
      if (isResourceExhausted(error) && this.closeFiles()) return this.#openFile(number);
      throw error;
    }
  }

  #closeFile(number: number): void {
    this.#open.get(number)?.close();
    this.#open.delete(number);
  }
}
