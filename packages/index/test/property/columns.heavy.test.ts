import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Filter, openBitmapIndex } from '../../src/bitmap.ts';
import {
  encodeParquet,
  openParquet,
  type ParquetFile,
  type ScanOptions,
  type WriteParquetOptions,
  writeParquet,
} from '../../src/parquet.ts';
import { codeOf } from '../failure.ts';

async function encoded(rows: readonly object[], options: WriteParquetOptions): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for await (const piece of encodeParquet(rows, options)) pieces.push(piece);
  return Buffer.concat(pieces);
}

async function rowsOf(
  file: ParquetFile,
  options?: ScanOptions,
): Promise<Record<string, unknown>[]> {
  const rows: Record<string, unknown>[] = [];
  for await (const batch of file.rows(options)) rows.push(...batch);
  return rows;
}

const VALUES = {
  name: fc.constantFrom(
    '',
    'a',
    'b',
    '\uff5e',
    '😀',
    'a long name with a tail',
    'a long name with a tip',
  ),
  size: fc.constantFrom(-1e300, -2.5, -1, 0, 1, 7, Number.POSITIVE_INFINITY),
};
type Value = string | number;
const order = (a: Value, b: Value): number =>
  typeof a === 'string'
    ? Buffer.compare(Buffer.from(a), Buffer.from(b as string))
    : Number(a > (b as number)) - Number(a < (b as number));
const HOLDS = { eq: [0], ne: [-1, 1], gt: [1], gte: [0, 1], lt: [-1], lte: [-1, 0] };

it('bitmaps and Parquet scans select the rows that a loop does', async () => {
  const row = fc.record({ name: fc.option(VALUES.name), size: fc.option(VALUES.size) });
  const operator = fc.constantFrom(...(Object.keys(HOLDS) as (keyof typeof HOLDS)[]));
  const tests = fc.record(
    { name: fc.tuple(operator, VALUES.name), size: fc.tuple(operator, VALUES.size) },
    { requiredKeys: [] },
  );
  const property = fc.property(
    fc.array(row, { maxLength: 30, size: 'max' }),
    fc.array(tests, { maxLength: 2 }),
    async (drawn, any) => {
      const rows = drawn.map((each, at) => ({ ...each, id: `${at}` }));
      const index = await openBitmapIndex({
        store: new MemoryStore(),
        name: 'b',
        columns: ['name', 'size'],
      });
      await index.write(rows.map((value) => ({ type: 'put', id: value.id, value })));
      const file = await openParquet(
        await encoded(rows, {
          schema: { id: 'string', name: 'string', size: 'double' },
          rowGroupRows: 3,
        }),
      );
      const check = async (
        where: Filter,
        test: (row: (typeof rows)[number]) => boolean,
      ): Promise<void> => {
        const ids = rows.filter(test).map(({ id }) => id);
        expect(index.where(where)).toEqual({ ids, total: ids.length });
        expect(index.where(where, { offset: 2, limit: 2 }).ids).toEqual(ids.slice(2, 4));
        expect(await rowsOf(file, { columns: ['id'], where })).toEqual(ids.map((id) => ({ id })));
      };
      const where = any.map((all) =>
        Object.fromEntries(
          Object.entries(all).map(([column, [op, value]]) => [column, { [op]: value }]),
        ),
      );
      await check(where, (each) =>
        any.some((all) =>
          Object.entries(all).every(([column, [op, operand]]) => {
            const value = each[column as 'name' | 'size'];
            return value !== null && HOLDS[op].includes(order(value, operand));
          }),
        ),
      );
      await check(
        { name: { in: ['a', null] }, size: { ne: null } },
        ({ name, size }) => (name ?? 'a') === 'a' && size !== null,
      );
    },
  );
  await fc.assert(property, { numRuns: 50 });
});

