import { readFileSync } from 'node:fs';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { describe, expect, it } from 'vitest';
import {
  collectDataset,
  dataset,
  type InputOptions,
  type RunDatasetOptions,
  runDataset,
} from '../../src/batch.ts';
import { jsonLines, MemoryObjects } from './memory-objects.ts';

function read(
  key: string,
  content: string | Uint8Array,
  options: InputOptions = {},
  splitBytes = 1e6,
) {
  const objects = new MemoryObjects({ [key]: content });
  return collectDataset({
    job: dataset('in', options),
    inputs: { in: key },
    objects,
    splitBytes,
    scratch: new MemoryStore(),
  });
}

const columns = { city: 'string', price: 'number' } as const;
const UTF_16 = { encoding: 'utf-16le' };
const cities = [
  { city: 'Köln', price: 1.5 },
  { city: 'Oslo', price: null },
];

describe('files as people save them', () => {
  it.each<[string, string | Uint8Array, InputOptions?]>([
    ['a.csv', 'city,price\nKöln,1.5\nOslo,\n'],
    ['a.csv', '\ufeff"Price","id","City"\r\n 1.50 ,1,"Köln"\r\n\r\n,2,Oslo'],
    ['a.csv', 'city|price\rKöln|15e-1\rOslo|NA\r', { nullText: 'NA' }],
    ['a.csv', 'Prices;\n\ncity;price\nKöln;1,5\nOslo;\n', { decimalSeparator: ',' }],
    ['a.csv', 'Köln;1.5\nOslo;\n', { header: false }],
    ['a.TSV', Buffer.from('\ufeffcity\tprice\r\nKöln\t1.5\r\nOslo\t\r\n', 'utf16le'), UTF_16],
    ['a.csv', Buffer.from('city,price\nKöln,1.5\nOslo,', 'latin1'), { encoding: 'windows-1252' }],
    ['a.jsonl', '\ufeff{"city":"Köln","price":"1.5"}\r\n\r\n{"City":"Oslo"}'],
    ['a.ndjson', Buffer.from(`\ufeff${jsonLines(cities)}`, 'utf16le'), UTF_16],
    ['a.json', JSON.stringify(cities, null, 2)],
    ['a.txt', jsonLines(cities).replaceAll('\n', '\r'), { format: 'jsonl' }],
  ])('%s is read (%#)', async (key, content, options) => {
    expect((await read(key, content, { columns, ...options }, 20)).rows).toEqual(cities);
  });

  it.each<[string, string | Uint8Array, RegExp, InputOptions?]>([
    ['a.csv', 'city,price\n', /declare the columns/, { columns: undefined }],
    ['a.csv', 'city,cost\na,1\n', /no column 'price'; the columns are 'city', 'cost'/],
    ['a.csv', 'city,price,price\na,1,2\n', /several columns are named 'price'/],
    ['a.csv', 'city;price\na;1\nb;1,5\n', /line 3: .*"1,5".*decimalSeparator: ','/],
    ['a.csv', 'city;price\na;1.234\n', /may group thousands/],
    ['a.csv', 'city,price\na,0x10\n', /not a number/],
    ['a.csv', 'city,price\na,9007199254740993\n', /cannot hold exactly/],
    ['a.csv', 'city,price\na,1,2\n', /line 2: record 1 has 3 fields/],
    ['a.csv', 'city,price\n"a,1\n', /inside a quoted field/],
    [
      'a.csv',
      Buffer.from('city,price\nKöln,1\n', 'latin1'),
      /line 2 .* not valid UTF-8.*--encoding/,
    ],
    ['a.jsonl', Buffer.from(jsonLines(cities), 'utf16le'), /--encoding/],
    ['a.csv', 'at\n01/02/2024\n', /ISO 8601/, { columns: { at: 'timestamp' } }],
    ['a.csv', 'at\n2023-02-30\n', /ISO 8601/, { columns: { at: 'timestamp' } }],
    ['a.jsonl', `${jsonLines([...cities, ...cities])}\n{"city":\n`, /line 6: this is not one JSON/],
    ['a.jsonl', '{"price":9007199254740993}', /put it in quotes/],
    ['a.jsonl', '{"price":true}', /not a number/],
    ['a.parquet', 'city,price\n', /not Parquet/],
    ['a.xlsx', '', /format is unknown/],
  ])('%s is rejected with the cause (%#)', async (key, content, message, options) => {
    await expect(read(key, content, { columns, ...options }, 20)).rejects.toMatchObject({
      code: 'STREAMS_INVALID_INPUT',
      message: expect.stringMatching(new RegExp(`^${key}: .*${message.source}`)),
    });
  });

  it('skipped lines, totals, empty files and absent fields are reported', async () => {
    const titled = await read('a.csv', 'Prices\ncity,price\na,1\n', { columns });
    expect(titled.warnings).toEqual(["a.csv: line 1: skipped the title 'Prices'"]);
    expect(titled).toMatchObject({ rowsRead: 1, rowsSkipped: 1 });
    const summed = await read('a.csv', 'city,price\na,1\nTotal,1\n', { columns });
    expect(summed.warnings).toEqual([expect.stringContaining('line 3 looks like a total')]);
    expect((await read('a.csv', '', { columns })).warnings).toEqual(['a.csv: the file is empty']);
    const misspelled = await read('a.jsonl', '{"city":"a","prize":1}', { columns });
    expect(misspelled.warnings).toEqual([expect.stringContaining("the field 'price'")]);
  });

  it('a total is reported after empty cells, and after any number of other warnings', async () => {
    const total = expect.stringContaining('looks like a total');
    const indented = await read('a.csv', 'id,city,price\n1,a,1\n,Total,1\n', { columns });
    expect(indented.warnings).toEqual([total]);
    const joined = await read('a.csv', `${'city,price\na,1\n'.repeat(30)}Total,30\n`, { columns });
    expect([joined.warnings.length, joined.warnings.at(-1)]).toEqual([20, total]);
  });

  it('repeated headers are skipped and counted, unless an option keeps them', async () => {
    const text = 'a,b\na,b\n\n"a","b"\nx,y\n';
    const columns = { a: 'string' } as const;
    const skipped = await read('a.csv', text, { columns });
    expect(skipped).toMatchObject({ rows: [{ a: 'x' }], rowsSkipped: 2 });
    expect(skipped.warnings[0]).toMatch(/keepRepeatedHeaders/);
    const kept = await read('a.csv', text, { columns, keepRepeatedHeaders: true });
    expect(kept).toMatchObject({ rows: [{ a: 'a' }, { a: 'a' }, { a: 'x' }], rowsSkipped: 0 });
  });

  it("a row of empty cells is a record if it has the header's number of cells", async () => {
    const { rows, warnings } = await read('a.csv', ',\ncity,price\n,\n\na,1\n,\n', { columns });
    const empty = { city: '', price: null };
    expect(rows).toEqual([empty, { city: 'a', price: 1 }, empty]);
    expect(warnings).toEqual([expect.stringMatching(/line 3: rows of only empty cells .*\(2 in/)]);

    const single = await read('a.csv', '\n1\n\n', { columns: { a: 'number' }, header: false });
    expect(single.rows).toEqual([{ a: null }, { a: 1 }, { a: null }]);
  });

  it("a dataset's encoding takes precedence over the run's", async () => {
    const text = 'city,price\nKöln,1.5\n';
    const { rows } = await collectDataset({
      job: dataset('old', { columns }).join(dataset('new', { columns, encoding: 'utf8' }), {
        on: 'city',
      }),
      inputs: { old: 'old.csv', new: 'new.csv' },
      objects: new MemoryObjects({ 'old.csv': Buffer.from(text, 'latin1'), 'new.csv': text }),
      encoding: 'windows-1252',
      scratch: new MemoryStore(),
    });
    expect(rows).toEqual([[cities[0], cities[0]]]);
    expect(() => dataset('in', { encoding: 'ansi' })).toThrow(/encoding must be an encoding/);
  });

  it('a time has its offset, or else is UTC', async () => {
    const text = 'at\n2024-01-31 18:00\n2024-01-31T19:00:00.000+01\n2024-01-31T12:30-0530\n';
    const { rows } = await read('a.csv', text, { columns: { at: 'timestamp' } });
    expect(rows).toEqual(Array(3).fill({ at: Date.UTC(2024, 0, 31, 18) }));
  });
});

it('every JSON line is in exactly one split', async () => {
  const lines = fc.array(
    fc.tuple(
      fc.string({ unit: fc.constantFrom('a', 'é', '😀', '\n', '\u2028') }),
      fc.constantFrom('\n', '\r\n', '\n\n'),
    ),
  );
  const property = fc.property(
    lines,
    fc.integer({ min: 1, max: 30 }),
    fc.boolean(),
    async (all, splitBytes, isTrimmed) => {
      const text = all.map(([row, end]) => JSON.stringify(row) + end).join('');
      const { rows } = await read('a.jsonl', isTrimmed ? text.trimEnd() : text, {}, splitBytes);
      expect(rows).toEqual(all.map(([row]) => row));
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 25 });
});

it('a folder is read in order, without its markers', async () => {
  const objects = new MemoryObjects({
    'in/b.jsonl': '2',
    'in/a.jsonl': '1',
    'in/_SUCCESS': '',
    'inn.jsonl': '3',
  });
  const options = { job: dataset('in'), objects, scratch: new MemoryStore() };
  expect((await collectDataset({ ...options, inputs: { in: 'in/' } })).rows).toEqual([1, 2]);
  await expect(collectDataset({ ...options, inputs: { in: 'in' } })).rejects.toThrow(
    /must end in \//,
  );
});

it('Parquet is split by row group, and never rounds an integer', async () => {
  const columnData = [
    { name: 'id', data: [1n, null, 2n ** 60n + 1n], type: 'INT64' as const },
    { name: 'at', data: [new Date(5), new Date(6), null], type: 'TIMESTAMP' as const },
  ];
  const file = new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize: 1 }));
  await expect(read('a.parquet', file)).rejects.toThrow(/declare the column as 'string'/);
  expect(
    await read('a.parquet', file, { columns: { id: 'string', at: 'timestamp' } }, 1),
  ).toMatchObject({
    tasks: 3,
    rows: [
      { id: '1', at: 5 },
      { id: null, at: 6 },
      { id: '1152921504606846977', at: null },
    ],
  });
  await expect(read('a.parquet', file.subarray(0, -3))).rejects.toThrow(/truncated/);
});

