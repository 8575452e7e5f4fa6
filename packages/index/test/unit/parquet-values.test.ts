import { gzipSync } from 'node:zlib';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { expect, it } from 'vitest';
import {
  type Filter,
  type OpenParquetOptions,
  openParquet,
  PreciseDate,
} from '../../src/parquet.ts';

type WriteOptions = Parameters<typeof parquetWriteBuffer>[0];
type Element = NonNullable<WriteOptions['schema']>[number];

/** A file whose one column `a` has the first element, with the others below it. */
function fileOf(elements: Partial<Element>[], data: unknown[], more?: Partial<WriteOptions>) {
  const schema = [
    { name: 'root', num_children: 1 },
    ...elements.map((each) => ({ name: 'a', repetition_type: 'OPTIONAL' as const, ...each })),
  ];
  return Buffer.from(parquetWriteBuffer({ columnData: [{ name: 'a', data }], schema, ...more }));
}

async function valuesOf(file: Uint8Array, where: Filter = {}, options?: OpenParquetOptions) {
  const values: unknown[] = [];
  for await (const rows of (await openParquet(file, options)).rows({ where })) {
    values.push(...rows.map(({ a }) => a));
  }
  return values;
}

it('a FLOAT is compared with the nearest FLOAT, and NaN is above every number', async () => {
  const file = fileOf([{ type: 'FLOAT' }], [4.5, 4.7, 4.9, Number.NaN]);
  expect(await valuesOf(file, { a: 4.7 })).toEqual([Math.fround(4.7)]);
  expect(await valuesOf(file, { a: { lt: 4.7 } })).toEqual([4.5]);
  expect(await valuesOf(file, { a: { gt: 4.7 } })).toEqual([Math.fround(4.9), Number.NaN]);
});

it('a timestamp keeps its microseconds, in results and in filters', async () => {
  const file = fileOf([{ type: 'INT64', converted_type: 'TIMESTAMP_MICROS' }], [-1n, 0n, 1n]);
  expect(JSON.stringify(await valuesOf(file))).toBe(
    '["1969-12-31T23:59:59.999999Z","1970-01-01T00:00:00.000Z","1970-01-01T00:00:00.000001Z"]',
  );
  expect(await valuesOf(file, { a: new Date(0) })).toStrictEqual([new Date(0)]);
  expect(await valuesOf(file, { a: new PreciseDate(1n) })).toEqual([]);
  const [later, ...others] = await valuesOf(file, { a: { gte: new PreciseDate(1n) } });
  expect([(later as PreciseDate).epochNanoseconds, others]).toEqual([1_000n, []]);
});

const SPARK_DECIMAL = {
  type: 'FIXED_LEN_BYTE_ARRAY',
  type_length: 16,
  converted_type: 'DECIMAL',
  precision: 38,
  scale: 18,
} as const;

it('a decimal that a number cannot hold is refused, unless readAs says how to read it', async () => {
  const third = 10n ** 18n / 3n;
  const data = [1999n * 10n ** 16n, third, null, -third];
  const file = fileOf([SPARK_DECIMAL], data, { rowGroupSize: 2 });
  await expect(valuesOf(file)).rejects.toMatchObject({
    code: 'INDEX_INEXACT_VALUE',
    message: expect.stringMatching(/'a' has 0\.3{18}, .*readAs/),
  });
  expect(await valuesOf(file, {}, { readAs: { a: 'number' } })).toContain(1 / 3);
  const texts = await valuesOf(file, {}, { readAs: { a: 'string' } });
  expect(texts).toContain('-0.333333333333333333');
});

it('a decimal is filtered with all its digits', async () => {
  const type = { type: 'INT64', converted_type: 'DECIMAL', precision: 18, scale: 2 } as const;
  const file = fileOf([type], [10n ** 17n + 1n, 10n ** 17n + 2n]);
  const where = { a: { gt: '1000000000000000.015' } };
  expect(await valuesOf(file, where, { readAs: { a: 'string' } })).toEqual(['1000000000000000.02']);
  expect(await valuesOf(file, {}, { readAs: { a: 'number' } })).toEqual([1e15, 1e15]);
});

