/**
 * The file format of objects, chunks and directory markers: data in checksummed blocks, then a JSON
 * footer. docs/format.md draws the bytes.
 *
 * Invariant: no byte is returned before its block has matched its checksum. A block's checksum is
 * seeded with its index, and the footer fixes the length, so moved or missing blocks are detected.
 *
 * Cost: 4 bytes per 64 KiB. A ranged read touches only its own blocks and the footer.
 */
import { isPlainObject } from '@ds/internal';
import type { File } from '@ds/storage';
import { crc32, getU32, setU32 } from '@ds/storage/internal';
import { ObjectsError } from '../errors.ts';

export const BLOCK_BYTES: number = 64 * 1024;
const CRC_BYTES = 4;
const FRAME_BYTES = BLOCK_BYTES + CRC_BYTES;
const MAGIC = /* @__PURE__ */ new TextEncoder().encode('DSOBJECT');
const VERSION = 1;
const HEADER_BYTES = 16;
const TRAILER_BYTES = 8;
const MAX_FOOTER_BYTES = 32 * 1024;
/**
 * A file up to this size is read whole with one call. That is cheaper than separate system calls
 * for its header, its footer and its data.
 */
const MAX_COPIED_BYTES = 16 * 1024;

/** A file, or a copy of it in memory. */
export type Source = Pick<File, 'path' | 'size' | 'read'>;

/** `size` is the length of the data. The other fields depend on the kind of file. */
export type Footer = { readonly size: number } & Readonly<Record<string, unknown>>;

/** Reads and writes are synchronous, so all files can share one buffer for their frames. */
let scratch: Uint8Array = new Uint8Array(0);

function borrow(length: number): Uint8Array {
  if (scratch.length < length) scratch = new Uint8Array(length);
  return scratch.subarray(0, length);
}

/** The position in the file after `size` bytes of data. */
function framedEnd(size: number): number {
  return HEADER_BYTES + size + CRC_BYTES * Math.ceil(size / BLOCK_BYTES);
}

/**
 * Writes `data` at `offset`, a multiple of the block size. With `footer`, it is the end of the data.
 * A small object thus takes one system call.
 */
export function writeBlocks(file: File, offset: number, data: Uint8Array, footer?: Footer): void {
  const json = Buffer.from(footer ? JSON.stringify(footer) : '');
  const position = offset === 0 ? 0 : framedEnd(offset);
  const tailBytes = footer ? json.length + TRAILER_BYTES : 0;
  const bytes = borrow(framedEnd(offset + data.length) - position + tailBytes);
  let at = 0;
  if (offset === 0) {
    bytes.set(MAGIC);
    setU32(bytes, 8, VERSION);
    setU32(bytes, 12, crc32(bytes, 0, 12));
    at = HEADER_BYTES;
  }
  for (let from = 0; from < data.length; from += BLOCK_BYTES) {
    const block = data.subarray(from, from + BLOCK_BYTES);
    bytes.set(block, at);
    at += block.length;
    setU32(bytes, at, crc32(block, 0, block.length, (offset + from) / BLOCK_BYTES));
    at += CRC_BYTES;
  }
  if (footer) {
    bytes.set(json, at);
    setU32(bytes, at + json.length, json.length);
    setU32(bytes, at + json.length + 4, crc32(bytes, at, at + json.length + 4));
  }
  file.write(position, bytes);
}

/**
 * If a file is short, reads it into memory with one call and returns that copy, so that the file
 * may be closed. Otherwise returns the file itself.
 */
export function copyIfShort(file: File): Source {
  const length = file.size();
  if (length > MAX_COPIED_BYTES) return file;
  const bytes = Buffer.allocUnsafe(length);
  if (file.read(0, bytes) < length) throw corrupt(file, 'it is truncated');
  return {
    path: file.path,
    size: () => length,
    read: (position, target) => bytes.copy(target, 0, Math.min(position, length)),
  };
}

/** @throws {ObjectsError} `OBJECTS_CORRUPT`, or `OBJECTS_FOREIGN` for a later format version */
export function readFooter(file: Source): Footer {
  const length = file.size();
  if (length < HEADER_BYTES + TRAILER_BYTES) throw corrupt(file, 'it is truncated');
  const header = readExactly(file, 0, HEADER_BYTES);
  const hasMagic = MAGIC.every((byte, at) => header[at] === byte);
  if (!hasMagic || getU32(header, 12) !== crc32(header, 0, 12)) {
    throw corrupt(file, 'its header is invalid');
  }
  const version = getU32(header, 8);
  if (version !== VERSION) {
    const message = `${file.path} has format version ${version}; this release reads ${VERSION}`;
    throw new ObjectsError('OBJECTS_FOREIGN', message);
  }
  const jsonBytes = getU32(readExactly(file, length - TRAILER_BYTES, 4), 0);
  const start = length - TRAILER_BYTES - jsonBytes;
  if (jsonBytes > MAX_FOOTER_BYTES || start < HEADER_BYTES) {
    throw corrupt(file, 'its footer is missing');
  }
  const tail = readExactly(file, start, jsonBytes + TRAILER_BYTES);
  if (getU32(tail, jsonBytes + 4) !== crc32(tail, 0, jsonBytes + 4)) {
    throw corrupt(file, 'its footer does not match its checksum');
  }
  const footer = parseRecord(tail.subarray(0, jsonBytes));
  if (!Number.isSafeInteger(footer?.size) || framedEnd(footer!.size as number) !== start) {
    throw corrupt(file, 'its footer does not match its length');
  }
  return footer as Footer;
}

/** Returns a copy of the bytes `[start, end)` of a file with `size` bytes of data. */
export function readBlocks(file: Source, size: number, start: number, end: number): Uint8Array {
  const first = Math.floor(start / BLOCK_BYTES);
  const position = framedEnd(first * BLOCK_BYTES);
  const alignedEnd = Math.min(size, Math.ceil(end / BLOCK_BYTES) * BLOCK_BYTES);
  const frames = readExactly(file, position, framedEnd(alignedEnd) - position);
  // Not from Node's pool, because callers may keep the result or transfer its buffer.
  const data = Buffer.allocUnsafeSlow(end - start);
  for (let at = 0, index = first; at < frames.length; at += FRAME_BYTES, index += 1) {
    const blockEnd = Math.min(at + BLOCK_BYTES, frames.length - CRC_BYTES);
    if (getU32(frames, blockEnd) !== crc32(frames, at, blockEnd, index)) {
      throw corrupt(file, `block ${index} does not match its checksum`);
    }
    const offset = index * BLOCK_BYTES;
    const wanted = frames.subarray(
      at + Math.max(0, start - offset),
      Math.min(blockEnd, at + end - offset),
    );
    data.set(wanted, Math.max(0, offset - start));
  }
  return data;
}

/** Parses a JSON object; returns `undefined` for anything else. */
export function parseRecord(bytes: Uint8Array): Record<string, unknown> | undefined {
  try {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
    const value: unknown = JSON.parse(text);
    return isPlainObject(value) ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}

function readExactly(file: Source, position: number, length: number): Uint8Array {
  const bytes = borrow(length);
  if (file.read(position, bytes) < length) throw corrupt(file, 'it is truncated');
  return bytes;
}

export function corrupt(file: Pick<File, 'path'>, fault: string): ObjectsError {
  const message = `${file.path} is corrupt: ${fault}; restore the file from a backup, or remove it`;
  return new ObjectsError('OBJECTS_CORRUPT', message);
}
