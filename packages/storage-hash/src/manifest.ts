/**
 * The manifest records which data files must exist, and up to which sequence number they must hold
 * writes. Recovery can thus report a missing or truncated file, instead of silently losing its
 * data.
 *
 * The manifest is overwritten in place, which needs no space on a full disk. It has two copies in
 * separate sectors. An update writes and syncs one copy and then the other.
 *
 * Invariants: the copy that is being written is never the only valid one, or the newer one. A data
 * file is removed only after both copies have stopped naming it.
 */

import { type File, type FileSystem, StorageError } from '@ds/storage';
import {
  ByteReader,
  ByteWriter,
  corrupt,
  crc32,
  decodeFileHeader,
  encodeFileHeader,
  FILE_HEADER_BYTES,
  inPreallocatedSpace,
  readFirstBytes,
} from '@ds/storage/internal';
import { MANIFEST_FORMAT, MANIFEST_NAME, NEW_MANIFEST_NAME } from './file-names.ts';

const SECOND_COPY_AT = 4096;
const COPY_BYTES = FILE_HEADER_BYTES + 24;

export interface ManifestState {
  /** The oldest and newest data file that must exist; 0 while the store is being created. */
  readonly firstFile: number;
  readonly lastFile: number;
  /**
   * The lowest file number that was unused when the manifest was written. Files created since then
   * may have this number or a higher one, and recovery finds those in the directory.
   */
  readonly nextFile: number;
  /** All sequences up to this one are durable. */
  readonly syncedSequence: number;
}

/** One valid copy. */
export interface ManifestCopy extends ManifestState {
  readonly storeId: number;
  /** Counts the updates. */
  readonly generation: number;
  readonly offset: number;
}

export class Manifest {
  readonly #file: File;
  readonly #storeId: number;
  readonly #offsets: readonly number[];
  #generation: number;

  /** Opens the manifest for updates. `newest` is the result of {@link readManifest}. */
  constructor(fileSystem: FileSystem, directory: string, newest: ManifestCopy) {
    this.#file = fileSystem.open(`${directory}/${MANIFEST_NAME}`, { mode: 'write' });
    this.#storeId = newest.storeId;
    this.#generation = newest.generation;
    this.#offsets = [SECOND_COPY_AT - newest.offset, newest.offset];
  }

  /** Resolves once both copies are durable. Calls must not overlap. */
  async update(state: ManifestState): Promise<void> {
    this.#generation += 1;
    const bytes = encodeCopy(state, this.#storeId, this.#generation);
    for (const offset of this.#offsets) {
      inPreallocatedSpace(this.#file.path, () => this.#file.write(offset, bytes));
      await this.#file.datasync();
    }
  }

  close(): void {
    this.#file.close();
  }
}

/** Atomically and durably creates the manifest of a store without files. */
export async function createManifest(
  fileSystem: FileSystem,
  directory: string,
  storeId: number,
): Promise<ManifestCopy> {
  const state = { firstFile: 0, lastFile: 0, nextFile: 1, syncedSequence: 0 };
  const bytes = new Uint8Array(SECOND_COPY_AT + COPY_BYTES);
  for (const offset of [0, SECOND_COPY_AT]) bytes.set(encodeCopy(state, storeId, 1), offset);
  const path = `${directory}/${NEW_MANIFEST_NAME}`;
  const file = fileSystem.open(path, { mode: 'write' });
  try {
    file.write(0, bytes);
    await file.datasync();
  } finally {
    file.close();
  }
  fileSystem.rename(path, `${directory}/${MANIFEST_NAME}`);
  await fileSystem.syncDirectory(directory);
  return { ...state, storeId, generation: 1, offset: 0 };
}

/**
 * Returns the newest valid copy.
 * @throws {StorageError} `STORAGE_CORRUPT` or `STORAGE_FORMAT` if there is none
 */
export function readManifest(fileSystem: FileSystem, directory: string): ManifestCopy {
  const path = `${directory}/${MANIFEST_NAME}`;
  const bytes = readFirstBytes(fileSystem, path, SECOND_COPY_AT + COPY_BYTES);
  let newest: ManifestCopy | undefined;
  let failure: StorageError | undefined;
  for (const offset of [0, SECOND_COPY_AT]) {
    try {
      const copy = decodeCopy(bytes, offset, path);
      if (newest === undefined || copy.generation > newest.generation) newest = copy;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      // A valid checksum with another format version cannot result from a crash.
      if (error.code === 'STORAGE_FORMAT' && error.offset === 8) throw error;
      failure ??= error;
    }
  }
  if (newest === undefined) throw failure;
  return newest;
}

function encodeCopy(state: ManifestState, storeId: number, generation: number): Uint8Array {
  const out = new ByteWriter(COPY_BYTES);
  const format = MANIFEST_FORMAT;
  out.append(encodeFileHeader({ format, number: 0, firstSequence: generation, storeId }));
  out.u32(state.firstFile);
  out.u32(state.lastFile);
  out.u32(state.nextFile);
  out.u64(state.syncedSequence);
  out.u32(checksumOf(out.view(), generation));
  return out.view();
}

function decodeCopy(file: Uint8Array, offset: number, path: string): ManifestCopy {
  const bytes = file.subarray(offset, offset + COPY_BYTES);
  const header = decodeFileHeader(bytes, { format: MANIFEST_FORMAT, path });
  const reader = new ByteReader(bytes, path, offset, FILE_HEADER_BYTES);
  const state = {
    firstFile: reader.u32(),
    lastFile: reader.u32(),
    nextFile: reader.u32(),
    syncedSequence: reader.u64(),
  };
  if (reader.u32() !== checksumOf(bytes, header.firstSequence)) {
    throw corrupt(path, offset, 'the manifest does not match its checksum');
  }
  return { ...state, storeId: header.storeId, generation: header.firstSequence, offset };
}

/**
 * The checksum of a manifest copy's fields. It is seeded with the header's generation, so that the
 * fields of one update do not pass with the header of another. Checksumming the header too would
 * not achieve that: the header ends with its own CRC, and all such byte strings have the same CRC.
 */
function checksumOf(copy: Uint8Array, generation: number): number {
  return crc32(copy, FILE_HEADER_BYTES, COPY_BYTES - 4, generation >>> 0);
}
