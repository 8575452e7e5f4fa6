/**
 * Decodes the binary encoding of variants, whose decimals hyparquet would round. Source:
 * parquet-format, "VariantEncoding.md".
 *
 * A value starts with a byte whose low two bits give its basic type, and whose other six bits are a
 * header. Objects name their fields by index into the dictionary of the row's metadata.
 */
import { ParquetError } from './errors.ts';
import type { LeafType } from './schema.ts';
import { leafDecoder, utf8Text, uuidText, type ValueFormat } from './values.ts';

const PRIMITIVE = 0;
const SHORT_STRING = 1;
const OBJECT = 2;

export class VariantReader {
  readonly #metadata: Uint8Array;
  readonly #format: ValueFormat;

  constructor(metadata: Uint8Array, format: ValueFormat) {
    const version = metadata[0]! & 0x0f;
    if (version !== 1) {
      throw new ParquetError('unsupported', `has variants of the unknown version ${version}`);
    }
    this.#metadata = metadata;
    this.#format = format;
  }

  read(bytes: Uint8Array): unknown {
    const first = unsigned(bytes, 0, 1);
    const basicType = first & 3;
    const header = first >> 2;
    if (basicType === PRIMITIVE) return this.#primitive(header, bytes.subarray(1));
    if (basicType === SHORT_STRING) return this.#format.text(slice(bytes, 1, header));
    const isObject = basicType === OBJECT;
    const offsetBytes = (header & 3) + 1;
    const idBytes = isObject ? ((header >> 2) & 3) + 1 : 0;
    const countBytes = header & (isObject ? 0x10 : 0x04) ? 4 : 1;
    const count = unsigned(bytes, 1, countBytes);
    const ids = 1 + countBytes;
    const offsets = ids + count * idBytes;
    const offsetOf = (at: number): number =>
      unsigned(bytes, offsets + at * offsetBytes, offsetBytes);
    const values = slice(bytes, offsets + (count + 1) * offsetBytes, offsetOf(count));
    const items = Array.from({ length: count }, (_, at) =>
      this.read(values.subarray(offsetOf(at))),
    );
    if (!isObject) return items;
    return Object.fromEntries(
      items.map((item, at) => [this.#name(unsigned(bytes, ids + at * idBytes, idBytes)), item]),
    );
  }

  /** The metadata is a header, the number of names, their offsets and their bytes. */
  #name(id: number): string {
    const bytes = this.#metadata;
    const width = (bytes[0]! >> 6) + 1;
    const count = unsigned(bytes, 1, width);
    if (id >= count) throw new Error(`a variant uses name ${id} of ${count}`);
    const start = unsigned(bytes, 1 + (id + 1) * width, width);
    const end = unsigned(bytes, 1 + (id + 2) * width, width);
    return utf8Text(slice(bytes, 1 + (count + 2) * width + start, end - start));
  }

  #primitive(typeId: number, bytes: Uint8Array): unknown {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const format = this.#format;
    const as = (type: LeafType, stored: unknown): unknown =>
      leafDecoder(type, format)?.(stored) ?? stored;
    switch (typeId) {
      case 0:
        return null;
      case 1:
        return true;
      case 2:
        return false;
      case 3:
        return view.getInt8(0);
      case 4:
        return view.getInt16(0, true);
      case 5:
        return view.getInt32(0, true);
      case 6:
      case 17: // A time of day in microseconds.
        return as({ kind: 'integer' }, view.getBigInt64(0, true));
      case 7:
        return view.getFloat64(0, true);
      case 8:
      case 9:
      case 10: {
        const bigEndian = slice(bytes, 1, 4 << (typeId - 8)).toReversed();
        return as({ kind: 'decimal', scale: view.getUint8(0), precision: 0 }, bigEndian);
      }
      case 11:
        return as({ kind: 'date' }, view.getInt32(0, true));
      case 12:
      case 13:
        return as({ kind: 'timestamp', digits: 6 }, view.getBigInt64(0, true));
      case 14:
        return view.getFloat32(0, true);
      case 15:
        return format.binary(slice(bytes, 4, view.getUint32(0, true)));
      case 16:
        return format.text(slice(bytes, 4, view.getUint32(0, true)));
      case 18:
      case 19:
        return as({ kind: 'timestamp', digits: 9 }, view.getBigInt64(0, true));
      case 20:
        return uuidText(slice(bytes, 0, 16));
      default:
        throw new ParquetError('unsupported', `has a variant of the unknown type ${typeId}`);
    }
  }
}

function slice(bytes: Uint8Array, start: number, length: number): Uint8Array {
  if (length < 0 || start + length > bytes.length) throw new Error('a variant is truncated');
  return bytes.subarray(start, start + length);
}

/** A little-endian integer of `width` bytes. */
function unsigned(bytes: Uint8Array, start: number, width: number): number {
  return slice(bytes, start, width).reduceRight((value, byte) => value * 256 + byte, 0);
}
