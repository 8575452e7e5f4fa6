/** The primitives of the text formats: LEB128 integers, zigzag integers and WTF-8 strings. */
import { MigrateError } from '../errors.ts';

/** The largest sequence number, position or length. */
export const MAX_EVENTS: number = 2 ** 30 - 1;
export const MAX_REPLICA: number = 2 ** 32 - 1;

/** The error for bytes that fail a checksum or a structural check. */
export function malformed(problem: string, cause?: unknown): MigrateError {
  const message = `the text data is corrupt or was not written by release 78e7923: ${problem}. Check its origin, or restore it from a backup`;
  return new MigrateError('MIGRATE_CORRUPT', message, { cause });
}

/** Reads untrusted bytes; every read is bounds-checked. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #position = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get remaining(): number {
    return this.#bytes.length - this.#position;
  }

  byte(): number {
    const value = this.#bytes[this.#position];
    if (value === undefined) throw malformed('unexpected end of data');
    this.#position += 1;
    return value;
  }

  /** Returns a view of the next `count` bytes. */
  bytes(count: number): Uint8Array {
    if (count > this.remaining) throw malformed('unexpected end of data');
    this.#position += count;
    return this.#bytes.subarray(this.#position - count, this.#position);
  }

  integer(maximum: number = Number.MAX_SAFE_INTEGER): number {
    let value = 0;
    for (let factor = 1; ; factor *= 0x80) {
      const next = this.byte();
      if (next === 0 && factor > 1) throw malformed('an integer is not in its shortest form');
      value += (next & 0x7f) * factor;
      if (!(value <= maximum)) throw malformed(`an integer exceeds ${maximum}`);
      if (next < 0x80) return value;
    }
  }

  /** Reads a position difference. */
  signed(): number {
    const value = this.integer(2 * MAX_EVENTS + 2);
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  /** Reads a WTF-8 string of `units` UTF-16 code units. */
  text(units: number): string {
    const points: number[] = [];
    let text = '';
    let count = 0;
    while (count < units) {
      const point = this.#codePoint();
      count += point > 0xffff ? 2 : 1;
      if (points.push(point) === 4096) text += String.fromCodePoint(...points.splice(0));
    }
    if (count > units) throw malformed('a string is longer than its declared length');
    return text + String.fromCodePoint(...points);
  }

  /** Throws unless all bytes were read. */
  finish(): void {
    if (this.remaining > 0) throw malformed(`${this.remaining} trailing bytes`);
  }

  #codePoint(): number {
    const first = this.byte();
    if (first < 0x80) return first;
    if (first < 0xc2 || first > 0xf4) throw malformed('invalid UTF-8');
    const continuations = first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
    let point = first & (0x3f >> continuations);
    for (let index = 0; index < continuations; index += 1) {
      const next = this.byte();
      if ((next & 0xc0) !== 0x80) throw malformed('invalid UTF-8');
      point = (point << 6) | (next & 0x3f);
    }
    const minimum = continuations === 1 ? 0x80 : continuations === 2 ? 0x800 : 0x10000;
    if (point < minimum || point > 0x10ffff) throw malformed('invalid UTF-8');
    return point;
  }
}

export class ByteWriter {
  #bytes: Uint8Array = new Uint8Array(64);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    if (this.#length === this.#bytes.length) {
      const larger = new Uint8Array(2 * this.#length);
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
    this.#bytes[this.#length] = value;
    this.#length += 1;
  }

  integer(value: number): void {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.byte((rest % 0x80) | 0x80);
    this.byte(rest);
  }

  signed(value: number): void {
    this.integer(value < 0 ? -2 * value - 1 : 2 * value);
  }

  /** Writes WTF-8: `TextEncoder` would replace the unpaired surrogates that edits can leave. */
  text(text: string): void {
    for (const character of text) {
      const point = character.codePointAt(0) as number;
      const continuations = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
      const prefix = continuations === 0 ? 0 : (0xff80 >> continuations) & 0xff;
      this.byte(prefix | (point >> (6 * continuations)));
      for (let rest = continuations - 1; rest >= 0; rest -= 1) {
        this.byte(0x80 | ((point >> (6 * rest)) & 0x3f));
      }
    }
  }

  /** Returns a copy of the bytes written. */
  finish(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }
}
