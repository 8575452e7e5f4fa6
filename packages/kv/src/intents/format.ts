/**
 * The keys and values that transactions store in a `Kv`. `@ds/txn` writes them and documents the
 * bytes in its docs/format.md. They are defined here so that indexes and change capture can read
 * through them.
 *
 * Everything that format 1 can express is written in format 1.
 */
import { argument, ByteReader, ByteWriter, byteString, bytes, crc32, show } from '@ds/internal';
import { showKey } from '../bytes.ts';
import { KvError } from '../errors.ts';

/** Replaces a key's value while the transaction `id` commits. Undefined means absent. */
export interface Intent {
  readonly type: 'intent';
  readonly id: string;
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array | undefined;
  /** Format 2: the key beside which the transaction's record is stored. */
  readonly anchor?: Uint8Array;
  /** Format 2: if the key ends up absent, a tombstone must replace the intent. */
  readonly leavesTombstone?: true;
}

/** A decoded value of a store that `@ds/txn` writes to. */
export type Stored =
  | { readonly type: 'value'; readonly value: Uint8Array }
  | Intent
  /** The record of an undecided transaction. Each heartbeat changes `rank`. */
  | { readonly type: 'pending'; readonly rank: string }
  | { readonly type: 'committed' }
  /** Commit records with ids from before `beforeMs` may have been deleted. */
  | { readonly type: 'horizon'; readonly beforeMs: number; readonly count: number }
  /** Format 2: an absent key that keeps a version. */
  | { readonly type: 'tombstone' };

/** The prefix of the transaction protocol's keys. */
export const RESERVED_PREFIX = '\0txn/';
const RECORD_PREFIX = '\0txn/r/';
const ID_LENGTH = 37;
/** 0xf5 never occurs in UTF-8, so text and JSON are always stored plain. */
const MAGIC = '\xf5txn';
const TYPES = ['value', 'intent', 'pending', 'committed', 'horizon', 'tombstone'] as const;
const MAX_TEXT_BYTES = 64;

const ascii = (text: string): Uint8Array => Uint8Array.from(text, (each) => each.charCodeAt(0));

function hasAt(data: Uint8Array, offset: number, text: string): boolean {
  for (let i = 0; i < text.length; i += 1)
    if (data[offset + i] !== text.charCodeAt(i)) return false;
  return true;
}

/** Whether `id` has the form of a transaction's id. */
export function isTransactionId(id: unknown): id is string {
  return typeof id === 'string' && /^[0-9a-f]{12}-[0-9a-f]{24}$/.test(id);
}

/** Whether a key belongs to the transaction protocol, and not to the user. */
export function isReservedKey(key: Uint8Array): boolean {
  argument('isReservedKey: the key', key, bytes);
  if (hasAt(key, 0, RESERVED_PREFIX)) return true;
  const idStart = key.length - ID_LENGTH;
  return (
    hasAt(key, idStart - RECORD_PREFIX.length, RECORD_PREFIX) &&
    isTransactionId(byteString(key.subarray(idStart)))
  );
}

/** The key of the record that decides an intent. */
export function recordKey({ id, anchor }: Pick<Intent, 'id' | 'anchor'>): Uint8Array {
  if (!isTransactionId(id)) throw new TypeError(`id must be a transaction id, got ${show(id)}`);
  return Uint8Array.of(...(anchor ?? []), ...ascii(RECORD_PREFIX + id));
}

/** Returns a value itself, unless it could be mistaken for an envelope. */
export function encodeStored(stored: Stored): Uint8Array {
  if (stored.type === 'value' && !hasAt(stored.value, 0, MAGIC)) return stored.value;
  return encodeEnvelope(stored);
}

function formatOf(stored: Stored): number {
  const isExtended = stored.type === 'intent' && (stored.anchor || stored.leavesTombstone);
  return isExtended || stored.type === 'tombstone' ? 2 : 1;
}