it('the keys of a map stay distinct', async () => {
  const mapOf = (key: Partial<Element>, keys: unknown[]) =>
    fileOf(
      [
        { converted_type: 'MAP', num_children: 1 },
        { name: 'key_value', repetition_type: 'REPEATED', num_children: 2 },
        { name: 'key', repetition_type: 'REQUIRED', ...key },
        { name: 'value', type: 'INT32' },
      ],
      [new Map(keys.map((each, at) => [each, at]))],
    );
  const times = mapOf({ type: 'INT64', converted_type: 'TIMESTAMP_MILLIS' }, [1n, 2n]);
  expect(await valuesOf(times)).toEqual([
    { '1970-01-01T00:00:00.001Z': 0, '1970-01-01T00:00:00.002Z': 1 },
  ]);
  const names = mapOf({ type: 'BYTE_ARRAY', converted_type: 'UTF8' }, ['__proto__']);
  expect(JSON.stringify(await valuesOf(names))).toBe('[{"__proto__":0}]');
});

it('an interval has months, days and milliseconds', async () => {
  const type = {
    type: 'FIXED_LEN_BYTE_ARRAY',
    type_length: 12,
    converted_type: 'INTERVAL',
  } as const;
  const stored = Buffer.from('010000000200000000000080', 'hex');
  expect(await valuesOf(fileOf([type], [stored], { statistics: false }))).toEqual([
    { months: 1, days: 2, milliseconds: 2 ** 31 },
  ]);
});

it('a UUID is found in either letter case', async () => {
  const id = '018bcfe5-6800-7abc-87ff-ffffffffffff';
  const type = { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16 } as const;
  const file = fileOf([{ ...type, logical_type: { type: 'UUID' } }], [id]);
  expect(await valuesOf(file, { a: id.toUpperCase() })).toEqual([id]);
});

it('a string that is not UTF-8 is refused by name, and can be read as bytes', async () => {
  const type = { type: 'BYTE_ARRAY', converted_type: 'UTF8' } as const;
  const file = fileOf([type], ['zzz'], { codec: 'UNCOMPRESSED' });
  file[file.indexOf('zzz')] = 0xff;
  await expect(valuesOf(file)).rejects.toThrow(/'a' holds bytes that are not UTF-8/);
  expect(await valuesOf(file, {}, { readAs: { a: 'bytes' } })).toEqual([
    Uint8Array.of(0xff, 0x7a, 0x7a),
  ]);
});

const compressed = (codec: 'GZIP' | 'LZO') =>
  fileOf([{ type: 'INT32' }], [7], { codec, compressors: { [codec]: gzipSync } });

it('gzip needs no setup', async () => {
  expect(await valuesOf(compressed('GZIP'))).toEqual([7]);
});

it.each<[RegExp, Uint8Array]>([
  [/'a' has LZO compression/, compressed('LZO')],
  [/is encrypted/, Buffer.from('PARE\0\0\0\0\0\0\0\0PARE')],
  [/not Parquet: it is compressed with gzip/, gzipSync(compressed('GZIP'))],
  [/not Parquet: it does not start with PAR1/, Buffer.from('a,b\n1,2\n')],
  [/Git LFS pointer/, Buffer.from('version https://git-lfs.github.com/spec/v1\n')],
  [/is HTML or XML/, Buffer.from('<!DOCTYPE html><title>Sign in</title>')],
  [/white space after its footer/, Buffer.concat([compressed('GZIP'), Buffer.from('\r\n')])],
  [/is empty/, new Uint8Array()],
])('an intact file is not called damaged: %s', async (cause, file) => {
  const error = (await valuesOf(file).catch((error: unknown) => error)) as Error;
  expect(error).toMatchObject({
    code: 'INDEX_INVALID_FILE',
    message: expect.stringMatching(cause),
  });
  expect(error.message).not.toMatch(/damaged|truncated/);
});

it('a value in a row that the filter excludes causes no refusal', async () => {
  const type = { type: 'INT64', converted_type: 'DECIMAL', precision: 18, scale: 2 } as const;
  const decimals = fileOf([type], [10n ** 17n + 1n, 150n, null]);
  expect(await valuesOf(decimals, [{ a: { lt: 2 } }, { a: null }])).toEqual([1.5, null]);
  await expect(valuesOf(decimals, { a: { gt: 1 } })).rejects.toThrow(/cannot hold exactly/);
  const text = { type: 'BYTE_ARRAY', converted_type: 'UTF8' } as const;
  const strings = fileOf([text], ['zzz', 'good'], { codec: 'UNCOMPRESSED' });
  strings[strings.indexOf('zzz')] = 0xff;
  expect(await valuesOf(strings, { a: 'good' })).toEqual(['good']);
  await expect(valuesOf(strings, { a: { ne: 'good' } })).rejects.toMatchObject({
    code: 'INDEX_INEXACT_VALUE',
    message: expect.stringMatching(/'a' holds bytes that are not UTF-8; .*readAs/),
  });
});

