/** Pages of records, as they are stored in a backup and sent between members (docs/format.md). */
import { ByteReader, ByteWriter } from '@ds/internal';
import type { Entry } from '@ds/kv';
import { compareBytes } from '@ds/storage/internal';

/** A key and its concurrent values, of which the first is the one that `get` returns. */
export interface StoreRecord {
  readonly key: Uint8Array;
  readonly values: readonly Uint8Array[];
  /** In ms since the Unix epoch. */
  readonly expiresAtMs?: number | undefined;
}

/** In place of the number of values, which version 1 requires to be positive. */
const EXPIRES = 0;

export function recordOfEntry({ key, value, siblings, expiresAtMs }: Entry): StoreRecord {
  if (expiresAtMs !== undefined) return { key, values: [value], expiresAtMs };
  if (siblings === undefined) return { key, values: [value] };
  const at = siblings.findIndex((sibling) => compareBytes(sibling, value) === 0);
  return { key, values: [value, ...siblings.filter((_, index) => index !== at)] };
}

/** Versions belong to one store, so a record has none. */
export function entryOfRecord({ key, values, expiresAtMs }: StoreRecord): Entry {
  if (expiresAtMs !== undefined) return { key, value: values[0]!, version: '', expiresAtMs };
  return { key, value: values[0]!, version: '', ...(values.length > 1 && { siblings: values }) };
}

export function bytesOfRecord({ key, values }: StoreRecord): number {
  return values.reduce((sum, value) => sum + value.length, key.length);
}

export function encodeRecords(records: readonly StoreRecord[]): Uint8Array {
  const writer = new ByteWriter(records.reduce((sum, each) => sum + bytesOfRecord(each) + 16, 0));
  const field = (bytes: Uint8Array): void => {
    writer.integer(bytes.length);
    writer.bytes(bytes);
  };
  for (const { key, values, expiresAtMs } of records) {
    field(key);
    if (expiresAtMs !== undefined) {
      writer.integer(EXPIRES);
      writer.integer(expiresAtMs);
    }
    writer.integer(values.length);
    for (const value of values) field(value);
  }
  return writer.view();
}

/**
 * Returns views of `bytes`.
 * @throws {RangeError} if the page is malformed
 */
export function decodeRecords(bytes: Uint8Array): StoreRecord[] {
  // A plain array, because `slice` of a Buffer would not copy.
  const reader = new ByteReader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
  const field = (): Uint8Array => reader.bytes(reader.integer());
  const records: StoreRecord[] = [];
  while (reader.remaining > 0) {
    const key = field();
    const values: Uint8Array[] = [];
    const first = reader.integer();
    const expiresAtMs = first === EXPIRES ? reader.integer() : undefined;
    const count = first === EXPIRES ? reader.integer() : first;
    for (let left = count; left > 0; left -= 1) values.push(field());
    if (key.length === 0 || values.length === 0) throw new RangeError('a record is empty');
    records.push(expiresAtMs === undefined ? { key, values } : { key, values, expiresAtMs });
  }
  return records;
}
