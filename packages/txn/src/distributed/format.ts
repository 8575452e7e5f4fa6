/** The keys and values that distributed transactions store. See docs/format.md. */
import { ByteReader, ByteWriter, crc32 } from '@ds/internal';
import type { Value } from '../attempt.ts';
import type { TxnError } from '../errors.ts';
import { bytesOfKey, type Key, keyError, keyOfBytes, type Span } from '../keys.ts';

/** Replaces a key's value while the transaction `id` commits. A lock has `after` equal to `before`. */
export interface Intent {
  readonly type: 'intent';
  readonly id: string;
  readonly before: Value;
  readonly after: Value;
}

export type Stored =
  | { readonly type: 'value'; readonly value: Uint8Array }
  | Intent
  /** The lower `rank` wins a conflict between transactions that lock. */
  | { readonly type: 'pending'; readonly rank: string }
  | { readonly type: 'committed' }
  /** Commit records with ids from before `beforeMs` may have been deleted. */
  | { readonly type: 'horizon'; readonly beforeMs: number; readonly count: number };

/** 0xf5 never occurs in UTF-8, so text and JSON are always stored plain. */
const MAGIC = [0xf5, 0x74, 0x78, 0x6e];
const VERSION = 1;
const TYPES = ['value', 'intent', 'pending', 'committed', 'horizon'] as const;
/** An upper bound on the bytes that an intent adds to its two values. */
export const INTENT_OVERHEAD_BYTES = 64;

const startsWith = (bytes: Uint8Array, prefix: ArrayLike<number>): boolean => {
  for (let at = 0; at < prefix.length; at += 1) if (bytes[at] !== prefix[at]) return false;
  return true;
};

export const RECORDS: Span = { lower: '\0txn/r/', upper: '\0txn/r0' };
export const HORIZON_KEY: Uint8Array = /* @__PURE__ */ bytesOfKey('\0txn/horizon');
export const DELETIONS: Key = '\0txn/deletions';
export const PRIORITY: Key = '\0txn/priority';
export const recordKey = (id: string): Uint8Array => bytesOfKey(RECORDS.lower + id);
export const isReserved = (key: Key): boolean => key.startsWith('\0txn/');

const hex = (value: number): string => Math.floor(value).toString(16).padStart(12, '0');
/** Wall-clock time as 12 hexadecimal digits, which sort in time order. */
export const timeText = (nowMs: number): string => hex(Math.min(Math.max(nowMs, 0), 2 ** 48 - 1));
export const isId = (id: unknown): id is string =>
  typeof id === 'string' && /^[0-9a-f]{12}-[0-9a-f]{24}$/.test(id);
export const timeOfId = (id: string): number => Number.parseInt(id.slice(0, 12), 16);

/** `serial` keeps the ids of one process distinct even if `random` repeats. */
export function newId(nowMs: number, random: () => number, serial: number): string {
  return `${timeText(nowMs)}-${hex(random() * 2 ** 48)}${hex((random() * 2 ** 48 + serial) % 2 ** 48)}`;
}

export function encode(stored: Stored): Uint8Array {
  if (stored.type === 'value' && !startsWith(stored.value, MAGIC)) return stored.value;
  return envelope(stored);
}

export function envelope(stored: Stored): Uint8Array {
  const writer = new ByteWriter();
  const field = (value: Value): void => {
    writer.integer(value === undefined ? 0 : value.length + 1);
    if (value !== undefined) writer.bytes(value);
  };
  for (const byte of [...MAGIC, VERSION, TYPES.indexOf(stored.type)]) writer.byte(byte);
  if (stored.type === 'value') field(stored.value);
  else if (stored.type === 'pending') field(bytesOfKey(stored.rank));
  else if (stored.type === 'intent')
    [bytesOfKey(stored.id), stored.before, stored.after].forEach(field);
  else if (stored.type === 'horizon') {
    writer.integer(stored.beforeMs);
    writer.integer(stored.count);
  }
  const checksum = crc32(writer.view());
  for (const shift of [0, 8, 16, 24]) writer.byte((checksum >>> shift) & 0xff);
  return writer.take();
}

export function corrupt(key: Uint8Array, problem: string): TxnError {
  const remedy = 'upgrade the package or restore a backup, and write only through transactions';
  return keyError('TXN_CORRUPT', `invalid stored value (${problem})`, [keyOfBytes(key)], remedy);
}

class EnvelopeReader extends ByteReader {
  readonly #key: Uint8Array;

  constructor(key: Uint8Array, body: Uint8Array) {
    super(body, MAGIC.length);
    this.#key = key;
  }

  override error(problem: string): TxnError {
    return corrupt(this.#key, problem);
  }

  field(): Value {
    const length = this.integer();
    return length === 0 ? undefined : this.bytes(length - 1);
  }

  text(): string {
    const bytes = this.field();
    if (bytes === undefined || bytes.length > 64) throw this.error('a text field is malformed');
    return keyOfBytes(bytes);
  }

  stored(): Stored {
    const type = TYPES[this.byte()];
    if (type === 'committed') return { type };
    if (type === 'pending') return { type, rank: this.text() };
    if (type === 'horizon') return { type, beforeMs: this.integer(), count: this.integer() };
    if (type === 'intent') {
      const id = this.text();
      if (isId(id)) return { type, id, before: this.field(), after: this.field() };
    } else if (type === 'value') {
      const value = this.field();
      if (value !== undefined) return { type, value };
    }
    throw this.error('the envelope is malformed');
  }
}

/** @throws {TxnError} `TXN_CORRUPT` */
export function decode(key: Uint8Array, bytes: Uint8Array): Stored {
  if (!(bytes instanceof Uint8Array)) {
    throw new TypeError(`kv must return bytes, got ${typeof bytes}; pass the Kv, not a view of it`);
  }
  if (!startsWith(bytes, MAGIC)) return { type: 'value', value: bytes };
  const end = bytes.length - 4;
  const reader = new EnvelopeReader(key, bytes.subarray(0, Math.max(end, MAGIC.length)));
  const version = reader.byte();
  if (version !== VERSION) throw reader.error(`format version ${version} is unknown`);
  const checksum = new DataView(bytes.buffer, bytes.byteOffset).getUint32(end, true);
  if (checksum !== crc32(bytes, 0, end)) throw reader.error('the checksum does not match');
  const stored = reader.stored();
  reader.finish();
  return stored;
}
