/**
 * Reads a B+tree of format 1: the tree of the last checkpoint, with the write-ahead log on top.
 *
 * ```
 * tree.data: two meta slots of 4 KiB · pages, numbered from 1
 * meta:  0 magic · 8 u32 format · 12 u32 page size · 16 u48 checkpoint · 32 u32 root page
 *        · 36 u32 root CRC · 52 u32 log number · 56 u64 applied · 64 u64 synced · 4092 u32 CRC
 * page:  0 u32 CRC, seeded with the page number · 9 u8 level · 10 u16 cells · 12 u16 prefix length
 *        · 14 u16 end of cells · 24 key prefix, cells · backwards from the end: u16 cell offsets
 * cell:  value length (1 or 2 bytes) · key suffix · value
 * ```
 * A branch's value starts with the child's page number and CRC. A large value is replaced by its
 * first overflow page, CRC and u48 length. Memory: the log, and one page per level.
 */

import type { Entry, File, FileSystem } from '@ds/storage';
import { crc32, getU32, getU64, readFirstBytes } from '@ds/storage/internal';
import { corrupt } from '../errors.ts';
import { isVersionOne } from './file-header.ts';
import { liveEntries, type Version } from './merge.ts';
import { type LogPosition, replayLog } from './write-ahead-log.ts';

export const BTREE_FILE = 'tree.data';
const SLOT_BYTES = 4096;
const PAGE_HEADER_BYTES = 24;
const OVERFLOW_TAG = 16_383;
const OVERFLOW_REFERENCE_BYTES = 14;

interface Meta extends LogPosition {
  readonly pageBytes: number;
  /** The root's page number (0 for an empty tree) and CRC. */
  readonly root: Uint8Array;
}

/** Whether the data file at `path` has format 1, judged by its valid meta slots if it has any. */
export function isBtreeOne(fileSystem: FileSystem, path: string): boolean {
  const slots = readSlots(fileSystem, path);
  const valid = slots.filter(isValidSlot);
  return (valid.length > 0 ? valid : slots).some((slot) => isVersionOne(slot, 'DSBTREE1'));
}

/** Reads the newer of the valid meta slots. */
export function readMeta(fileSystem: FileSystem, directory: string): Meta {
  const path = `${directory}/${BTREE_FILE}`;
  const [slot] = readSlots(fileSystem, path)
    .filter(isValidSlot)
    .sort((a, b) => getU48(b, 16) - getU48(a, 16));
  if (slot === undefined) throw corrupt(path, 'checksum mismatch in both meta pages');
  return {
    pageBytes: getU32(slot, 12),
    root: slot.subarray(32, 40),
    logNumber: getU32(slot, 52),
    flushedSequence: getU64(slot, 56),
    syncedSequence: getU64(slot, 64),
  };
}

/** The live entries of the store in `directory`, in key order. */
export function* btreeEntries(fileSystem: FileSystem, directory: string): Generator<Entry> {
  const meta = readMeta(fileSystem, directory);
  const log = replayLog(fileSystem, directory, 'DSBTRLOG', meta);
  const file = fileSystem.open(`${directory}/${BTREE_FILE}`, { mode: 'read' });
  try {
    const tree = getU32(meta.root, 0) === 0 ? [] : subtree(file, meta.pageBytes, meta.root);
    yield* liveEntries([log.versions, tree], log.tombstones);
  } finally {
    file.close();
  }
}

/** Entries in pages get sequence number 0: every logged write supersedes them. */
function* subtree(file: File, pageBytes: number, reference: Uint8Array): Generator<Version> {
  const page = readPages(file, pageBytes, reference, pageBytes, 4);
  const count = getU16(page, 10);
  const prefix = page.subarray(PAGE_HEADER_BYTES, PAGE_HEADER_BYTES + getU16(page, 12));
  const cellStart = (index: number): number =>
    getU16(page, index === count ? 14 : pageBytes - 2 * (index + 1));
  for (let index = 0; index < count; index += 1) {
    const cell = page.subarray(cellStart(index), cellStart(index + 1));
    const tagBytes = cell[0]! < 0x80 ? 1 : 2;
    const tag = tagBytes === 1 ? cell[0]! : (cell[0]! & 0x7f) | (cell[1]! << 7);
    const valueStart = cell.length - (tag === OVERFLOW_TAG ? OVERFLOW_REFERENCE_BYTES : tag);
    const stored = cell.subarray(valueStart);
    if (page[9] !== 0) {
      yield* subtree(file, pageBytes, stored);
      continue;
    }
    const key = new Uint8Array(prefix.length + valueStart - tagBytes);
    key.set(prefix);
    key.set(cell.subarray(tagBytes, valueStart), prefix.length);
    const value =
      tag === OVERFLOW_TAG ? readPages(file, pageBytes, stored, getU48(stored, 8), 0) : stored;
    yield { key, sequence: 0, value };
  }
}

/** Reads `length` bytes at the page that `reference` names, and checks them against its CRC. */
function readPages(
  file: File,
  pageBytes: number,
  reference: Uint8Array,
  length: number,
  checksumStart: number,
): Uint8Array {
  const number = getU32(reference, 0);
  const bytes = new Uint8Array(length);
  if (file.read(2 * SLOT_BYTES + (number - 1) * pageBytes, bytes) < length) {
    throw corrupt(file.path, `the file is truncated at page ${number}`);
  }
  if (crc32(bytes, checksumStart, length, number) !== getU32(reference, 4)) {
    throw corrupt(file.path, `checksum mismatch in page ${number}`);
  }
  return bytes;
}

function readSlots(fileSystem: FileSystem, path: string): Uint8Array[] {
  const bytes = readFirstBytes(fileSystem, path, 2 * SLOT_BYTES);
  return [bytes.subarray(0, SLOT_BYTES), bytes.subarray(SLOT_BYTES)];
}

function isValidSlot(slot: Uint8Array): boolean {
  const end = SLOT_BYTES - 4;
  return slot.length === SLOT_BYTES && getU32(slot, end) === crc32(slot, 0, end);
}

function getU16(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8);
}

function getU48(bytes: Uint8Array, at: number): number {
  return getU32(bytes, at) + getU16(bytes, at + 4) * 2 ** 32;
}
