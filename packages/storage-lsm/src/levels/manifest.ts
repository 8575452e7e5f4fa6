/**
 * The manifest: a log of version edits, the first of which recreates the whole version; and
 * `lsm-current`, a file header alone, whose number is that of the manifest in force.
 *
 * A new manifest is durable before `lsm-current` names it, and that is replaced in one step, so
 * that a crash finds the old manifest whole or the new one whole. Every edit is durable before the
 * next is written and before anything it makes unnecessary is removed.
 */
import { type File, type FileSystem, isResourceExhausted } from '@ds/storage';
import {
  ByteWriter,
  corrupt,
  decodeFileHeader,
  encodeFileHeader,
  type FileHeader,
  type LogDecisions,
  type LogRecord,
  RECORD_HEADER_BYTES,
  readWholeFile,
  runToCompletion,
  scanLogInSlices,
  sealRecord,
} from '@ds/storage/engine';
import { CURRENT_FORMAT, MANIFEST_FORMAT } from '../files/file-formats.ts';
import { CURRENT_NAME, manifestName, newCurrentName } from '../files/file-names.ts';
import type { VersionEdit } from './version.ts';
import { decodeEdit, encodeEdit } from './version-edit.ts';

/** Where manifests lie. */
export interface ManifestPlace {
  readonly fileSystem: FileSystem;
  readonly directory: string;
  readonly storeId: number;
}

/** The same, to read a manifest of any store. */
type PlaceToRead = Omit<ManifestPlace, 'storeId'> & Partial<ManifestPlace>;

export class Manifest {
  readonly number: number;
  readonly #file: File;
  readonly #out = new ByteWriter(512);
  #offset: number;
  #nextEdit = 1;

  private constructor(number: number, file: File, offset: number) {
    this.number = number;
    this.#file = file;
    this.#offset = offset;
  }

  /** Writes a manifest that begins with `base`, makes it durable, and the one in force. */
  static async create(place: ManifestPlace, number: number, base: VersionEdit): Promise<Manifest> {
    const { fileSystem, directory, storeId } = place;
    const path = `${directory}/${manifestName(number)}`;
    const file = fileSystem.open(path, { mode: 'create' });
    try {
      const format = MANIFEST_FORMAT;
      const header = encodeFileHeader({ format, number, firstSequence: 1, storeId });
      file.write(0, header);
      const manifest = new Manifest(number, file, header.length);
      manifest.#write(base);
      await file.datasync();
      await fileSystem.syncDirectory(directory);
      manifest.#markSynced();
      await nameCurrent(place, number);
      return manifest;
    } catch (error) {
      file.close();
      // Nothing refers to it yet: the shortage came before the renaming.
      if (isResourceExhausted(error)) fileSystem.remove(path);
      throw error;
    }
  }

  /** Goes on in the manifest in force, behind its last edit. */
  static resume(place: ManifestPlace, number: number, decisions: LogDecisions): Manifest {
    const path = `${place.directory}/${manifestName(number)}`;
    const bytes = readWholeFile(place.fileSystem, path);
    const whole = Number.POSITIVE_INFINITY;
    const { edits, endOffset } = runToCompletion(
      decodeManifest(bytes, place, number, decisions, whole),
    );
    const file = place.fileSystem.open(path, { mode: 'write' });
    // Overwrites what a crash has left there, so that it is not taken for the next edit.
    file.write(endOffset, new Uint8Array(bytes.length - endOffset));
    const manifest = new Manifest(number, file, endOffset);
    manifest.#nextEdit = edits.length + 1;
    return manifest;
  }

  /** The size of the file, in bytes. */
  get bytes(): number {
    return this.#offset;
  }

  /** Resolves when `edit` is durable. One at a time. */
  async append(edit: VersionEdit): Promise<void> {
    this.#write(edit);
    await this.#file.datasync();
    this.#markSynced();
  }

  close(): void {
    this.#file.close();
  }

  #write(edit: VersionEdit): void {
    this.#append(this.#nextEdit - 1, edit);
    this.#nextEdit += 1;
  }

  /**
   * Writes a claim after the last edit, so that later damage to the edit is not taken for a crash.
   * Without room for it, the next edit makes the same claim.
   */
  #markSynced(): void {
    try {
      this.#append(this.#nextEdit - 1, undefined);
    } catch (error) {
      if (!isResourceExhausted(error)) throw error;
    }
  }

  #append(syncedSequence: number, edit: VersionEdit | undefined): void {
    const out = this.#out;
    out.clear();
    out.reserve(RECORD_HEADER_BYTES);
    out.length = RECORD_HEADER_BYTES;
    if (edit !== undefined) encodeEdit(out, edit);
    sealRecord(out, 0, this.#offset, {
      logNumber: this.number,
      firstSequence: this.#nextEdit,
      syncedSequence,
    });
    this.#file.write(this.#offset, out.view());
    this.#offset += out.length;
  }
}

async function nameCurrent(
  { fileSystem, directory, storeId }: ManifestPlace,
  number: number,
): Promise<void> {
  const path = `${directory}/${newCurrentName(number)}`;
  const file = fileSystem.open(path, { mode: 'create' });
  try {
    const format = CURRENT_FORMAT;
    file.write(0, encodeFileHeader({ format, number, firstSequence: 0, storeId }));
    await file.datasync();
  } finally {
    file.close();
  }
  fileSystem.rename(path, `${directory}/${CURRENT_NAME}`);
  await fileSystem.syncDirectory(directory);
}

/** Which manifest is in force, and whose it is. @throws {StorageError} */
export function readCurrent(
  fileSystem: FileSystem,
  directory: string,
  decisions: LogDecisions,
): FileHeader {
  const path = `${directory}/${CURRENT_NAME}`;
  const bytes = readWholeFile(fileSystem, path);
  return decodeFileHeader(bytes, { format: CURRENT_FORMAT, path }, decisions);
}

/** The edits of a manifest. @throws {StorageError} when any that was durable is damaged */
export function readManifest(
  place: PlaceToRead,
  number: number,
  decisions: LogDecisions,
): VersionEdit[] {
  const bytes = readWholeFile(place.fileSystem, `${place.directory}/${manifestName(number)}`);
  return runToCompletion(decodeManifest(bytes, place, number, decisions, Number.POSITIVE_INFINITY))
    .edits;
}

/** The edits of a manifest that has been read, with a pause after every `sliceBytes`. */
export function* decodeManifest(
  bytes: Uint8Array,
  { directory, storeId }: PlaceToRead,
  number: number,
  decisions: LogDecisions,
  sliceBytes: number,
): Generator<void, { readonly edits: VersionEdit[]; readonly endOffset: number }> {
  const path = `${directory}/${manifestName(number)}`;
  decodeFileHeader(bytes, { format: MANIFEST_FORMAT, number, path, storeId }, decisions);
  const edits: VersionEdit[] = [];
  const onEdit = ({ payloadStart, payloadEnd }: LogRecord): number => {
    edits.push(decodeEdit(bytes, payloadStart, payloadEnd, path));
    return 1;
  };
  const scan = yield* scanLogInSlices(bytes, number, 1, decisions, onEdit, sliceBytes);
  // The first edit was durable before anything named this manifest.
  if (scan.syncedSequence >= scan.nextSequence || edits.length === 0) {
    throw corrupt(path, scan.endOffset, 'an edit that had been synced is not whole');
  }
  return { edits, endOffset: scan.endOffset };
}
