import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { withCodec } from '../../src/parquet/compression.ts';

it.each([
  ['LZ4_RAW', [0]],
  ['LZ4', [0]],
  ['LZ4', [0, 0, 0, 0, 0, 0, 0, 1, 0]],
  ['BROTLI', [0x3b]],
  ['GZIP', [...gzipSync('')]],
  ['ZSTD', [0x28, 0xb5, 0x2f, 0xfd, 0x20, 0, 1, 0, 0]],
])('the empty dictionary page of a column of nulls is read with %s: %j', async (codec, page) => {
  const decompress = (await withCodec({}, codec))[codec]!;
  expect(decompress(Uint8Array.from(page), 0)).toHaveLength(0);
});
