/**
 * The 40 bytes that an engine's files start with: the kind of file, the version of the format, the
 * file's own number, which reveals a file under a wrong name, and the identity of its store, so
 * that an engine never touches the files of another store.
 *
 * ```
 *  0  8 bytes  magic                  16  u64  first sequence, 0 for none
 *  8  u32      version of the format  24  u64  identity of the store
 * 12  u32      number of the file     32  u32  flags, 0 so far
 *                                     36  u32  CRC-32 of bytes 0 to 35
 * ```
 */
import { crc32 } from '../checksum.ts';
import { StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system.ts';
import { corrupt } from './byte-reader.ts';
import { getU32, getU64, setU32, setU64 } from './byte-writer.ts';
import type { LogDecisions } from './safety-rules.ts';
import { readStart } from './whole-file.ts';

export const FILE_HEADER_BYTES = 40;
const STORE_ID_AT = 24;

/** A kind of file. */
export interface FileFormat {
  /** 8 characters that tell it from all others. */
  readonly magic: string;
  /** The version that this code reads and writes. */
  readonly version: number;
  /** What the names of such files begin with; their numbers follow. */
  readonly name: string;
}

/** A format as functions accept it. Files of a format without `name` are called `000001.log`. */
export type FileFormatInput = Omit<FileFormat, 'name'> & { readonly name?: string };

export interface FileHeader {
  readonly format: FileFormat;
  readonly number: number;
  readonly firstSequence: number;
  /** The identity of the store: the id of the lock that its creator held. */
  readonly storeId: number;
}

/** A header to be written. */
export interface FileHeaderInput extends Omit<FileHeader, 'format' | 'storeId'> {
  readonly format: FileFormatInput;
  /** @default 0, for a store without an identity */
  readonly storeId?: number | undefined;
}

/** What a header has to say; without `number` or `storeId`, any will do. */
export interface ExpectedHeader<Format extends FileFormatInput = FileFormat> {
  readonly format: Format;
  readonly path: string;
  readonly number?: number | undefined;
  readonly storeId?: number | undefined;
}

export function encodeFileHeader(header: FileHeaderInput): Uint8Array {
  const { format, number, firstSequence, storeId = 0 } = header;
  const bytes = new Uint8Array(FILE_HEADER_BYTES);
  for (let i = 0; i < 8; i += 1) bytes[i] = format.magic.charCodeAt(i);
  setU32(bytes, 8, format.version);
  setU32(bytes, 12, number);
  setU64(bytes, 16, firstSequence);
  setU64(bytes, STORE_ID_AT, storeId);
  setU32(bytes, 36, crc32(bytes, 0, 36));
  return bytes;
}

/**
 * Reads a header and checks that it is the one expected.
 * @throws {StorageError} `STORAGE_FORMAT` for a foreign file or another version, `STORAGE_CORRUPT`
 *   for damage
 */
export function decodeFileHeader<Format extends FileFormatInput = FileFormat>(
  bytes: Uint8Array,
  { format, number, path, storeId }: ExpectedHeader<Format>,
  decisions: Pick<LogDecisions, 'checksumMatches'>,
): Omit<FileHeader, 'format'> & { readonly format: Format } {
  if (bytes.length < FILE_HEADER_BYTES) throw corrupt(path, bytes.length, 'the header is cut off');
  checkMagic(bytes, format, path);
  if (!decisions.checksumMatches(getU32(bytes, 36), crc32(bytes, 0, 36))) {
    throw corrupt(path, 0, 'the header does not match its checksum');
  }
  checkVersion(getU32(bytes, 8), format, path);
  const owner = getU64(bytes, STORE_ID_AT);
  if (storeId !== undefined && owner !== storeId) throw foreign(path, STORE_ID_AT);
  const written = getU32(bytes, 12);
  if (written !== (number ?? written)) {
    throw corrupt(path, 12, `the file says it is number ${written}`);
  }
  return { format, number: written, firstSequence: getU64(bytes, 16), storeId: owner };
}

/** Whether `error` says that a whole file belongs to another store. */
export function isOfOtherStore(error: unknown): boolean {
  return (
    error instanceof StorageError && error.code === 'STORAGE_FORMAT' && error.offset === STORE_ID_AT
  );
}

/**
 * Whether the file is one that the store made: one of `format` with the store's identity, or the
 * start of one that a crash cut short, with zeros in the place of what was never written. The name
 * does not matter here: see {@link numberIn}.
 */
export function isMadeByStore(
  fileSystem: FileSystem,
  path: string,
  format: FileFormat,
  storeId: number,
): boolean {
  const ours = encodeFileHeader({ format, number: 0, firstSequence: 0, storeId });
  const found = readStart(fileSystem, path, FILE_HEADER_BYTES);
  if (found === undefined) return false;
  const fits = (at: number): boolean => (found[at] ?? 0) === 0 || found[at] === ours[at];
  for (let i = 0; i < 8; i += 1) if (!fits(i) || !fits(STORE_ID_AT + i)) return false;
  return true;
}

/**
 * As {@link isMadeByStore}, but for use before a removal: false for a file that cannot be read,
 * because it may be somebody else's.
 */
export function isKnownToBeMadeByStore(
  ...[fileSystem, path, format, storeId]: Parameters<typeof isMadeByStore>
): boolean {
  try {
    return isMadeByStore(fileSystem, path, format, storeId);
  } catch (error) {
    if (error instanceof StorageError && error.code === 'STORAGE_IO') return false;
    throw error;
  }
}

export function checkMagic(bytes: Uint8Array, { magic }: FileFormatInput, path: string): void {
  for (let i = 0; i < 8; i += 1) if (bytes[i] !== magic.charCodeAt(i)) throw foreign(path, i);
}

export function checkVersion(version: number, format: FileFormatInput, path: string): void {
  if (version === format.version) return;
  throw new StorageError(
    'STORAGE_FORMAT',
    `${path} has version ${version} of the format; this code reads version ${format.version}`,
    { path, offset: 8 },
  );
}

function foreign(path: string, offset: number): StorageError {
  return new StorageError('STORAGE_FORMAT', `${path} is not a file of this store`, {
    path,
    offset,
  });
}

/**
 * The name of a file. Other programs are unlikely to use such names, and they have no ending such
 * as `.log` or `.tmp`, which tools for logs, backups or version control would skip.
 */
export function fileName({ name }: FileFormatInput, number: number): string {
  const digits = String(number).padStart(6, '0');
  return name === undefined ? `${digits}.log` : `${name}-${digits}`;
}

/** The number in a name of such a file, if it is one. */
export function numberIn(name: string, format: FileFormat): number | undefined {
  const start = `${format.name}-`;
  const digits = name.slice(start.length);
  if (!name.startsWith(start) || !/^\d{6,10}$/.test(digits)) return undefined;
  const number = Number(digits);
  return number < 2 ** 32 ? number : undefined;
}
