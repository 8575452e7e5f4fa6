/** Big-endian and LEB128 fields, as the formats of `@ds/raft` use them. */
import { ByteReader } from '@ds/internal';

/** Reads fields in order. Every method throws a `RangeError` if the input ends early. */
export class FieldReader extends ByteReader {
  /** Returns a view of the input, by default all that remains. */
  override bytes(length: number = this.remaining): Uint8Array {
    return super.bytes(length);
  }

  /** An unsigned big-endian integer of `width` bytes. */
  uint(width: 1 | 2 | 4 | 8): number {
    return safe(this.bytes(width).reduce((value, byte) => value * 256 + byte, 0));
  }

  text(length: number): string {
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(this.bytes(length));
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
