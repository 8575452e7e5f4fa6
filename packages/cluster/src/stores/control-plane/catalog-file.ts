/**
 * A member's copy of the catalog on disk, from which its stores restart without a quorum.
 *
 *     'DSSTORES' | format (4 bytes) | CRC-32 of the JSON (4 bytes) | JSON
 *
 * Invariant: the file is replaced atomically, so it is always one state of the control plane.
 */
import { crc32 } from '@ds/internal';
import { type FileSystem, StorageError } from '@ds/storage';
import { FORMAT } from '../catalog-records.ts';

export interface CatalogCopy {
  readonly cluster: string;
  readonly member: string;
  /** The id of the control plane's Raft group. */
  readonly group: number;
  /** The log index that `entries` reflect. */
  readonly index: number;
  readonly entries: readonly (readonly [key: string, value: string])[];
}

const MAGIC = 'DSSTORES';
const HEADER_BYTES = 16;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function encodeCatalog(copy: CatalogCopy): Uint8Array {
  const bytes = new TextEncoder().encode(MAGIC.padEnd(HEADER_BYTES) + JSON.stringify(copy));
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  view.setUint32(8, FORMAT);
  view.setUint32(12, crc32(bytes.subarray(HEADER_BYTES)));
  return bytes;
}

/** @throws {StorageError} `STORAGE_CORRUPT` */
export function decodeCatalog(bytes: Uint8Array, path: string): CatalogCopy {
  const invalid = (cause: string): StorageError =>
    new StorageError('STORAGE_CORRUPT', `'${path}' ${cause}`, { path });
  if (bytes.length < HEADER_BYTES || decoder.decode(bytes.subarray(0, 8)) !== MAGIC) {
    throw invalid('is not a catalog of stores');
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  if (view.getUint32(8) !== FORMAT) throw invalid(`has format ${view.getUint32(8)}, not ${FORMAT}`);
  const json = bytes.subarray(HEADER_BYTES);
  if (view.getUint32(12) !== crc32(json)) throw invalid('fails its checksum');
  return JSON.parse(decoder.decode(json));
}

/** Undefined if there is no file. */
export function readCatalog(fileSystem: FileSystem, directory: string): CatalogCopy | undefined {
  const path = `${directory}/catalog`;
  if (!listIfPresent(fileSystem, directory).includes('catalog')) return undefined;
  const file = fileSystem.open(path, { mode: 'read' });
  try {
    const bytes = new Uint8Array(file.size());
    file.read(0, bytes);
    return decodeCatalog(bytes, path);
  } finally {
    file.close();
  }
}

export async function writeCatalog(
  fileSystem: FileSystem,
  directory: string,
  copy: CatalogCopy,
): Promise<void> {
  fileSystem.mkdir(directory);
  const file = fileSystem.open(`${directory}/catalog.new`, { mode: 'write' });
  try {
    const bytes = encodeCatalog(copy);
    file.write(0, bytes);
    file.truncate(bytes.length);
    await file.datasync();
  } finally {
    file.close();
  }
  fileSystem.rename(`${directory}/catalog.new`, `${directory}/catalog`);
  await fileSystem.syncDirectory(directory);
}

/** The names in `directory`; none if it is absent or a file. */
export function listIfPresent(fileSystem: FileSystem, directory: string): string[] {
  try {
    return fileSystem.list(directory);
  } catch (error) {
    const code = error instanceof StorageError && error.code;
    if (code === 'STORAGE_NOT_FOUND' || code === 'STORAGE_NOT_A_DIRECTORY') return [];
    throw error;
  }
}