it.each(['INT64', 'BYTE_ARRAY', 'FIXED_LEN_BYTE_ARRAY'] as const)(
  'a Parquet decimal in %s is exact text, or a number with the same integer part',
  async (type) => {
    const fileOf = (data: (bigint | null)[], scale: number) => {
      const length = type === 'FIXED_LEN_BYTE_ARRAY' && { type_length: 16 };
      const decimal = { converted_type: 'DECIMAL', precision: 18, scale } as const;
      const id = { name: 'id', type, repetition_type: 'OPTIONAL', ...decimal, ...length } as const;
      const schema = [{ name: 'root', num_children: 1 }, id];
      return new Uint8Array(parquetWriteBuffer({ columnData: [{ name: 'id', data }], schema }));
    };
    const ids = async (file: Uint8Array, options?: InputOptions) =>
      (await read('a.parquet', file, options)).rows.map(({ id }) => id);
    const text = { columns: { id: 'string' } } as const;
    const prices = fileOf([-5n, 0n, null, 10n ** 17n + 50n], 2);
    expect(await ids(prices)).toEqual([-0.05, 0, null, 1e15 + 0.5]);
    expect(await ids(prices, text)).toEqual(['-0.05', '0.00', null, '1000000000000000.50']);
    const keys = fileOf([2n ** 53n + 1n], 0);
    expect(await ids(keys, text)).toEqual(['9007199254740993']);
    await expect(ids(keys)).rejects.toThrow(/declare the column as 'string'/);
  },
);

