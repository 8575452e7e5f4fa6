/**
 * Binary encoding: a growable writer and a bounds-checked reader.
 *
 * Integers are varints (varint.ts). The reader accepts only the shortest form, so equal values have
 * equal encodings.
 */

/** Returns a copy of `bytes` with at least `capacity` bytes, and at least twice the size. */
export function grow(bytes: Uint8Array, capacity: number): Uint8Array {
  const larger = new Uint8Array(Math.max(capacity, bytes.length * 2));
  larger.set(bytes);
  return larger;
}

/** Appends to a growable buffer. Cost: amortized O(1) per byte. */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor(capacity = 64) {
    this.#bytes = new Uint8Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  /** Discards the contents and keeps the buffer. */
  clear(): void {
    this.#length = 0;
  }

  byte(value: number): void {
    if (this.#length === this.#bytes.length) this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  integer(value: number): void {
    if (value > Number.MAX_SAFE_INTEGER) throw new RangeError(`${value} is too large`);
    // Avoids `writeVarint`, which needs reserved space and would enlarge browser bundles.
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.byte((rest & 0x7f) | 0x80);
    this.byte(rest);
  }

  /** Writes a zigzag varint: 0, -1, 1, -2, 2 become 0, 1, 2, 3, 4. */
  signed(value: number): void {
    this.integer(value < 0 ? -2 * value - 1 : 2 * value);
  }

  bytes(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#bytes.set(value, this.#length);
    this.#length += value.length;
  }

  /** Returns a view of the contents, valid until the next write. */
  view(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Returns a copy of the contents and clears the writer. */
  take(): Uint8Array {
    const taken = this.#bytes.slice(0, this.#length);
    this.#length = 0;
    return taken;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed > this.#bytes.length) this.#bytes = grow(this.#bytes, needed);
  }
}

/** Reads untrusted input without copying it. Malformed input throws the result of `error`. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #position: number;

  constructor(bytes: Uint8Array, start = 0) {
    this.#bytes = bytes;
    this.#position = start;
  }

  get remaining(): number {
    return this.#bytes.length - this.#position;
  }

  byte(): number {
    if (this.#position >= this.#bytes.length) throw this.error('unexpected end of data');
    return this.#bytes[this.#position++]!;
  }

  integer(): number {
    let value = this.byte();
    if (value < 0x80) return value;
    value -= 0x80;
    for (let factor = 0x80; ; factor *= 0x80) {
      const next = this.byte();
      value += (next & 0x7f) * factor;
      // Negated to reject NaN too, which a long run of 0x80 produces once `factor` overflows.
      if (!(value <= Number.MAX_SAFE_INTEGER) || next === 0) {
        throw this.error('an integer is padded or too large');
      }
      if (next < 0x80) return value;
    }
  }

  /** Reads a zigzag varint. */
  signed(): number {
    const value = this.integer();
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  /** Returns a view of the next `count` bytes. */
  bytes(count: number): Uint8Array {
    if (count > this.remaining) throw this.error('unexpected end of data');
    this.#position += count;
    return this.#bytes.subarray(this.#position - count, this.#position);
  }

  /** Throws unless all input was read. */
  finish(): void {
    if (this.remaining > 0) throw this.error(`${this.remaining} trailing bytes`);
  }

  /** Subclasses override this to throw their package's error class. */
  protected error(problem: string): Error {
    return new RangeError(problem);
  }
}