/** Like {@link encodeStored}, but wraps every value. */
export function encodeEnvelope(stored: Stored): Uint8Array {
  const type = TYPES.indexOf(stored?.type);
  if (type < 0) throw new TypeError(`type must be one of ${TYPES}, got ${show(stored?.type)}`);
  const writer = new ByteWriter();
  const field = (value: Uint8Array | undefined): void => {
    writer.integer(value === undefined ? 0 : value.length + 1);
    if (value !== undefined) writer.bytes(value);
  };
  const format = formatOf(stored);
  for (const byte of [...ascii(MAGIC), format, type]) writer.byte(byte);
  if (stored.type === 'value') field(stored.value);
  else if (stored.type === 'pending') field(ascii(stored.rank));
  else if (stored.type === 'horizon') {
    writer.integer(stored.beforeMs);
    writer.integer(stored.count);
  } else if (stored.type === 'intent') {
    [ascii(stored.id), stored.before, stored.after].forEach(field);
    if (format === 2) {
      field(stored.anchor);
      writer.byte(stored.leavesTombstone ? 1 : 0);
    }
  }
  const checksum = crc32(writer.view());
  for (const shift of [0, 8, 16, 24]) writer.byte((checksum >>> shift) & 0xff);
  return writer.take();
}

class EnvelopeReader extends ByteReader {
  readonly #key: Uint8Array;

  constructor(key: Uint8Array, body: Uint8Array) {
    super(body, MAGIC.length);
    this.#key = key;
  }

  override error(problem: string): KvError {
    const message = `the value of ${showKey(this.#key)} is not a valid transaction envelope (${problem}); upgrade the packages or restore a backup, and write only through transactions`;
    return new KvError('KV_CORRUPT', message, { key: this.#key });
  }

  field(): Uint8Array | undefined {
    const length = this.integer();
    return length === 0 ? undefined : this.bytes(length - 1);
  }

  text(): string {
    const field = this.field();
    if (field && field.length <= MAX_TEXT_BYTES) return byteString(field);
    throw this.error('a text field is malformed');
  }

  intent(format: number): Intent {
    const id = this.text();
    if (!isTransactionId(id)) throw this.error('the id is malformed');
    const intent: Intent = { type: 'intent', id, before: this.field(), after: this.field() };
    if (format === 1) return intent;
    const anchor = this.field();
    const flags = this.byte();
    if (flags > 1) throw this.error('a flag is unknown');
    return { ...intent, ...(anchor && { anchor }), ...(flags === 1 && { leavesTombstone: true }) };
  }

  stored(format: number): Stored {
    const type = TYPES[this.byte()];
    if (type === 'committed' || type === 'tombstone') return { type };
    if (type === 'pending') return { type, rank: this.text() };
    if (type === 'horizon') return { type, beforeMs: this.integer(), count: this.integer() };
    if (type === 'intent') return this.intent(format);
    const value = type === 'value' ? this.field() : undefined;
    if (value === undefined) throw this.error('the body is malformed');
    return { type: 'value', value };
  }
}

/**
 * Decodes a stored value, which may be an envelope.
 *
 * @throws {KvError} `KV_CORRUPT`
 */
export function decodeStored(key: Uint8Array, value: Uint8Array): Stored {
  argument('decodeStored: the key', key, bytes);
  argument('decodeStored: the value', value, bytes);
  if (!hasAt(value, 0, MAGIC)) return { type: 'value', value };
  const end = value.length - 4;
  const reader = new EnvelopeReader(key, value.subarray(0, Math.max(end, MAGIC.length)));
  const format = reader.byte();
  if (format !== 1 && format !== 2) throw reader.error(`format version ${format} is unknown`);
  const checksum = new DataView(value.buffer, value.byteOffset).getUint32(end, true);
  if (checksum !== crc32(value, 0, end)) throw reader.error('the checksum does not match');
  const stored = reader.stored(format);
  reader.finish();
  if (formatOf(stored) !== format) throw reader.error('the type does not fit the format version');
  return stored;
}

/**
 * Like {@link decodeStored}, but returns a malformed transaction value as a plain value instead of
 * throwing. It is for stores that may be used without transactions, in which any bytes are a legal
 * value.
 */
export function peekStored(key: Uint8Array, value: Uint8Array): Stored {
  try {
    return decodeStored(key, value);
  } catch (error) {
    if (error instanceof KvError) return { type: 'value', value };
    throw error;
  }
}
