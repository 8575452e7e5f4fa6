/** The fields of commands, records and messages: varints, and bytes behind their length. */
import { ByteReader, ByteWriter, byteString, pooledCopy } from '@ds/internal';
import { type Key, MAX_KEY_BYTES } from './keys.ts';

export const NOTHING: Uint8Array = new Uint8Array(0);
/** V8 keeps an array of this size on the heap, and must move it off for a view or a native call. */
export const ON_HEAP_BYTES = 64;
const SCRATCH_BYTES = 2 ** 16;
const textEncoder = new TextEncoder();
const textDecoder = new TextDecoder('utf-8', { ignoreBOM: true });

export class Encoder extends ByteWriter {
  key(key: Key): void {
    this.integer(key.length);
    for (let at = 0; at < key.length; at += 1) this.byte(key.charCodeAt(at));
  }

  field(bytes: Uint8Array): void {
    this.integer(bytes.length);
    this.bytes(bytes);
  }

  list<T>(items: readonly T[], write: (out: Encoder, item: T) => void): void {
    this.integer(items.length);
    for (const item of items) write(this, item);
  }
}

/** Every method throws a `RangeError` for malformed input. */
export class Decoder extends ByteReader {
  key(): Key {
    const length = this.integer();
    if (length > MAX_KEY_BYTES) throw this.error(`a key has ${length} bytes`);
    return byteString(this.bytes(length));
  }

  /** Returns a view. */
  field(): Uint8Array {
    return this.bytes(this.integer());
  }

  list<T>(read: (input: Decoder) => T): T[] {
    const items: T[] = [];
    for (let left = this.integer(); left > 0; left -= 1) items.push(read(this));
    return items;
  }

  /** Reads the position of an element of `choices`. */
  choice<T>(choices: readonly T[]): T {
    const chosen = choices[this.byte()];
    if (chosen === undefined) throw this.error('a tag is unknown');
    return chosen;
  }
}

/**
 * Encodes into one reused buffer, for a consumer that copies the bytes anyway. V8 counts every new
 * buffer towards its next full collection, so a needless copy of each value costs more than its time.
 */
export class Scratch {
  #out = new Encoder(SCRATCH_BYTES);

  /** Returns what `write` writes. The next call overwrites it, so `write` must not make one. */
  encode<T>(write: (out: Encoder, value: T) => void, value: T): Uint8Array {
    this.#out.clear();
    write(this.#out, value);
    const bytes = this.#out.view();
    if (bytes.length > SCRATCH_BYTES) this.#out = new Encoder(SCRATCH_BYTES);
    return bytes;
  }
}

export const scratch: Scratch = new Scratch();

/** Like `scratch.encode`, but the caller owns the result. */
export function encode<T>(write: (out: Encoder, value: T) => void, value: T): Uint8Array {
  return pooledCopy(scratch.encode(write, value));
}

/** Reads all of `bytes`. */
export function decode<T>(read: (input: Decoder) => T, bytes: Uint8Array): T {
  const input = new Decoder(bytes);
  const value = read(input);
  input.finish();
  return value;
}

export function utf8(text: string): Uint8Array {
  return textEncoder.encode(text);
}

export function textOf(bytes: Uint8Array): string {
  return bytes.length <= ON_HEAP_BYTES && isAscii(bytes)
    ? byteString(bytes)
    : textDecoder.decode(bytes);
}

function isAscii(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at += 1) if (bytes[at]! > 0x7f) return false;
  return true;
}
