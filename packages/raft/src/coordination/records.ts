/**
 * How a coordination machine spells what it keeps. Its keys begin with a byte that says what they
 * are; numbers in keys are u64, so that they sort, and in values LEB128 varints:
 *
 *     'k' <key>                     version | lease, or 0 | value
 *     'l' <lease>                   time in ms | when it ends
 *     'e' <when it ends> <lease>    nothing: leases in the order in which they go
 *     'a' <lease> <key>             nothing: the keys that hang on a lease
 *     't'                           now | number of leases | number of keys that hang on them
 *     00 ...                        what the machine's own `apply` keeps, if it has one
 */
import { ByteReader, varintBytes, writeVarint } from '@ds/internal';
import type { Bounds } from '@ds/storage';
import { readU64, writeU64 } from '../big-endian.ts';

export const SPACE = { key: 0x6b, lease: 0x6c, expiry: 0x65, attached: 0x61 } as const;
export const LEASE_TOTALS_KEY: Uint8Array = Uint8Array.of(0x74);

/** What stands before a key in the longest of our keys. */
export const KEY_OVERHEAD_BYTES = 9;
/** The longest of our keys that hold none: `'e' <when it ends> <lease>`. */
export const EXPIRY_KEY_BYTES = 17;

/** A key as it is. */
export interface CoordinationRecord {
  readonly value: Uint8Array;
  /** The log index of the entry that wrote it. */
  readonly version: number;
  /** The lease it goes with. */
  readonly lease: number | undefined;
}

export function encodeRecord({ value, version, lease = 0 }: CoordinationRecord): Uint8Array {
  const start = varintBytes(version) + varintBytes(lease);
  const bytes = new Uint8Array(start + value.length);
  writeVarint(bytes, writeVarint(bytes, 0, version), lease);
  bytes.set(value, start);
  return bytes;
}

/** The value is a view of `bytes`. */
export function decodeRecord(bytes: Uint8Array): CoordinationRecord {
  const reader = new ByteReader(bytes);
  const version = reader.integer();
  const lease = reader.integer();
  return { value: reader.bytes(reader.remaining), version, lease: lease === 0 ? undefined : lease };
}

export function encodeNumbers(...numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(numbers.reduce((sum, number) => sum + varintBytes(number), 0));
  let at = 0;
  for (const number of numbers) at = writeVarint(bytes, at, number);
  return bytes;
}

export function decodeNumbers(bytes: Uint8Array): number[] {
  const reader = new ByteReader(bytes);
  const numbers: number[] = [];
  while (reader.remaining > 0) numbers.push(reader.integer());
  return numbers;
}

export function recordKey(key: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + key.length);
  bytes[0] = SPACE.key;
  bytes.set(key, 1);
  return bytes;
}

export function numbered(space: number, ...numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(1 + 8 * numbers.length);
  bytes[0] = space;
  for (const [i, number] of numbers.entries()) writeU64(bytes, 1 + 8 * i, number);
  return bytes;
}

export function attachment(lease: number, key: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(KEY_OVERHEAD_BYTES + key.length);
  bytes[0] = SPACE.attached;
  writeU64(bytes, 1, lease);
  bytes.set(key, KEY_OVERHEAD_BYTES);
  return bytes;
}

/** The keys of a lease: what follows in each is the key itself. */
export function attachedTo(lease: number): Bounds {
  return { prefix: numbered(SPACE.attached, lease) };
}

/** The leases that have ended by `now`. */
export function dueAt(now: number): Bounds {
  return { gte: Uint8Array.of(SPACE.expiry), lt: numbered(SPACE.expiry, now + 1) };
}

/** The lease that a key of {@link dueAt} names. */
export function leaseIn(expiry: Uint8Array): number {
  return readU64(expiry, 9);
}
