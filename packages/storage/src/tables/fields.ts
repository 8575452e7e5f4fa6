/** Takes the values of keys and indexes from records, and compares them in the order of the store. */
import { encodeOrderedKey, show } from '@ds/internal';
import { compareBytes } from '../bytes.ts';
import { StorageError } from '../errors.ts';
import type { KeyPart } from '../typed/keys.ts';
import type { Scalar } from './definition.ts';

export type Row = Readonly<Record<string, unknown>>;
export type Parts = readonly Scalar[];

/** A part of a key that follows every scalar. */
export const LAST: KeyPart = /* @__PURE__ */ new Uint8Array(0);

/** @throws {StorageError} `STORAGE_INVALID_VALUE` */
export function valuesOf(table: string, record: Row, fields: readonly string[]): Scalar[] {
  return fields.map((field) => {
    const value = record[field];
    if (typeof value === 'string' || typeof value === 'boolean') return value;
    if (typeof value === 'number' && !Number.isNaN(value)) return value;
    // A record without a field such as `constructor` inherits one.
    if (value === null || value === undefined || !Object.hasOwn(record, field)) return null;
    const message = `${table}.${field} is in a key or an index, so it must be a string, a number, a boolean or null, got ${show(value)}`;
    throw new StorageError('STORAGE_INVALID_VALUE', message);
  });
}

/** @throws {StorageError} `STORAGE_INVALID_KEY`, `STORAGE_INVALID_VALUE` */
export function keyOf(table: string, record: Row, fields: readonly string[]): Scalar[] {
  const key = valuesOf(table, record, fields);
  if (!key.includes(null)) return key;
  const message = `${table}.${fields[key.indexOf(null)]} is in the key, so it must not be missing or null`;
  throw new StorageError('STORAGE_INVALID_KEY', message);
}

/** `[...prefix, ...first, ...second]`, at a third of the cost. */
export function joined(prefix: Parts, first: Parts, second?: Parts): Scalar[] {
  const key = new Array<Scalar>(prefix.length + first.length + (second?.length ?? 0));
  let at = 0;
  for (const part of prefix) key[at++] = part;
  for (const part of first) key[at++] = part;
  if (second !== undefined) for (const part of second) key[at++] = part;
  return key;
}

export function compareKeys(one: readonly KeyPart[], other: readonly KeyPart[]): number {
  return compareBytes(encodeOrderedKey(one), encodeOrderedKey(other));
}
