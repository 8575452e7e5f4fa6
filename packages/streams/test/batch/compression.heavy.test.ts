import { gunzipSync, gzipSync } from 'node:zlib';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { collectDataset, dataset, runDataset } from '../../src/batch.ts';
import { MemoryObjects } from './memory-objects.ts';

const job = dataset('in', { columns: { n: 'number' } }).map(({ n }) => n);

async function read(key: string, content: Uint8Array): Promise<unknown[]> {
  const objects = new MemoryObjects({ [key]: content });
  const options = { inputs: { in: key }, objects, splitBytes: 8, scratch: new MemoryStore() };
  return (await collectDataset({ job, ...options })).rows;
}

/** A Zstandard frame of one raw block (RFC 8878, section 3.1.1). */
function zstd(text: string): Buffer {
  const header = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, 0, 0, 0, 0]);
  header.writeUIntLE((text.length << 3) | 1, 6, 3);
  return Buffer.concat([header, Buffer.from(text)]);
}

const CODECS = [
  ['gz', (text: string): Buffer => gzipSync(text)],
  ['zst', zstd],
] as const;

it.each(CODECS)('.%s files are read whole, also if concatenated', async (extension, compress) => {
  const lines = Buffer.concat([compress('{"n":1}\n{"n"'), compress(':2}\n')]);
  expect(await read(`a.jsonl.${extension}`, lines)).toEqual([1, 2]);
  expect(await read('named-as-text.jsonl', lines)).toEqual([1, 2]);
  expect(await read(`a.csv.${extension}`, compress('n\n1\n2\n'))).toEqual([1, 2]);
  expect(await read(`a.json.${extension}`, compress('[{"n":1}]'))).toEqual([1]);
});

it.each(CODECS)('a truncated .%s file never passes as complete', async (extension, compress) => {
  const file = compress('n\n1\n2\n3\n4\n');
  for (let length = 4; length < file.length; length += 1) {
    await expect(read(`a.csv.${extension}`, file.subarray(0, length))).rejects.toMatchObject({
      code: 'STREAMS_INVALID_INPUT',
      message: expect.stringContaining('compression is damaged or truncated'),
    });
  }
});

it('damage to a Zstandard file with a checksum never yields other rows', async () => {
  // Written by the zstd command.
  const hex =
    '28b52ffd0458f101006e0a313030300a313030370a313031340a313032310a313032380a31' +
    '3033350a313034320a313034390a313035360a313036330a313037300a313037370a28f78152';
  const file = Buffer.from(hex, 'hex');
  const rows = Array.from({ length: 12 }, (_, at) => 1_000 + 7 * at);
  const skippable = Buffer.from('5a2a4d1802000000ffff', 'hex');
  expect(await read('a.csv.zst', Buffer.concat([file, skippable]))).toEqual(rows);
  for (let at = 6; at < file.length; at += 1) {
    const damaged = Buffer.from(file);
    damaged[at]! ^= 1;
    const result = await read('a.csv.zst', damaged).catch((error: Error) => error);
    if (result instanceof Error) expect(result.message).toContain('compression is damaged');
    else expect(result).toEqual(rows);
  }
});

/** A frame with this header, of `count` blocks that each repeat a line feed 128 Ki times. */
function blankLines(header: string, count: number): Buffer {
  return Buffer.from(`28b52ffd${header}${'0200100a'.repeat(count - 1)}0300100a`, 'hex');
}

it('a Zstandard frame must have the size that it declares', async () => {
  expect(await read('a.jsonl.zst', blankLines('803800000200', 1))).toEqual([]);
  await expect(read('a.jsonl.zst', blankLines('803800000400', 1))).rejects.toThrow(
    /damaged or truncated .a frame has 131072 of 262144 bytes/,
  );
});

it.each([
  ['013807', /needs the dictionary 7, which is not supported/],
  ['00a8', /a window of 2048 MiB, which is not supported/],
])('the intact Zstandard header %s is rejected with its cause', async (header, cause) => {
  await expect(read('a.jsonl.zst', blankLines(header, 1))).rejects.toThrow(cause);
});

it.each([
  ['a.csv.bz2', '425a6839314159265359c1c080e2', /compressed with bzip2/],
  ['a.jsonl.xz', 'fd377a585a000004e6d6', /compressed with xz/],
  ['a.csv', '504b0304140000000800', /ZIP archive/],
  ['a.jsonl', '504152311500152415', /a Parquet file, not text/],
])('%s is rejected as what it is', async (key, hex, cause) => {
  await expect(read(key, Buffer.from(hex, 'hex'))).rejects.toThrow(cause);
});

it('an output is compressed if its name says so', async () => {
  const objects = new MemoryObjects({ 'in.csv': 'n\n1\n' });
  const options = { job, inputs: { in: 'in.csv' }, objects, scratch: new MemoryStore() };
  await runDataset({ ...options, output: 'out.jsonl.gz' });
  expect(`${gunzipSync(objects.bytes('out.jsonl.gz')!)}`).toBe('1\n');
  await expect(runDataset({ ...options, output: 'out.jsonl.xz' })).rejects.toThrow(
    /only with gzip/,
  );
});
