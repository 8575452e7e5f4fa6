/**
 * Reads a sorted table of LSM format 1 sequentially, one block at a time.
 *
 * ```
 * table:   header · data blocks · filter · index · range tombstones · properties · footer
 * trailer: u8 codec · u32 XXH32 of the block and codec, seeded with the offset (after each block)
 * footer:  u64 offsets of filter, index, properties · u32 their lengths · u32 CRC-32 · magic
 * index:   per data block: separator key · varint block length
 * entry:   varints shared and unshared key bytes, sequence, 4 * value length + kind · key · value
 * ```
 */
import { xxh32 } from '@ds/internal';
import type { File, FileSystem } from '@ds/storage';
import { ByteReader, crc32, getU32, getU64 } from '@ds/storage/internal';
import type { BlockCodec } from '@ds/storage-lsm';
import { corrupt, MigrateError } from '../errors.ts';
import { HEADER_BYTES, readHeader } from './file-header.ts';
import type { RangeTombstone, Version } from './merge.ts';

const TRAILER_BYTES = 5;
const FOOTER_BYTES = 48;
const UNCOMPRESSED = 0;
const PROPERTY_TOMBSTONES_OFFSET = 5;
const PROPERTY_TOMBSTONES_LENGTH = 6;

/** A table as the manifest describes it. */
export interface TableFile {
  readonly path: string;
  readonly number: number;
  readonly bytes: number;
}

/** Returns the codec with this id, if it is known. */
export type CodecLookup = (id: number) => BlockCodec | undefined;

/** The table's versions in order. */
export function* tableVersions(
  fileSystem: FileSystem,
  table: TableFile,
  codecOf: CodecLookup,
): Generator<Version> {
  const file = fileSystem.open(table.path, { mode: 'read' });
  try {
    const footer = readFooter(file, table);
    const index = new ByteReader(readBlock(file, getU64(footer, 8), getU32(footer, 28)), file.path);
    let offset = HEADER_BYTES;
    while (!index.done) {
      index.prefixed();
      const length = index.varint();
      yield* blockVersions(readBlock(file, offset, length, codecOf), file.path);
      offset += length + TRAILER_BYTES;
    }
    if (offset !== getU64(footer, 0)) throw corrupt(file.path, 'the index omits data blocks');
  } finally {
    file.close();
  }
}

/** The table's range tombstones. */
export function tableTombstones(fileSystem: FileSystem, table: TableFile): RangeTombstone[] {
  const file = fileSystem.open(table.path, { mode: 'read' });
  try {
    const footer = readFooter(file, table);
    const fields = new ByteReader(
      readBlock(file, getU64(footer, 16), getU32(footer, 32)),
      file.path,
    );
    const properties = new Map<number, number>();
    while (!fields.done) properties.set(fields.varint(), fields.varint());
    const offset = properties.get(PROPERTY_TOMBSTONES_OFFSET);
    const length = properties.get(PROPERTY_TOMBSTONES_LENGTH);
    if (offset === undefined || length === undefined) return [];
    const reader = new ByteReader(readBlock(file, offset, length), file.path, offset);
    return Array.from({ length: reader.varint() }, () => {
      const [start, end, count] = [reader.prefixed(), reader.prefixed(), reader.varint()];
      const sequence = reader.varint();
      // The older sequence numbers served snapshots, which did not outlive their process.
      for (let older = 1; older < count; older += 1) reader.varint();
      return { start, end, sequence };
    });
  } finally {
    file.close();
  }
}

function readFooter(file: File, { number, bytes }: TableFile): Uint8Array {
  const size = file.size();
  if (size !== bytes) throw corrupt(file.path, `it has ${size} bytes instead of ${bytes}`);
  if (readHeader(readAt(file, 0, HEADER_BYTES), 'DSLSMTAB', number) === undefined) {
    throw corrupt(file.path, 'the header is invalid');
  }
  const offset = size - FOOTER_BYTES;
  const footer = readAt(file, offset, FOOTER_BYTES);
  if (getU32(footer, 36) !== crc32(footer, 0, 36, offset >>> 0)) {
    throw corrupt(file.path, 'checksum mismatch in the footer');
  }
  return footer;
}

function readBlock(file: File, offset: number, length: number, codecOf?: CodecLookup): Uint8Array {
  const { path } = file;
  const bytes = readAt(file, offset, length + TRAILER_BYTES);
  if (getU32(bytes, length + 1) !== xxh32(bytes, 0, length + 1, offset | 0)) {
    throw corrupt(path, `checksum mismatch in the block at byte ${offset}`);
  }
  const id = bytes[length]!;
  if (id === UNCOMPRESSED) return bytes.subarray(0, length);
  const codec = codecOf?.(id);
  if (codec === undefined) {
    const message = `${path} is compressed with the custom codec ${id}. Call migrate() of @ds/migrate with that codec in the option "codecs"`;
    throw new MigrateError('MIGRATE_UNSUPPORTED', message, { path });
  }
  const reader = new ByteReader(bytes, path, offset);
  const blockLength = reader.varint();
  const block = codec.decompress(bytes.subarray(reader.at, length), blockLength);
  if (block.length !== blockLength) throw corrupt(path, `wrong block length at byte ${offset}`);
  // A custom codec may reuse its output buffer.
  return new Uint8Array(block);
}

function* blockVersions(block: Uint8Array, path: string): Generator<Version> {
  const reader = new ByteReader(block, path, 0, 0, getU32(block, block.length - 8));
  let previous = new Uint8Array(0);
  while (!reader.done) {
    const shared = reader.varint();
    const unshared = reader.varint();
    const sequence = reader.varint();
    const lengthAndKind = reader.varint();
    const key = new Uint8Array(shared + unshared);
    key.set(previous.subarray(0, shared));
    key.set(reader.take(unshared), shared);
    const value = reader.take(Math.floor(lengthAndKind / 4));
    yield { key, sequence, value: lengthAndKind % 4 === 0 ? value : undefined };
    previous = key;
  }
}

function readAt(file: File, offset: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  if (file.read(offset, bytes) < length) throw corrupt(file.path, 'the file is truncated');
  return bytes;
}
