/** The keys and records of a replica log, and the wire form of entries. See docs/format.md. */
import { ByteReader, ByteWriter, pooledBytes, varintBytes, writeVarint } from '@ds/internal';
import { KvError } from '@ds/kv';
import { crc32 } from '@ds/storage/internal';
import type { EpochStart, LogChange, LogEntry } from './replica-log.ts';

export const HEADER_KEY: Uint8Array = /* @__PURE__ */ new TextEncoder().encode('\0ds.log');
export const DATA = 0x64;
export const EPOCHS = 0x65;
export const HEAD = 0x68;
export const REPLACED = 0x6b;
export const SEGMENT = 0x6c;
export const STATE = 0x73;
export const RETIRED = 0x76;
export const LOST = 0x78;
/** The length of a lost write's key before the user's key: a tag and three numbers. */
export const LOST_PREFIX_BYTES = 25;
/** The configuration is stored as the value of the empty key, which users cannot write. */
export const META_KEY: Uint8Array = /* @__PURE__ */ new Uint8Array(0);

export function corrupt(what: string, problem: string): KvError {
  const message = `${what} is corrupt (${problem}); start this replica on an empty engine`;
  return new KvError('KV_CORRUPT', message);
}

export class Decoder extends ByteReader {
  readonly #what: string;

  constructor(what: string, bytes: Uint8Array) {
    super(bytes);
    this.#what = what;
  }

  /** Verifies the checksum that `seal` appended. */
  static unseal(what: string, bytes: Uint8Array | undefined): Decoder {
    if (bytes === undefined || bytes.length < 4) throw corrupt(what, 'missing or truncated');
    const body = bytes.subarray(0, -4);
    const stored = new DataView(bytes.buffer, bytes.byteOffset).getUint32(body.length);
    if (stored !== crc32(body) >>> 0) throw corrupt(what, 'checksum mismatch');
    return new Decoder(what, body);
  }

  optional(): Uint8Array | undefined {
    const length = this.integer();
    return length === 0 ? undefined : this.bytes(length - 1);
  }

  sized(): Uint8Array {
    return this.bytes(this.integer());
  }

  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let count = this.integer(); count > 0; count -= 1) items.push(read());
    return items;
  }

  entry(): LogEntry {
    const [epoch, position, nonce] = [this.integer(), this.integer(), this.integer()];
    const meta = this.optional();
    const changes = this.list((): LogChange => ({ key: this.sized(), value: this.optional() }));
    return { epoch, position, changes, meta, nonce: nonce === 0 ? undefined : nonce };
  }

  epochs(): EpochStart[] {
    let previous = { epoch: 1, position: 0 };
    return this.list(() => {
      const start = { epoch: this.integer(), position: this.integer(), nonce: this.integer() };
      if (start.epoch < previous.epoch || start.position <= previous.position) {
        throw this.error('epochs out of order');
      }
      previous = start;
      return start;
    });
  }

  /** The horizon that follows a trimmed epoch table, or 0 at the end of the input. */
  horizon(epochs: readonly EpochStart[]): number {
    if (this.remaining === 0) return 0;
    const horizon = this.integer();
    if (horizon !== epochs[1]?.position) throw this.error('the horizon is not an epoch start');
    return horizon;
  }

  override error(problem: string): Error {
    return corrupt(this.#what, problem);
  }
}

export class Encoder extends ByteWriter {
  integers(...values: number[]): this {
    for (const value of values) this.integer(value);
    return this;
  }

  optional(bytes: Uint8Array | undefined): this {
    this.integer(bytes ? bytes.length + 1 : 0);
    if (bytes) this.bytes(bytes);
    return this;
  }

  sized(bytes: Uint8Array): this {
    this.integer(bytes.length);
    this.bytes(bytes);
    return this;
  }

  entry({ epoch, position, nonce = 0, meta, changes }: LogEntry): void {
    this.integer(epoch);
    this.integer(position);
    this.integer(nonce);
    this.optional(meta).integer(changes.length);
    for (const { key, value } of changes) this.sized(key).optional(value);
  }

  epochs(starts: readonly EpochStart[]): this {
    this.integer(starts.length);
    for (const { epoch, position, nonce } of starts) this.integers(epoch, position, nonce);
    return this;
  }

  /** Appends a CRC-32 and returns a view of the contents. */
  seal(): Uint8Array {
    const checksum = crc32(this.view());
    for (let shift = 24; shift >= 0; shift -= 8) this.byte(checksum >>> shift);
    return this.view();
  }
}

/** An upper estimate of an entry's encoded size. */
export function entryBytes({ changes, meta }: LogEntry): number {
  let bytes = 32 + (meta?.length ?? 0);
  for (const { key, value } of changes) bytes += 6 + key.length + (value?.length ?? 0);
  return bytes;
}

export function encodeEntries(entries: readonly LogEntry[]): Uint8Array {
  const encoder = new Encoder(entries.reduce((bytes, entry) => bytes + entryBytes(entry), 16));
  encoder.integer(entries.length);
  for (const entry of entries) encoder.entry(entry);
  return encoder.seal();
}

/** The entries are views of `bytes`. @throws {KvError} `KV_CORRUPT` */
export function decodeEntries(bytes: Uint8Array): LogEntry[] {
  const decoder = Decoder.unseal('a batch of log entries', bytes);
  const entries = decoder.list(() => decoder.entry());
  decoder.finish();
  return entries;
}

/** A tag, big-endian numbers of 8 bytes each, and a suffix. */
export function keyOf(
  tag: number,
  numbers: number[] = [],
  suffix: Uint8Array = META_KEY,
): Uint8Array {
  const key = new Uint8Array(1 + 8 * numbers.length + suffix.length);
  key[0] = tag;
  for (const [i, number] of numbers.entries()) {
    for (let at = 8 * i + 8, rest = number; rest > 0; rest = Math.floor(rest / 256)) {
      key[at--] = rest % 256;
    }
  }
  key.set(suffix, 1 + 8 * numbers.length);
  return key;
}

export function numberInKey(key: Uint8Array, index: number): number {
  return key.subarray(1 + 8 * index, 9 + 8 * index).reduce((sum, byte) => sum * 256 + byte, 0);
}

export function dataKey(key: Uint8Array): Uint8Array {
  const bytes = pooledBytes(key.length + 1);
  bytes[0] = DATA;
  bytes.set(key, 1);
  return bytes;
}

/** A record is the position that wrote a value, followed by the value. */
export function encodeRecord(position: number, value: Uint8Array): Uint8Array {
  const record = pooledBytes(varintBytes(position) + value.length);
  record.set(value, writeVarint(record, 0, position));
  return record;
}

export function decodeRecord(record: Uint8Array): { position: number; value: Uint8Array } {
  const decoder = new Decoder('a data record', record);
  return { position: decoder.integer(), value: decoder.bytes(decoder.remaining) };
}
