/** The decompressors of Parquet's codecs. Each is loaded when a file first needs it. */
import { ParquetError } from './errors.ts';

/** @param length of the result, from the page header */
export type Decompress = (bytes: Uint8Array, length: number) => Uint8Array;
/** By the name of the codec, such as `GZIP`. */
export type Decompressors = Readonly<Record<string, Decompress>>;

const PORTABLE = {
  GZIP: 'decompressGzip',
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
  if (codec === 'ZSTD') {
    const { decompress } = await import('fzstd');
    return (bytes, length) => {
      // fzstd tests `output == 1`, which would otherwise format every byte as text.
      const output = Object.assign(new Uint8Array(length), { valueOf: () => Number.NaN });
      return decompress(bytes, output).subarray();
    };
  }
  if (Object.hasOwn(PORTABLE, codec)) {
    return (await import('hyparquet-compressors'))[PORTABLE[codec as keyof typeof PORTABLE]];
  }
  throw new ParquetError(
    'unsupported',
    `has ${codec} compression, which is not supported: export it with Snappy, Zstandard or gzip`,
  );
}
