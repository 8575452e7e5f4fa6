/**
 * Validating MessagePack decoder for plain data from untrusted peers.
 *
 * msgpackr's reader is not used because it accepts record definitions (compiled with `new
 * Function`) and extension types even with `useRecords: false`. Each frame would need a validation
 * pass before decoding. Validating and decoding in one pass is cheaper, and rules out disagreement
 * between two parsers.
 *
 * Accepted: nil, booleans, integers up to 32 bits, int 64 (as bigint), finite float 64, valid UTF-8
 * strings, binary, arrays, and maps with string keys other than `__proto__`. Anything else throws
 * {@link ProtocolError}: extensions (including record definitions), 0xc1, float 32 and uint 64. The
 * writers never emit those for plain data.
 *
 * Invariants: no read goes beyond the frame; a declared length is checked against the remaining
 * bytes before any allocation; nesting is at most `MAX_WIRE_DEPTH`; binary values are copied, so
 * that a long-lived value does not retain a large frame.
 *
 * Source: https://github.com/msgpack/msgpack/blob/master/spec.md
 */
import { MAX_WIRE_DEPTH } from '../encoding/wire-data.ts';
import type { Codec } from './codec.ts';
import { ProtocolError } from './protocol-error.ts';

const EMPTY = new Uint8Array(0);
// Up to this length, concatenating characters is faster than calling the platform's decoder.
const SHORT_STRING_BYTES = 10;
// An empty array grows to 17 slots for its first item. A longer declared length is not trusted.
const PRESIZED_ITEMS = 16;

export class MsgpackReader {
  /** Whether byte arrays may be views of the frame. */
  yieldsViews = false;
  readonly #codec: Codec;
  readonly #keys = new KeyCache();
  #bytes: Uint8Array = EMPTY;
  #end = 0;
  #at = 0;

  constructor(codec: Codec) {
    this.#codec = codec;
  }

  /** Offset of the next value. */
  get position(): number {
    return this.#at;
  }

  get done(): boolean {
    return this.#at === this.#end;
  }

  /** Starts reading `frame`, which the caller must not modify until it has been read. */
  load(frame: Uint8Array): void {
    this.#bytes = frame;
    this.#end = frame.length;
    this.#at = 0;
  }

  /** Releases the reference to the frame. */
  unload(): void {
    this.load(EMPTY);
  }

  /**
   * Decodes the next value.
   * @throws {ProtocolError} `bad-frame` or `too-deep`. The rest of the frame is then unreadable.
   */
  read(): unknown {
    return this.#value(0);
  }

  #value(depth: number): unknown {
    const bytes = this.#bytes;
    if (this.#at >= this.#end) throw truncated();
    const head = bytes[this.#at++]!;
    if (head < 0x80) return head;
    if (head >= 0xe0) return head - 0x100;
    if (head >= 0xa0 && head < 0xc0) return this.#string(head & 0x1f);
    if (head < 0x90) return this.#map(head & 0x0f, depth);
    if (head < 0xa0) return this.#array(head & 0x0f, depth);
    switch (head) {
      case 0xc0:
        return null;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xc4:
        return this.#binary(this.#uint(1));
      case 0xc5:
        return this.#binary(this.#uint(2));
      case 0xc6:
        return this.#binary(this.#uint(4));
      case 0xcb:
        return this.#float64();
      case 0xcc:
        return this.#uint(1);
      case 0xcd:
        return this.#uint(2);
      case 0xce:
        return this.#uint(4);
      case 0xd0:
        return (this.#uint(1) << 24) >> 24;
      case 0xd1:
        return (this.#uint(2) << 16) >> 16;
      case 0xd2:
        return this.#uint(4) | 0;
      case 0xd3:
        return this.#codec.int64(bytes, this.#take(8));
      case 0xd9:
        return this.#string(this.#uint(1));
      case 0xda:
        return this.#string(this.#uint(2));
      case 0xdb:
        return this.#string(this.#uint(4));
      case 0xdc:
        return this.#array(this.#uint(2), depth);
      case 0xdd:
        return this.#array(this.#uint(4), depth);
      case 0xde:
        return this.#map(this.#uint(2), depth);
      case 0xdf:
        return this.#map(this.#uint(4), depth);
      default:
        throw new ProtocolError(
          'bad-frame',
          `MessagePack type 0x${head.toString(16)} is not plain data`,
        );
    }
  }

  /** Consumes `length` bytes and returns their offset. Throws if the frame is too short. */
  #take(length: number): number {
    const start = this.#at;
    if (length > this.#end - start) throw truncated();
    this.#at = start + length;
    return start;
  }

  #uint(length: 1 | 2 | 4): number {
    const at = this.#take(length);
    const bytes = this.#bytes;
    if (length === 1) return bytes[at]!;
    if (length === 2) return (bytes[at]! << 8) | bytes[at + 1]!;
    return (
      bytes[at]! * 0x1000000 + ((bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!)
    );
  }

  #float64(): number {
    const value = this.#codec.float64(this.#bytes, this.#take(8));
    if (!Number.isFinite(value)) throw new ProtocolError('bad-frame', `non-finite number ${value}`);
    return value === 0 ? 0 : value;
  }

  #binary(length: number): Uint8Array {
    const start = this.#take(length);
    const codec = this.#codec;
    if (this.yieldsViews && codec.view) return codec.view(this.#bytes, start, start + length);
    return codec.copy(this.#bytes, start, start + length);
  }

  #string(length: number): string {
    const start = this.#take(length);
    const end = start + length;
    const short = length <= SHORT_STRING_BYTES ? this.#ascii(start, end) : undefined;
    if (short !== undefined) return short;
    const text = this.#codec.text(this.#bytes, start, end);
    if (text === undefined) {
      throw new ProtocolError('bad-frame', 'string is not valid UTF-8');
    }
    return text;
  }

  /** Fast path for short strings. Returns undefined if any byte is not ASCII. */
  #ascii(start: number, end: number): string | undefined {
    const bytes = this.#bytes;
    let text = '';
    let at = start;
    for (; at + 4 <= end; at += 4) {
      const a = bytes[at]!;
      const b = bytes[at + 1]!;
      const c = bytes[at + 2]!;
      const d = bytes[at + 3]!;
      if ((a | b | c | d) >= 0x80) return undefined;
      text += String.fromCharCode(a, b, c, d);
    }
    for (; at < end; at += 1) {
      const byte = bytes[at]!;
      if (byte >= 0x80) return undefined;
      text += String.fromCharCode(byte);
    }
    return text;
  }

  #key(): string {
    const head = this.#bytes[this.#at] ?? 0;
    const short = head >= 0xa0 && head < 0xc0;
    if (!short && (head < 0xd9 || head > 0xdb)) {
      throw new ProtocolError('bad-frame', 'map key is not a string');
    }
    const start = this.#at + 1;
    const length = head & 0x1f;
    if (short && length <= this.#end - start) {
      const known = this.#keys.find(this.#bytes, start, length);
      if (known !== undefined) {
        this.#at = start + length;
        return known;
      }
    }
    const key = this.#value(0) as string;
    if (key === '__proto__') {
      throw new ProtocolError('bad-frame', 'forbidden map key __proto__');
    }
    if (short) this.#keys.keep(this.#bytes, start, length, key);
    return key;
  }

