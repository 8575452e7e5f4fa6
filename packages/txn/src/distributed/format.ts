/** The reserved keys and the ids of distributed transactions. See docs/format.md. */

import { KvError } from '@ds/kv';
import {
  decodeStored,
  type Intent,
  isReservedKey,
  isTransactionId,
  RESERVED_PREFIX,
  type Stored,
} from '@ds/kv/internal';
import type { TxnError } from '../errors.ts';
import { bytesOfKey, type Key, keyError, keyOfBytes } from '../keys.ts';

/** An upper bound on the bytes that an intent of format 1 adds to its two values. */
export const INTENT_OVERHEAD_BYTES = 64;

export const DELETIONS: Key = '\0txn/deletions';
export const QUEUE: Key = '\0txn/queue';

export const isReserved = (key: Key): boolean =>
  key.includes(RESERVED_PREFIX) && isReservedKey(bytesOfKey(key));

/**
 * Where the outcome of a transaction is recorded. `home` begins the record's key: the reserved
 * prefix, a prefix that is pinned to a shard, or an anchor key followed by the reserved prefix.
 */
export interface RecordName {
  readonly id: string;
  readonly home: Key;
}

export const DEFAULT_HOME: Key = '\0txn/';
export const keyOfRecord = ({ id, home }: RecordName): Uint8Array => bytesOfKey(`${home}r/${id}`);

export function recordOf({ id, anchor }: Intent): RecordName {
  return { id, home: anchor ? keyOfBytes(anchor) + DEFAULT_HOME : DEFAULT_HOME };
}

/** The `id` of a `TXN_UNCERTAIN` error. It names the record's home, unless that is the default. */
export function publicId({ id, home }: RecordName): string {
  if (home === DEFAULT_HOME) return id;
  return `${id}-${bytesOfKey(home).toHex()}`;
}

export function parsePublicId(text: unknown): RecordName | undefined {
  if (isTransactionId(text)) return { id: text, home: DEFAULT_HOME };
  const [, id, digits] = (typeof text === 'string' && /^(.{37})-([0-9a-f]+)$/.exec(text)) || [];
  if (!isTransactionId(id) || digits!.length % 2 !== 0) return undefined;
  const home = digits!.replace(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16)));
  return isReserved(`${home}r/${id}`) ? { id, home } : undefined;
}

const hex = (value: number): string => Math.floor(value).toString(16).padStart(12, '0');
export const timeOfId = (id: string): number => Number.parseInt(id.slice(0, 12), 16);

/** `serial` keeps the ids of one process distinct even if `random` repeats. */
export function newId(nowMs: number, random: () => number, serial: number): string {
  const time = hex(Math.min(Math.max(nowMs, 0), 2 ** 48 - 1));
  return `${time}-${hex(random() * 2 ** 48)}${hex((random() * 2 ** 48 + serial) % 2 ** 48)}`;
}

export function corrupt(key: Uint8Array, problem: string): TxnError {
  const remedy = 'upgrade the package or restore a backup, and write only through transactions';
  return keyError('TXN_CORRUPT', `invalid stored value (${problem})`, [keyOfBytes(key)], remedy);
}

/** @throws {TxnError} `TXN_CORRUPT` */
export function decode(key: Uint8Array, bytes: Uint8Array): Stored {
  if (!(bytes instanceof Uint8Array)) {
    throw new TypeError(`kv must return bytes, got ${typeof bytes}; pass the Kv, not a view of it`);
  }
  try {
    return decodeStored(key, bytes);
  } catch (cause) {
    if (!(cause instanceof KvError)) throw cause;
    throw Object.assign(corrupt(key, 'the envelope is damaged or of a newer format'), { cause });
  }
}