it('counts are grouped in order of value, and malformed filters get a typed error', async () => {
  const index = await openBitmapIndex({ store: new MemoryStore(), name: 'b', columns: ['v'] });
  await index.write(
    ['x', 2, -0, 0, -3, true, undefined].map((v, at) => ({
      type: 'put',
      id: `${at}`,
      value: { v },
    })),
  );
  const counts = index.countBy('v', {}).map(({ value, count }) => `${value}:${count}`);
  expect(counts).toEqual(['null:1', 'true:1', '-3:1', '0:2', '2:1', 'x:1']);
  expect(index.count({ v: { gte: 0 } })).toBe(3);
  for (const filter of [
    undefined,
    { w: 1 },
    { v: undefined },
    { v: {} },
    { v: [1] },
    { v: { like: 'x' } },
    { v: { gt: null } },
    { v: Number.NaN },
  ]) {
    expect(await codeOf(() => index.count(filter as never))).toBe('INDEX_INVALID_QUERY');
  }
  expect(await codeOf(() => index.count({ v: { in: new Array(1_001).fill(1) } }))).toBe(
    'INDEX_QUERY_LIMIT',
  );
  expect(await codeOf(() => index.count({ v: { ne: 1 } }, { maxBitmaps: 2 }))).toBe(
    'INDEX_QUERY_LIMIT',
  );
  expect(await codeOf(() => index.put('a', { v: {} }))).toBe('INDEX_INVALID_VALUE');
});

const schema = {
  s: 'string',
  i: 'int32',
  l: 'int64',
  d: 'double',
  b: 'boolean',
  t: 'timestamp',
  y: 'bytes',
} as const;
const rowAt = (i: number) => ({
  s: `s${i % 3}`,
  i,
  l: 2n ** 60n + BigInt(i),
  d: i / 3,
  b: i % 2 === 0,
  t: new Date(i * 1e3),
  y: Uint8Array.of(255, i),
});
const ROWS = Array.from({ length: 40 }, (_, at) => rowAt(at));

it('a file holds every type, and a scan skips row groups', async () => {
  const target = { fileSystem: new MemoryFileSystem(), path: '/rows.parquet' };
  await writeParquet(target, ROWS, { schema, rowGroupRows: 10 });
  await using file = await openParquet(target);
  expect(
    await rowsOf(file, { where: { t: { gte: new Date(12_000) }, l: { lt: 2n ** 60n + 14n } } }),
  ).toEqual(ROWS.slice(12, 14));
  expect(file.status()).toEqual({ rowGroupsRead: 1, rowGroupsSkipped: 3 });
  expect(await codeOf(() => file.scan({ where: { i: '1' } }))).toBe('INDEX_INVALID_QUERY');
  expect(
    await codeOf(async () => rowsOf(await openParquet(target, { maxRowGroupValues: 9 }))),
  ).toBe('INDEX_TOO_LARGE');
});

it('a failed write leaves the former file', async () => {
  const target = { fileSystem: new MemoryFileSystem(), path: '/rows.parquet' };
  await writeParquet(target, ROWS, { schema });
  expect(await codeOf(() => writeParquet(target, [{ i: 2 ** 31 }], { schema }))).toBe(
    'INDEX_INVALID_VALUE',
  );
  expect(await codeOf(() => writeParquet(target, [], { schema: { a: 'text' as never } }))).toBe(
    'INDEX_INVALID_SCHEMA',
  );
  expect([target.fileSystem.list('/'), (await openParquet(target)).rowCount]).toEqual([
    ['rows.parquet'],
    40,
  ]);
});

it('a damaged file is read or rejected with a typed error, and a failing source is not called damaged', async () => {
  const bytes = await encoded(ROWS, { schema });
  const read = (source: Parameters<typeof openParquet>[0]) =>
    codeOf(async () => rowsOf(await openParquet(source)));
  for (const length of [0, 3, 100, bytes.length - 1])
    expect(await read(bytes.subarray(0, length))).toBe('INDEX_INVALID_FILE');
  const footer = bytes.length - 8 - Buffer.from(bytes).readUInt32LE(bytes.length - 8);
  // Without our name in the footer the checksums do not apply, as for another writer's file.
  const foreign = Buffer.from(bytes);
  foreign.write('#', foreign.lastIndexOf('@ds/index'));
  const property = fc.property(fc.nat(bytes.length - 1), fc.nat(255), async (at, byte) => {
    const damaged = new Uint8Array(bytes).with(at, byte);
    if ((await read(damaged)) === 'no error' && at < footer)
      expect(await rowsOf(await openParquet(damaged))).toEqual(ROWS);
    for (const file of [damaged, new Uint8Array(foreign).with(at, byte)])
      expect(await read(file)).toMatch(/^(no error|INDEX_)/);
  });
  await fc.assert(property);
  expect(
    await read({
      size: 99,
      read: () => Promise.reject(Object.assign(new Error('down'), { code: 'DOWN' })),
    }),
  ).toBe('DOWN');
});
