/**
 * Store layout of a coordination machine. The first byte of a key gives the record type. Numbers
 * are u64 in keys, so that they sort, and LEB128 varints in values:
 *
 *     'k' <key>                version | lease, or 0 | value
 *     'l' <lease>              TTL in ms | expiry time
 *     'e' <expiry> <lease>     empty: index of leases by expiry time
 *     'a' <lease> <key>        empty: index of attached keys by lease
 *     't'                      logical time | number of leases | number of attached keys
 *     00 ...                   keys of the user's `apply` function, if any
 */
import { ByteReader, pooledBytes, prefixedKey, varintBytes, writeVarint } from '@ds/internal';
import type { Bounds } from '@ds/storage';
import { readU64, writeU64 } from '../big-endian.ts';

export const SPACE = { key: 0x6b, lease: 0x6c, expiry: 0x65, attached: 0x61 } as const;
export const LEASE_TOTALS_KEY: Uint8Array = Uint8Array.of(0x74);

/** Longest prefix added to a user key: `'a' <lease>`. */
export const KEY_OVERHEAD_BYTES = 9;
/** Length of the longest key without a user key: `'e' <expiry> <lease>`. */
export const EXPIRY_KEY_BYTES = 17;

/** The current value and metadata of a key. */
export interface CoordinationRecord {
  /** The stored bytes. */
  readonly value: Uint8Array;
  /** The log index of the entry that wrote it. */
  readonly version: number;
  /** The lease that the key is attached to. */
  readonly lease: number | undefined;
}

export function encodeRecord({ value, version, lease = 0 }: CoordinationRecord): Uint8Array {
  const start = varintBytes(version) + varintBytes(lease);
  const bytes = pooledBytes(start + value.length);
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
  return prefixedKey(SPACE.key, key);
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

/** Range of the keys attached to `lease`. Each index key ends with the user key. */
export function attachedTo(lease: number): Bounds {
  return { prefix: numbered(SPACE.attached, lease) };
}

/** Range of the leases that have expired by `now`. */
export function dueAt(now: number): Bounds {
  return { gte: Uint8Array.of(SPACE.expiry), lt: numbered(SPACE.expiry, now + 1) };
}

/** Extracts the lease id from a key in the {@link dueAt} range. */
export function leaseIn(expiry: Uint8Array): number {
  return readU64(expiry, 9);
}
