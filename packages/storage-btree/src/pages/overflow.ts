/**
 * Overflow pages for values too large for a leaf. A value occupies contiguous pages without
 * headers, so one read call fills the result. The leaf cell holds a 14-byte reference: u32 first
 * page, u32 CRC-32 of the value seeded with that page id, u48 length in bytes.
 */

import { crc32, getU32, inPreallocatedSpace, setU32 } from '@ds/storage/internal';
import type { SpaceMap } from '../persistence/space-map.ts';
import { getU48, setU48 } from './numbers.ts';
import { OVERFLOW_BYTES } from './page.ts';
import type { PageWriter } from './page-writer.ts';
import type { Pager } from './pager.ts';

/** Writes `value` to overflow pages and returns the reference to store in its cell. */
export function writeOverflow(value: Uint8Array, writer: PageWriter): Uint8Array {
  const first = writer.writeOverflow(value);
  const cell = new Uint8Array(OVERFLOW_BYTES);
  setU32(cell, 0, first);
  setU32(cell, 4, crc32(value, 0, value.length, first));
  setU48(cell, 8, value.length);
  return cell;
}

/** Reads and verifies the value whose overflow reference is at `at`. */
export function readOverflow(bytes: Uint8Array, at: number, pager: Pager): Uint8Array {
  const first = getU32(bytes, at);
  const length = getU48(bytes, at + 8);
  const { file } = pager;
  // If the disk is full, the last page may still be in memory, beyond the end of the file.
  const last = first + Math.ceil(length / file.pageBytes) - 1;
  if (!file.isWaiting(last) && file.offsetOf(first) + length > file.size) {
    throw pager.corruption(first, 'the file ends within an overflow value');
  }
  const value = new Uint8Array(length);
  const read = file.read(first, value);
  const checksum = crc32(value, 0, length, first);
  if (read < length || getU32(bytes, at + 4) !== checksum) {
    throw pager.corruption(first, 'an overflow value does not match its checksum');
  }
  return value;
}

/** Zeroes the rest of the value's last page, in place: no checksum covers it, and nothing reads it. */
export function padOverflow(bytes: Uint8Array, at: number, { file }: Pager): void {
  const length = getU48(bytes, at + 8);
  const end = file.offsetOf(getU32(bytes, at)) + length;
  const rest = new Uint8Array(Math.ceil(length / file.pageBytes) * file.pageBytes - length);
  file.file.read(end, rest);
  if (rest.every((byte) => byte === 0)) return;
  inPreallocatedSpace(file.path, () => file.file.write(end, rest.fill(0)));
}

/** Returns the page range of the overflow reference at `at`. */
export function overflowPages(
  bytes: Uint8Array,
  at: number,
  pageBytes: number,
): { first: number; count: number } {
  const length = getU48(bytes, at + 8);
  return { first: getU32(bytes, at), count: Math.ceil(length / pageBytes) };
}

export function freeOverflow(
  bytes: Uint8Array,
  at: number,
  pageBytes: number,
  space: SpaceMap,
): void {
  const { first, count } = overflowPages(bytes, at, pageBytes);
  space.free(first, count);
}
