/** Encodes the values of a column so that they sort by type, and within a type by value. */
import { RecordReader, textOf, utf8 } from '../encoding.ts';
import { corrupt } from '../errors.ts';

/**
 * A value in a bitmap index. NaN is not allowed, and a string has at most 512 bytes without NUL.
 */
export type ColumnValue = string | number | boolean | null;

const TAG = { null: 0, boolean: 1, number: 2, string: 3 } as const;
export const MAX_STRING_BYTES = 512;

export function isColumnValue(value: unknown): value is ColumnValue {
  if (typeof value !== 'string') {
    return (
      value === null ||
      typeof value === 'boolean' ||
      (typeof value === 'number' && !Number.isNaN(value))
    );
  }
  if (value.length > MAX_STRING_BYTES || value.includes('\0') || !value.isWellFormed())
    return false;
  return value.length * 3 <= MAX_STRING_BYTES || utf8(value).length <= MAX_STRING_BYTES;
}

/** No encoding is a prefix of another. */
export function encodeValue(value: ColumnValue): Uint8Array {
  if (value === null) return Uint8Array.of(TAG.null);
  if (typeof value === 'boolean') return Uint8Array.of(TAG.boolean, value ? 1 : 0);
  if (typeof value === 'string') return Uint8Array.of(TAG.string, ...utf8(value), 0);
  const bytes = new Uint8Array(9);
  // Adding zero turns -0 into 0.
  new DataView(bytes.buffer).setFloat64(1, value + 0);
  bytes[0] = TAG.number;
  return flipped(bytes, value < 0);
}

export function decodeValue(bytes: Uint8Array): ColumnValue {
  if (bytes[0] === TAG.null) return null;
  if (bytes[0] === TAG.boolean) return bytes[1] === 1;
  if (bytes[0] === TAG.string) return textOf(bytes, 1, bytes.length - 1);
  if (bytes[0] !== TAG.number) throw corrupt(`a column value has the unknown type ${bytes[0]}`);
  return new RecordReader(flipped(new Uint8Array(bytes), bytes[1]! < 0x80), 1).float();
}

/**
 * Transforms the bytes of a float so that byte order equals numeric order. For a negative number,
 * all bits are inverted. For any other, only the sign bit is.
 */
function flipped(bytes: Uint8Array, isNegative: boolean): Uint8Array {
  if (isNegative) for (let at = 1; at < bytes.length; at += 1) bytes[at]! ^= 0xff;
  else bytes[1]! ^= 0x80;
  return bytes;
}
