/**
 * Key layout. Every journal key starts with the bytes `00 6a`, which no text key does. All other
 * keys belong to the caller.
 *
 *     00 6a 00 <position>                   a batch of records from one commit
 *     00 6a 01                              the end of the journal, see JournalEnd
 *     00 6a 01 00                           the positions that restores have skipped
 *     00 6a 02 <stream name>                the stream's index list, see stream-index.ts
 *     00 6a 03 <category name>              the category's index list
 *     00 6a 04 <stream list> <version>      addresses of 16 records, from that version
 *     00 6a 05 <category list> <position>   addresses of up to 16 records, from that position
 *     00 6a 06 <stream list> <id>           position and version of the record with that id
 *     00 6a 07 <stream list>                a deleted stream whose records are being purged
 *     00 6a 08 <consumer name>              its checkpoint and category
 *     00 6a 09 <address>                    index entry of a tombstone
 *     00 6a 0a <person>                     an encryption key, see crypto-shredding/key-vault.ts
 *
 * Records sort first, so every new write sorts after all older records. An LSM tree then never
 * compacts those records again, which halves the bytes written.
 *
 * Numbers in keys are 7 bytes, big-endian, so that they sort numerically.
 */
import { compareBytes } from '@ds/storage/internal';

/** The half-open key range reserved for the journal. */
export const RESERVED_KEYS: { readonly first: Uint8Array; readonly behind: Uint8Array } = {
  first: Uint8Array.of(0x00, 0x6a),
  behind: Uint8Array.of(0x00, 0x6b),
};

export const SPACE = {
  records: 0,
  journal: 1,
  stream: 2,
  category: 3,
  streamBlock: 4,
  categoryBlock: 5,
  id: 6,
  deletion: 7,
  consumer: 8,
  tombstone: 9,
  person: 10,
} as const;

export type Space = (typeof SPACE)[keyof typeof SPACE];

/** The key length of a stream with the longest allowed name. */
export const MAX_KEY_BYTES: number = 3 + 256;

const HEAD_BYTES = 3;
const NUMBER_BYTES = 7;
const TWO_TO_32 = 0x1_0000_0000;
const encoder = new TextEncoder();

export const JOURNAL_KEY: Uint8Array = Uint8Array.of(0x00, 0x6a, SPACE.journal);
export const LOST_POSITIONS_KEY: Uint8Array = Uint8Array.of(0x00, 0x6a, SPACE.journal, 0);

/** Builds a key from one or two numbers. */
export function numberKey(space: Space, first: number, second?: number): Uint8Array {
  const key = new Uint8Array(HEAD_BYTES + NUMBER_BYTES * (second === undefined ? 1 : 2));
  begin(key, space);
  setNumber(key, HEAD_BYTES, first);
  if (second !== undefined) setNumber(key, HEAD_BYTES + NUMBER_BYTES, second);
  return key;
}

/** Copies ASCII in a loop, which is faster than `TextEncoder` for short names. */
export function nameKey(space: Space, name: string): Uint8Array {
  const key = new Uint8Array(HEAD_BYTES + name.length);
  begin(key, space);
  for (let at = 0; at < name.length; at += 1) {
    const letter = name.charCodeAt(at);
    if (letter > 0x7f) return wideNameKey(space, name);
    key[HEAD_BYTES + at] = letter;
  }
  return key;
}

function wideNameKey(space: Space, name: string): Uint8Array {
  const text = encoder.encode(name);
  const key = new Uint8Array(HEAD_BYTES + text.length);
  begin(key, space);
  key.set(text, HEAD_BYTES);
  return key;
}

export function idKey(list: number, id: string): Uint8Array {
  const text = encoder.encode(id);
  const key = new Uint8Array(HEAD_BYTES + NUMBER_BYTES + text.length);
  begin(key, SPACE.id);
  setNumber(key, HEAD_BYTES, list);
  key.set(text, HEAD_BYTES + NUMBER_BYTES);
  return key;
}

/** Decodes the number at the end of a key. */
export function lastNumber(key: Uint8Array): number {
  const at = key.length - NUMBER_BYTES;
  const high = (key[at]! << 16) | (key[at + 1]! << 8) | key[at + 2]!;
  const low =
    ((key[at + 3]! << 24) | (key[at + 4]! << 16) | (key[at + 5]! << 8) | key[at + 6]!) >>> 0;
  return high * TWO_TO_32 + low;
}

/** Whether a key is in the journal's reserved range. */
export function isReservedKey(key: Uint8Array): boolean {
  return compareBytes(key, RESERVED_KEYS.first) >= 0 && compareBytes(key, RESERVED_KEYS.behind) < 0;
}

function begin(key: Uint8Array, space: Space): void {
  key[0] = 0x00;
  key[1] = 0x6a;
  key[2] = space;
}

function setNumber(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / TWO_TO_32);
  bytes[at] = high >>> 16;
  bytes[at + 1] = high >>> 8;
  bytes[at + 2] = high;
  bytes[at + 3] = value >>> 24;
  bytes[at + 4] = value >>> 16;
  bytes[at + 5] = value >>> 8;
  bytes[at + 6] = value;
}