it('a gzip page that fails its checksum is damaged, and one of two members is not', async () => {
  const type = { type: 'BYTE_ARRAY', converted_type: 'UTF8' } as const;
  const gzipped = (GZIP: (page: Uint8Array) => Uint8Array) =>
    fileOf([type], ['zzz'], { codec: 'GZIP', compressors: { GZIP } });
  const file = gzipped((page) => gzipSync(page, { level: 0 }));
  file.write('y', file.indexOf('zzz'));
  await expect(valuesOf(file)).rejects.toThrow(/'a' is damaged .*gzip checksum/);
  expect(await valuesOf(gzipped(inTwoParts(gzipSync)))).toEqual(['zzz']);
});

it('a Zstandard page may have several frames', async () => {
  // One raw block, in a frame that declares its size (RFC 8878, section 3.1.1).
  const frameOf = (part: Uint8Array) =>
    Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0x20, part.length, (part.length << 3) | 1, 0, 0, ...part);
  const options = { codec: 'ZSTD', compressors: { ZSTD: inTwoParts(frameOf) } } as const;
  expect(await valuesOf(fileOf([{ type: 'INT32' }], [7], options))).toEqual([7]);
});

function inTwoParts(compress: (part: Uint8Array) => Uint8Array) {
  return (page: Uint8Array) =>
    Buffer.concat([compress(page.subarray(0, 3)), compress(page.subarray(3))]);
}

/** Replaces the one occurrence of some bytes, given in hexadecimal. */
function patched(file: Buffer, from: string, to: string): Buffer {
  const at = file.indexOf(from, 0, 'hex');
  expect([at >= 0, file.lastIndexOf(from, file.length, 'hex')]).toEqual([true, at]);
  file.write(to, at, 'hex');
  return file;
}

it("Spark's INT96 is exact, also with negative nanoseconds and after its overflow", async () => {
  const stored = [1_000_001n, -(10n ** 18n), 9_089_380_393_200_000_000n].map((micros) => {
    const dayMicros = 86_400_000_000n;
    const julian = BigInt.asIntN(64, micros + 2_440_588n * dayMicros);
    const bytes = Buffer.alloc(12);
    bytes.writeBigInt64LE((julian % dayMicros) * 1_000n);
    bytes.writeInt32LE(Number(julian / dayMicros), 8);
    return bytes;
  });
  const type = { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 12 } as const;
  const file = fileOf([type], stored, { statistics: false });
  // The writer has no INT96, so the type is changed in the schema and in the chunk.
  patched(patched(file, '150e1518', '1506'), '1c150e19', '1c1506');
  expect(await valuesOf(file, {}, { readAs: { a: 'string' } })).toEqual([
    '1970-01-01T00:00:01.000001000Z',
    new Date(-1e15).toISOString().replace('Z', '000000Z'),
    '+290000-12-30T23:00:00.000000000Z',
  ]);
});

it('a footer may leave the total of its rows at zero', async () => {
  const file = patched(fileOf([{ type: 'INT32' }], [7]), '001602191c', '001600');
  expect(await valuesOf(file)).toEqual([7]);
});

it('a unit or an encoding of a later version is not called damage', async () => {
  const logical_type = { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: 'NANOS' } as const;
  const unit = patched(fileOf([{ type: 'INT64', logical_type }], [1n]), '8c111c3c', '8c111c9c');
  await expect(valuesOf(unit)).rejects.toThrow(/^the footer has an unknown time unit/);
  const encoding = patched(
    fileOf([{ type: 'INT32' }], [7]),
    '1502150015021500',
    '150215001502157e',
  );
  await expect(valuesOf(encoding)).rejects.toThrow(/^the column 'a' has an unknown encoding/);
});

it('a variant that is both shredded and not is damaged', async () => {
  // The writer would encode a top-level variant itself.
  const struct = [
    { num_children: 1 },
    { name: 'variant', logical_type: { type: 'VARIANT' }, num_children: 3 },
    { name: 'metadata', type: 'BYTE_ARRAY', repetition_type: 'REQUIRED' },
    { name: 'value', type: 'BYTE_ARRAY' },
    { name: 'typed_value', type: 'INT32' },
  ] satisfies Partial<Element>[];
  const variant = { metadata: Uint8Array.of(1, 0, 0), value: Uint8Array.of(4), typed_value: 7 };
  await expect(valuesOf(fileOf(struct, [{ variant }]))).rejects.toThrow(/two values/);
});
