/** The stored form of a value or index entry, and of a record in the change log. */

import { ByteReader } from '@ds/internal';
import type { Entry } from '@ds/kv';
import { type Decoder, type Encoder, encode, ON_HEAP_BYTES } from './codec.ts';
import type { Key } from './keys.ts';

export interface Item {
  /** The shard's sequence number at the commit that wrote it. */
  readonly version: number;
  /** 0 if it never expires. */
  readonly expiresAtMs: number;
  /**
   * Whether `value` is a *legacy intent*: the provisional write of a transaction that began before the
   * store's conversion. See legacy/client-view.ts.
   */
  readonly isLegacyIntent: boolean;
  /** For an index entry, the key of its record. */
  readonly value: Uint8Array;
}

export function encodeItem(item: Item): Uint8Array {
  return encode(writeItem, item);
}

export function writeItem(
  out: Encoder,
  { version, expiresAtMs, isLegacyIntent, value }: Item,
): void {
  out.integer(version);
  out.integer(expiresAtMs * 2 + Number(isLegacyIntent));
  out.bytes(value);
}

/** The value may be a view of `bytes`. */
export function decodeItem(bytes: Uint8Array): Item {
  const input = new ByteReader(bytes);
  const version = input.integer();
  const attributes = input.integer();
  const start = bytes.length - input.remaining;
  return {
    version,
    expiresAtMs: Math.floor(attributes / 2),
    isLegacyIntent: attributes % 2 === 1,
    value: bytes.length <= ON_HEAP_BYTES ? bytes.slice(start) : bytes.subarray(start),
  };
}

/** An item as users see it. */
export function entryOf(key: Uint8Array, { value, version, expiresAtMs }: Item): Entry {
  const entry = { key, value: new Uint8Array(value), version: String(version) };
  return expiresAtMs === 0 ? entry : { ...entry, expiresAtMs };
}

export function isOverdue({ expiresAtMs }: Item, nowMs: number): boolean {
  return expiresAtMs !== 0 && expiresAtMs <= nowMs;
}

/** A key with its encoded item, which is empty for an absent key. */
export interface StoredItem {
  readonly key: Key;
  readonly stored: Uint8Array;
}

export function writeStored(out: Encoder, { key, stored }: StoredItem): void {
  out.key(key);
  out.field(stored);
}

export function readStored(input: Decoder): StoredItem {
  return { key: input.key(), stored: input.field() };
}

/** A change of a key or, under the key of the configuration, the JSON text of a new layout. */
export interface LoggedChange extends StoredItem {
  /** By the clock of the leader that proposed it. */
  readonly timeMs: number;
}

export function writeChange(out: Encoder, change: LoggedChange): void {
  out.integer(change.timeMs);
  writeStored(out, change);
}

export function readChange(input: Decoder): LoggedChange {
  return { timeMs: input.integer(), key: input.key(), stored: input.field() };
}
