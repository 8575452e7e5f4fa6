/** Big-endian and LEB128 fields, as the formats of `@ds/raft` use them. */

/** Reads fields in order. Every method throws a `RangeError` if the input ends early. */
export class FieldReader {
  readonly #bytes: Uint8Array;
  #offset: number;

  constructor(bytes: Uint8Array, offset = 0) {
    this.#bytes = bytes;
    this.#offset = offset;
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  /** Returns a view of the input. */
  bytes(length: number = this.remaining): Uint8Array {
    if (length > this.remaining) throw new RangeError('a field is truncated');
    this.#offset += length;
    return this.#bytes.subarray(this.#offset - length, this.#offset);
  }

  /** An unsigned big-endian integer of `width` bytes. */
  uint(width: 1 | 2 | 4 | 8): number {
    return safe(this.bytes(width).reduce((value, byte) => value * 256 + byte, 0));
  }

  varint(): number {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = this.uint(1);
      value = safe(value + (byte & 0x7f) * scale);
      if (byte < 0x80) return value;
    }
  }

  text(length: number): string {
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(this.bytes(length));
  }

  /** Throws unless the whole input was read. */
  end(): void {
    if (this.remaining > 0) throw new RangeError(`${this.remaining} trailing bytes`);
  }
}

function safe(value: number): number {
  if (!Number.isSafeInteger(value)) throw new RangeError('a number exceeds 2^53 - 1');
  return value;
}

/** Returns the result of `parse`, or `undefined` if it rejects its input with a `RangeError`. */
export function tryParse<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

export function uint(width: 4 | 8, value: number): number[] {
  return Array.from({ length: width }, (_, i) => Math.floor(value / 256 ** (width - 1 - i)) % 256);
}

export function varint(value: number): number[] {
  return value < 0x80 ? [value] : [(value % 0x80) | 0x80, ...varint(Math.floor(value / 0x80))];
}

export function concat(...parts: readonly ArrayLike<number>[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}
