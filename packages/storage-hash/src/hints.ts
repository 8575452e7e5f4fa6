/**
 * Hints: the operations of one data file in order, with the location of each value in place of the
 * value. Opening reads them instead of the data file, and a merge finds the live values with them.
 *
 * A hint file is only a cache. It is written after its data file is durable and sealed, and is
 * never synced. If it is missing, torn or corrupt, the hints are rebuilt from the data file.
 *
 * ```
 * file header · u32 size of the data file · u64 next sequence · hints · u32 CRC-32 after the header
 * hint: u8 kind (0 put, 1 delete, 2 delete a range) · varint length, key
 *       · put only: varint offset · varint length · u32 CRC-32 of the value
 *       · range only: varint length, end key
 * ```
 */
import { varintBytes } from '@ds/internal';
import { type File, StorageError } from '@ds/storage';
import {
  type BoundedBatch,
  ByteReader,
  ByteWriter,
  crc32,
  decodeFileHeader,
  encodeFileHeader,
  FILE_HEADER_BYTES,
  getU32,
  ignoreResourceExhaustion,
  readWholeFile,
} from '@ds/storage/internal';
import { HINT_FORMAT, hintPath } from './file-names.ts';
import type { Location } from './key-table.ts';
import type { ResolvedOptions } from './options.ts';

const PUT = 0;
const DELETE = 1;
const DELETE_RANGE = 2;

/** Receives operations. The keys are views. */
export interface HintVisitor {
  put(key: Uint8Array, location: Location): void;
  delete(key: Uint8Array): void;
  deleteRange(gte: Uint8Array, lt: Uint8Array): void;
}

/** A data file, as far as it holds valid records. */
export interface DataFile {
  readonly number: number;
  readonly firstSequence: number;
  readonly nextSequence: number;
  readonly bytes: number;
}

export interface HintedFile {
  readonly file: DataFile;
  readonly hints: Uint8Array;
}

/** Encodes the operations that it visits. */
export class HintWriter extends ByteWriter implements HintVisitor {
  put(key: Uint8Array, { offset, length, checksum }: Location): void {
    this.u8(PUT);
    this.prefixed(key);
    this.varint(offset);
    this.varint(length);
    this.u32(checksum);
  }

  delete(key: Uint8Array): void {
    this.u8(DELETE);
    this.prefixed(key);
  }

  deleteRange(gte: Uint8Array, lt: Uint8Array): void {
    this.u8(DELETE_RANGE);
    this.prefixed(gte);
    this.prefixed(lt);
  }
}

/** Decodes the next hint of data file `file`. @throws {StorageError} `STORAGE_CORRUPT` */
export function visitHint(reader: ByteReader, file: number, visitor: HintVisitor): void {
  const kind = reader.u8();
  const key = reader.prefixed();
  if (kind === PUT) {
    const offset = reader.varint();
    visitor.put(key, { file, offset, length: reader.varint(), checksum: reader.u32() });
  } else if (kind === DELETE) visitor.delete(key);
  else if (kind === DELETE_RANGE) visitor.deleteRange(key, reader.prefixed());
  else throw reader.corrupt(`unknown hint kind ${kind}`);
}

/** Visits a batch that `encodeBatch` has encoded at `payloadStart` of data file `file`. */
export function visitBatch(
  batch: BoundedBatch,
  file: number,
  payloadStart: number,
  visitors: readonly HintVisitor[],
): void {
  let end = payloadStart + varintBytes(batch.length);
  for (const operation of batch) {
    if (operation.type === 'put') {
      const { key, value } = operation;
      const { length } = value;
      end += 1 + prefixedBytes(key) + prefixedBytes(value);
      const location = { file, offset: end - length, length, checksum: crc32(value) };
      for (const visitor of visitors) visitor.put(key, location);
    } else if (operation.type === 'delete') {
      end += 1 + prefixedBytes(operation.key);
      for (const visitor of visitors) visitor.delete(operation.key);
    } else {
      end += 1 + prefixedBytes(operation.gte) + prefixedBytes(operation.lt);
      for (const visitor of visitors) visitor.deleteRange(operation.gte, operation.lt);
    }
  }
}

function prefixedBytes({ length }: Uint8Array): number {
  return varintBytes(length) + length;
}

/** Writes the hint file of a durable, sealed data file, unless the disk has no room for it. */
export function writeHintFile({ file, hints }: HintedFile, options: ResolvedOptions): void {
  const { fileSystem, directory, storeId } = options;
  const { number, firstSequence } = file;
  const out = new ByteWriter(FILE_HEADER_BYTES + 16 + hints.length);
  out.append(encodeFileHeader({ format: HINT_FORMAT, number, firstSequence, storeId }));
  out.u32(file.bytes);
  out.u64(file.nextSequence);
  out.append(hints);
  out.u32(crc32(out.bytes, FILE_HEADER_BYTES, out.length, number));
  let hintFile: File | undefined;
  try {
    hintFile = fileSystem.open(hintPath(directory, number), { mode: 'write' });
    hintFile.write(0, out.view());
    hintFile.truncate(out.length);
  } catch (error) {
    ignoreResourceExhaustion(error);
  } finally {
    hintFile?.close();
  }
}

/** Returns `undefined` unless the hint file exists and is intact. */
export function readHintFile(number: number, options: ResolvedOptions): HintedFile | undefined {
  const { fileSystem, directory, storeId } = options;
  const path = hintPath(directory, number);
  try {
    const bytes = readWholeFile(fileSystem, path);
    const expected = { format: HINT_FORMAT, number, path, storeId };
    const { firstSequence } = decodeFileHeader(bytes, expected);
    const end = bytes.length - 4;
    const reader = new ByteReader(bytes, path, 0, FILE_HEADER_BYTES, end);
    const file = { number, firstSequence, bytes: reader.u32(), nextSequence: reader.u64() };
    const checksum = crc32(bytes, FILE_HEADER_BYTES, end, number);
    if (getU32(bytes, end) !== checksum) return undefined;
    return { file, hints: bytes.subarray(reader.at, end) };
  } catch (error) {
    const codes = ['STORAGE_NOT_FOUND', 'STORAGE_CORRUPT', 'STORAGE_FORMAT'];
    if (error instanceof StorageError && codes.includes(error.code)) return undefined;
    throw error;
  }
}