  #array(length: number, depth: number): unknown[] {
    this.#enter(length, depth);
    const array = new Array<unknown>(Math.min(length, PRESIZED_ITEMS));
    for (let i = 0; i < length; i += 1) array[i] = this.#value(depth + 1);
    return array;
  }

  #map(length: number, depth: number): Record<string, unknown> {
    this.#enter(length * 2, depth);
    const map: Record<string, unknown> = {};
    for (let i = 0; i < length; i += 1) {
      const key = this.#key();
      map[key] = this.#value(depth + 1);
    }
    return map;
  }

  /** Checks the depth and declared size of a container. Each element needs at least one byte. */
  #enter(elements: number, depth: number): void {
    if (depth >= MAX_WIRE_DEPTH) throw new ProtocolError('too-deep', 'message nested too deeply');
    if (elements > this.#end - this.#at) throw truncated();
  }
}

function truncated(): ProtocolError {
  return new ProtocolError('bad-frame', 'truncated frame');
}

const SLOTS = 256;

interface Entry {
  readonly bytes: Uint8Array;
  readonly key: string;
}

/**
 * Direct-mapped cache of decoded object keys. Keys repeat across messages, and a hit saves both
 * decoding the string and interning it as a property name.
 *
 * Invariants: a hit matches the bytes exactly; the cache holds at most `SLOTS` keys of up to 31
 * bytes, regardless of input. Cost: one comparison of the key's bytes.
 */
class KeyCache {
  readonly #slots: (Entry | undefined)[] = new Array<Entry | undefined>(SLOTS).fill(undefined);

  /** Returns the cached string for these bytes, if any. */
  find(source: Uint8Array, start: number, length: number): string | undefined {
    const entry = this.#slots[slotOf(source, start, length)];
    if (entry === undefined || entry.bytes.length !== length) return undefined;
    const { bytes } = entry;
    for (let i = 0; i < length; i += 1) if (bytes[i] !== source[start + i]) return undefined;
    return entry.key;
  }

  /** Caches `key` for these bytes, which must already be validated. */
  keep(source: Uint8Array, start: number, length: number, key: string): void {
    const bytes = Uint8Array.prototype.slice.call(source, start, start + length);
    this.#slots[slotOf(source, start, length)] = { bytes, key };
  }
}

function slotOf(source: Uint8Array, start: number, length: number): number {
  if (length === 0) return 0;
  const first = source[start]! * 31;
  const middle = source[start + (length >> 1)]! * 7;
  return (first + middle + source[start + length - 1]! * 3 + length) & (SLOTS - 1);
}
