/** The decompressors of Parquet's codecs. Each is loaded when a file first needs it. */
import { isErrorOf } from '../copies.ts';
import { crc32 } from '../encoding/crc32.ts';
import { ParquetError } from './errors.ts';

/** @param length of the result, from the page header */
export type Decompress = (bytes: Uint8Array, length: number) => Uint8Array;
/** By the name of the codec, such as `GZIP`. */
export type Decompressors = Readonly<Record<string, Decompress>>;

const PORTABLE = {
  BROTLI: 'decompressBrotli',
  LZ4: 'decompressLz4',
  LZ4_RAW: 'decompressLz4Raw',
} as const;

/** Returns `given`, with a decompressor for `codec` if hyparquet needs one. */
export async function withCodec(given: Decompressors, codec: string): Promise<Decompressors> {
  if (codec === 'UNCOMPRESSED' || codec === 'SNAPPY' || Object.hasOwn(given, codec)) return given;
  return { ...given, [codec]: await load(codec) };
}

async function load(codec: string): Promise<Decompress> {
  if (codec === 'ZSTD') return loadZstandard();
  if (codec === 'GZIP') return loadGzip();
  if (Object.hasOwn(PORTABLE, codec)) {
    const library = await import('hyparquet-compressors');
    const decompress = library[PORTABLE[codec as keyof typeof PORTABLE]];
    // A column of nulls has an empty dictionary page, whose LZ4 block the library rejects.
    return (bytes, length) => (length === 0 ? new Uint8Array() : decompress(bytes, length));
  }
  throw new ParquetError(
    'unsupported',
    `has ${codec} compression, which is not supported: export it with Snappy, Zstandard or gzip`,
  );
}

async function loadZstandard(): Promise<Decompress> {
  const { decompress } = await import('fzstd');
  return (bytes, length) => {
    // fzstd tests `output == 1`, which would otherwise format every byte as text.
    const output = Object.assign(new Uint8Array(length), { valueOf: () => Number.NaN });
    try {
      return decompress(bytes, output).subarray();
    } catch (error) {
      if (!isErrorOf(error, RangeError)) throw error;
      // A page may have several frames, which fzstd can join only in a buffer of its own.
      return decompress(bytes);
    }
  };
}

/** The library ignores a member's trailer: the CRC-32 and the size of its content (RFC 1952). */
async function loadGzip(): Promise<Decompress> {
  const { decompressGzip } = await import('hyparquet-compressors');
  return (bytes, length) => {
    const page = decompressGzip(bytes, length);
    const trailer = new DataView(bytes.buffer, bytes.byteOffset + bytes.length - 8, 8);
    // A page rarely has several members. Only the last one can be found without decoding them.
    const start = length - trailer.getUint32(4, true);
    if (start >= 0 && crc32(page, start, length) === trailer.getUint32(0, true)) return page;
    throw new Error('a page fails its gzip checksum');
  };
}