it('a Parquet decimal that has only a logical type is scaled', async () => {
  const logical_type = { type: 'DECIMAL', precision: 9, scale: 2 } as const;
  const price = {
    name: 'price',
    type: 'INT32',
    repetition_type: 'REQUIRED',
    logical_type,
  } as const;
  const schema = [{ name: 'root', num_children: 1 }, price];
  const file = parquetWriteBuffer({ columnData: [{ name: 'price', data: [150] }], schema });
  expect((await read('a.parquet', new Uint8Array(file))).rows).toEqual([{ price: 1.5 }]);
});

describe.each(['INT64', 'BYTE_ARRAY', 'FIXED_LEN_BYTE_ARRAY'] as const)(
  'a Parquet decimal in %s inside a list, a struct or a map',
  (type) => {
    const optional = { repetition_type: 'OPTIONAL' } as const;
    const decimal = {
      ...({ type, converted_type: 'DECIMAL', precision: 18, scale: 2, ...optional } as const),
      ...(type === 'FIXED_LEN_BYTE_ARRAY' && { type_length: 16 }),
    };
    const schema: NonNullable<Parameters<typeof parquetWriteBuffer>[0]['schema']> = [
      { name: 'root', num_children: 1 },
      { name: 'order', num_children: 4, ...optional },
      { name: 'note', type: 'BYTE_ARRAY', ...optional },
      { name: 'total', ...decimal },
      { name: 'prices', converted_type: 'LIST', num_children: 1, ...optional },
      { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
      { name: 'element', ...decimal },
      { name: 'discounts', converted_type: 'MAP', num_children: 1, ...optional },
      { name: 'key_value', repetition_type: 'REPEATED', num_children: 2 },
      { name: 'key', ...decimal, repetition_type: 'REQUIRED' },
      { name: 'value', ...decimal },
    ];
    const orders = async (price: bigint, options?: InputOptions) => {
      const note = new TextEncoder().encode('né');
      const discounts = new Map([[-250n, 10n]]);
      const data = [{ note, total: -5n, prices: [price, null], discounts }, null];
      const file = parquetWriteBuffer({ columnData: [{ name: 'order', data }], schema });
      const { rows } = await read('a.parquet', new Uint8Array(file), options);
      return rows.map(({ order }) => order);
    };

    it('is a number if that has the same digits', async () => {
      expect(await orders(1999n)).toEqual([
        { note: 'né', total: -0.05, prices: [19.99, null], discounts: { '-2.50': 0.1 } },
        null,
      ]);
    });

    it('is otherwise rejected, and exact in a string column', async () => {
      const price = 10n ** 17n + 1n;
      await expect(orders(price)).rejects.toThrow(
        /'order' has 1000000000000000\.01, .*declare the column as 'string'/,
      );
      expect(await orders(price, { columns: { order: 'string' } })).toEqual([
        '{"note":"né","total":"-0.05","prices":["1000000000000000.01",null],"discounts":{"-2.50":"0.10"}}',
        null,
      ]);
    });
  },
);

it('a JSON line may have negative zero beside a long number', async () => {
  const { rows } = await read('a.jsonl', '[-0.0, 0.30000000000000004]');
  expect(rows).toEqual([[expect.closeTo(0), 0.1 + 0.2]]);
});

it('binary Parquet values are rejected, instead of becoming equal text', async () => {
  const data = [Uint8Array.of(0xfe), Uint8Array.of(0xff)];
  const file = parquetWriteBuffer({ columnData: [{ name: 'digest', data, type: 'BYTE_ARRAY' }] });
  await expect(read('a.parquet', new Uint8Array(file))).rejects.toThrow(/'digest'.*not UTF-8/);
});

it('a minus sign and a date with the year first are unambiguous', async () => {
  const options = { columns: { price: 'number', day: 'timestamp' } } as const;
  const { rows } = await read('a.csv', 'price,day\n\u22123.5,2024/01/31\n', options);
  expect(rows).toEqual([{ price: -3.5, day: Date.UTC(2024, 0, 31) }]);
});

describe('a Parquet column', () => {
  type SchemaElement = NonNullable<Parameters<typeof parquetWriteBuffer>[0]['schema']>[number];

  function fileOf(element: Partial<SchemaElement>, data: unknown[]): Buffer {
    const column = { name: 'a', repetition_type: 'OPTIONAL', ...element } as const;
    const schema = [{ name: 'root', num_children: 1 }, column];
    const columnData = [{ name: 'a', data }];
    return Buffer.from(parquetWriteBuffer({ columnData, schema, codec: 'UNCOMPRESSED' }));
  }
  const valuesOf = async (file: Uint8Array, type?: 'string' | 'number' | 'timestamp') =>
    (await read('a.parquet', file, type && { columns: { a: type } })).rows.map(({ a }) => a);

  it.each([1, 50])('of 64-bit integers is exact or rejected, with %i copies of each', async (n) => {
    const repeat = (...values: unknown[]): unknown[] => Array(n).fill(values).flat();
    expect(await valuesOf(fileOf({ type: 'INT64' }, repeat(-7n, null)))).toEqual(repeat(-7, null));
    const large = fileOf({ type: 'INT64' }, repeat(1n, 2n ** 53n + 1n));
    expect(await valuesOf(large, 'string')).toEqual(repeat('1', '9007199254740993'));
    await expect(valuesOf(large)).rejects.toThrow(/9007199254740993, which a number cannot/);
  });

  it('of fine timestamps is rounded only if its type is declared', async () => {
    const logical_type = { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: 'NANOS' } as const;
    const times = (ns: bigint) => fileOf({ type: 'INT64', logical_type }, [ns]);
    expect(await valuesOf(times(1_700_000_000_123_456_000n))).toEqual([1_700_000_000_123.456]);
    const fine = times(1_700_000_000_123_000_001n);
    await expect(valuesOf(fine)).rejects.toThrow(/'a' has 2023-11-14T22:13:20\.123000001Z, /);
    expect(await valuesOf(fine, 'string')).toEqual(['2023-11-14T22:13:20.123000001Z']);
    expect(await valuesOf(fine, 'number')).toEqual([1_700_000_000_123]);
    expect(await valuesOf(fine, 'timestamp')).toEqual([1_700_000_000_123]);
  });

  it('of wide decimals is rounded only if its type is declared', async () => {
    const decimal = { type: 'INT64', converted_type: 'DECIMAL', precision: 18, scale: 18 } as const;
    const half = 5n * 10n ** 17n;
    expect(await valuesOf(fileOf(decimal, [half]))).toEqual([0.5]);
    const wide = fileOf(decimal, [half + 1n]);
    await expect(valuesOf(wide)).rejects.toThrow(/'a' has 0\.500000000000000001, .*declare/);
    expect(await valuesOf(wide, 'number')).toEqual([0.5]);
  });

  it('of distant microseconds is rounded only if its type is declared', async () => {
    const times = (us: bigint) =>
      fileOf({ type: 'INT64', converted_type: 'TIMESTAMP_MICROS' }, [us]);
    expect(await valuesOf(times(1_798_444_800_123_457n))).toEqual([1_798_444_800_123.457]);
    const noEnd = times(253_402_300_799_999_999n);
    await expect(valuesOf(noEnd)).rejects.toThrow(/'a' has 9999-12-31T23:59:59\.999999Z, /);
    expect(await valuesOf(noEnd, 'timestamp')).toEqual([253_402_300_800_000]);
  });

  it('of JSON is never rounded', async () => {
    const written = fileOf({ type: 'BYTE_ARRAY', converted_type: 'JSON' }, [{ id: 2 ** 53 }]);
    const file = Buffer.from(written.toString('latin1').replaceAll('992}', '993}'), 'latin1');
    await expect(valuesOf(file)).rejects.toThrow(/the column 'a'.*as 'string'/);
    expect(await valuesOf(file, 'string')).toEqual(['{"id":9007199254740993}']);
  });

  it('that is declared as a string has the text that CSV would have', async () => {
    const days = [new Date('2024-01-31'), null];
    const dates = fileOf({ type: 'INT32', converted_type: 'DATE' }, days);
    expect(await valuesOf(dates, 'string')).toEqual(['2024-01-31', null]);
    const times = fileOf({ type: 'INT64', converted_type: 'TIMESTAMP_MILLIS' }, days);
    expect(await valuesOf(times, 'string')).toEqual(['2024-01-31T00:00:00.000Z', null]);
    const codes = fileOf({ type: 'FIXED_LEN_BYTE_ARRAY', type_length: 3 }, [Buffer.from('OSL')]);
    expect(await valuesOf(codes, 'string')).toEqual(['OSL']);
  });

  it('comes from the name of a folder, unless the file stores it', async () => {
    const key = 'a=2/year=2020/city=K%C3%B6ln/shop=__HIVE_DEFAULT_PARTITION__/b=0.parquet';
    const file = fileOf({ type: 'INT32' }, [1]);
    expect((await read(key, file)).rows).toEqual([
      { a: 1, year: '2020', city: 'Köln', shop: null },
    ]);
    expect((await read(key, file, { columns: { year: 'number' } })).rows).toEqual([{ year: 2020 }]);
  });
});

describe('output', () => {
  async function write(
    rows: unknown[],
    options: Pick<RunDatasetOptions, 'output' | 'outputColumns'>,
    objects = new MemoryObjects(),
  ) {
    objects.set('in.jsonl', jsonLines(rows));
    await runDataset({
      job: dataset('in'),
      inputs: { in: 'in.jsonl' },
      objects,
      scratch: new MemoryStore(),
      ...options,
    });
    return objects.bytes(options.output)!;
  }

  it.each(['csv', 'jsonl', 'json', 'parquet'])(
    '%s reads back as it was written',
    async (format) => {
      const rows = [
        { text: 'a,"b"\r\nc', number: -1.5e-7, flag: true, at: 1_700_000_000_123 },
        { text: ' é😀', number: null, flag: false, at: null },
        { text: 'large', number: 1e20, flag: null, at: 0 },
      ];
      const types = { text: 'string', number: 'number', flag: 'boolean', at: 'timestamp' } as const;
      const output = `out.${format}`;
      const outputColumns = format.startsWith('json') ? undefined : types;
      for (const each of [rows, []]) {
        expect(
          (await read(output, await write(each, { output, outputColumns }), { columns: types }))
            .rows,
        ).toEqual(each);
      }
    },
  );

  it('Parquet keeps nested values, and spans row groups', async () => {
    const rows = Array.from({ length: 12 }, (_, id) => ({
      id,
      tags: id ? [id] : null,
      text: 'x'.repeat(800_000),
    }));
    const result = await read('out.parquet', await write(rows, { output: 'out.parquet' }), {}, 1);
    expect([result.tasks, result.rows]).toEqual([2, rows]);
  });

  it('a CSV row of one empty cell is not an empty line', async () => {
    expect(`${await write([{ a: '' }, { a: 1 }], { output: 'out.csv' })}`).toBe('a\n""\n1\n');
  });

  it.each([
    [{ city: 'string' }, [{ city: '' }, { city: ' ' }, { city: '\n' }, { city: '' }]],
    [{ price: 'number' }, [{ price: null }, { price: 1 }, { price: null }]],
    [columns, ['', ' ', 'a', '\r\n', '\t', ''].map((city) => ({ city, price: null }))],
  ] as const)('blank CSV rows of %j read back', async (columns, rows) => {
    const text = `${await write([...rows], { output: 'out.csv' })}`;
    expect((await read('a.csv', text, { columns })).rows).toEqual(rows);
    const body = text.slice(text.indexOf('\n') + 1);
    expect((await read('a.csv', body, { columns, header: false })).rows).toEqual(rows);
  });

  it.each<Record<string, string>>([
    { a: 'a' },
    { a: 'a', b: 'b' },
    { a: '\ufeffa', b: ' b\n' },
    { 'a,"': 'a,"', b: 'b' },
    { a: 'a', ' b': ' b' },
    { a: 'x', ' b': ' y' },
  ])('the CSV row %j reads back, however it resembles the header', async (row) => {
    const columns = Object.fromEntries(Object.keys(row).map((name) => [name, 'string' as const]));
    const file = await write([row, row], { output: 'out.csv' });
    expect((await read('a.csv', file, { columns })).rows).toEqual([row, row]);
  });

  it.each(['csv', 'tsv'])(
    'no %s row of blank cells is lost, whatever its neighbours',
    async (format) => {
      const cell = fc.constantFrom('', ' ', '\u00a0', '\ufeff', '\t', '\n', 'x');
      const table = fc.tuple(fc.integer({ min: 1, max: 3 }), fc.array(fc.tuple(cell, cell, cell)));
      const property = fc.property(table, async ([width, cells]) => {
        const names = ['a', 'b', 'c'].slice(0, width);
        const columns = Object.fromEntries(names.map((name) => [name, 'string' as const]));
        const rows = cells.map((row) =>
          Object.fromEntries(names.map((name, at) => [name, row[at]])),
        );
        const output = `out.${format}`;
        const file = await write(rows, { output, outputColumns: columns }).catch((error: Error) => {
          expect(error.message).toMatch(/^TSV cannot hold/);
        });
        if (file) expect((await read(output, file, { columns })).rows).toEqual(rows);
      });
      await fc.assert(property, { seed: 1, numRuns: 25 });
    },
  );

  it('pairs fill the declared columns', async () => {
    expect(`${await write([['a', 1]], { output: 'out.tsv', outputColumns: columns })}`).toBe(
      'city\tprice\na\t1\n',
    );
  });

  it.each([
    ['out.csv', [{ a: 1 }, { a: 1, b: 2 }], /the field 'b'/],
    ['out.csv', [['a', 1]], /outputColumns/],
    ['out.tsv', [{ a: 'x\ty' }], /write CSV/],
    ['out.tsv', [{ a: 'a', b: 'b' }], /repeated header/],
    ['out.csv', [{ 'a,': 'a,', 'b,': 'b,' }], /repeated header/],
    ['out.parquet', [{ a: 1 }, { a: '1' }], /'a' is a number/],
  ])('a row that does not fit leaves the earlier %s', async (output, rows, message) => {
    const objects = new MemoryObjects({ [output]: 'earlier' });
    await expect(write(rows, { output }, objects)).rejects.toThrow(message);
    expect(`${objects.bytes(output)}`).toBe('earlier');
  });
});

// Written by pyarrow with `write_page_checksum`: two row groups, with several pages in a chunk.
// `id` has Zstandard compression, and it and `nested.a` have dictionaries.
describe.each([1, 2])('Parquet pages of version %i with checksums', (version) => {
  const load = () => readFileSync(new URL(`checksums-v${version}.parquet`, import.meta.url));
  const ids = [1, 2, 3, 4];

  it('are read if they are intact', async () => {
    expect((await read('a.parquet', load())).rows).toEqual(
      ids.map((id) => ({
        id,
        plain: `plain-${id}`,
        nested: { a: `first-${id}`, b: [`second-${id}`] },
      })),
    );
  });

  it.each(['plain-1', 'plain-3', 'plain-4', 'first-1', 'second-3'])(
    'fail only the jobs that read a changed bit in %s',
    async (text) => {
      const file = load();
      file[file.indexOf(text)]! ^= 1;
      await expect(read('a.parquet', file)).rejects.toMatchObject({
        code: 'STREAMS_INVALID_INPUT',
        message: expect.stringMatching(
          /'(plain|nested)' is damaged \(the page at byte \d+ fails its checksum/,
        ),
      });
      const { rows } = await read('a.parquet', file, { columns: { id: 'number' } });
      expect(rows).toEqual(ids.map((id) => ({ id })));
    },
  );
});

describe('a JSON number with more digits than a double needs', () => {
  it('is read if it is a double printed with ten decimals, as pandas does', async () => {
    const cents = await fc.sample(fc.integer({ min: -1e15, max: 1e15 }), {
      seed: 1,
      numRuns: 2_000,
    });
    const values = cents.map((each) => each / 100).filter((each) => Math.abs(each) > 1e6);
    const lines = values.map((each) => `{"a":${each.toFixed(10)}}`).join('\n');
    expect((await read('a.jsonl', lines)).rows).toEqual(values.map((a) => ({ a })));
    // The exact value ends in 25, and a writer may round that tie down.
    const { rows } = await read('a.jsonl', '{"a":1000000000.0004882812}');
    expect(rows).toEqual([{ a: 1e9 + 2 ** -11 }]);
  });

  it('is read if it is a double printed with 17 digits, at any magnitude', async () => {
    const doubles = fc.double({ noNaN: true, noDefaultInfinity: true, min: Number.MIN_VALUE });
    const values = [
      ...(await fc.sample(doubles, { seed: 1, numRuns: 500 })),
      2 ** 56,
      -(2 ** 54),
      1e23,
    ];
    const texts = values.map((each) => each.toPrecision(17));
    const rows = values.map((a) => ({ a }));
    const lines = texts.map((text) => `{"a":${text}}`).join('\n');
    expect((await read('a.jsonl', lines)).rows).toEqual(rows);
    const table = ['a', ...texts].join('\n');
    expect((await read('a.csv', table, { columns: { a: 'number' } })).rows).toEqual(rows);
  });

  it.each([
    '6.0221407599999998e+23',
    '72057594037927937',
    '12345678.9000000001',
    '0.500000000000000001',
    '9007199254740993',
  ])('fails the job only if its column is read: %s', async (number) => {
    const line = `{"b":{"a":[${number}]},"a":1,"c":${number}}`;
    expect((await read('a.jsonl', line, { columns: { a: 'number' } })).rows).toEqual([{ a: 1 }]);
    await expect(read('a.jsonl', line, { columns: { C: 'number' } })).rejects.toThrow(number);
    await expect(read('a.jsonl', line)).rejects.toThrow(number);
  });
});
