import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import { type AvroCodec, type AvroSchema, openAvroCodec } from '../../src/avro.ts';
import { openKv } from '../../src/index.ts';

/** Registers the schemas as versions of one subject. */
async function codecsOf(...schemas: AvroSchema[]): Promise<AvroCodec[]> {
  const registry = await openKv({ store: new MemoryStore() });
  onTestFinished(() => registry.close());
  const codecs: AvroCodec[] = [];
  for (const schema of schemas)
    codecs.push(await openAvroCodec({ registry, subject: 's', schema }));
  return codecs;
}

const record = (name: string, fields: object[], more = {}): object => ({
  type: 'record',
  name,
  fields,
  ...more,
});

function zigZag(value: number | bigint): number[] {
  const bytes: number[] = [];
  let rest = (BigInt(value) << 1n) ^ (BigInt(value) >> 63n);
  for (; rest >= 128n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return [...bytes, Number(rest)];
}

it('every safe integer keeps its sign and value as a long, also when promoted', async () => {
  const codecs = await codecsOf('long', ['null', 'long'], ['null', 'double']);
  for (let bits = 1; bits <= 53; bits += 1) {
    for (const value of [2 ** bits - 1, 1 - 2 ** bits, 2 ** (bits - 1), -(2 ** (bits - 1)) - 3]) {
      const bytes = codecs[0]!.encode(value);
      expect([...bytes.subarray(10)]).toEqual(zigZag(value));
      expect(codecs.map((codec) => codec.decode(bytes))).toEqual([value, value, value]);
    }
  }
  expect(() => codecs[0]!.encode(2 ** 53)).toThrow(/safe integer/);
});

it('a long keeps all 64 bits, also in a union and when promoted', async () => {
  const [plain, optional, promoted] = await codecsOf('long', ['null', 'long'], ['null', 'double']);
  for (const value of [2n ** 53n, -(2n ** 53n), 2n ** 63n - 1n, -(2n ** 63n), 3n ** 39n]) {
    const bytes = plain!.encode(value);
    expect([...bytes.subarray(10)]).toEqual(zigZag(value));
    expect([plain!.decode(bytes), optional!.decode(bytes)]).toEqual([value, value]);
    expect(optional!.decode(optional!.encode(value))).toBe(value);
    expect(promoted!.decode(bytes)).toBe(Number(value));
  }
  expect(plain!.decode(plain!.encode(7n))).toBe(7);
  expect(() => plain!.encode(2n ** 63n)).toThrow(/64 bits/);
  const overlong = Uint8Array.from([
    ...plain!.encode(0).subarray(0, 10),
    ...Array(9).fill(0xff),
    2,
  ]);
  expect(() => plain!.decode(overlong)).toThrow(/more than 64 bits/);
});

it.each<[unknown[], unknown, unknown]>([
  [['string', 'null'], null, null],
  [['null', 'string'], 'a', 'a'],
  [['int', 'double', 'null'], 1.5, { double: 1.5 }],
  [['int', 'double'], 1, { int: 1 }],
  [[record('Empty', []), 'string'], 'a', 'a'],
  [['bytes', 'string'], 'ÿ', Buffer.of(0xff)],
  [['bytes', 'string'], '€', '€'],
  [
    ['null', { type: 'array', items: ['int', 'null'] }],
    [null, 1],
    [null, 1],
  ],
])('the default of %j belongs to the first branch that matches', async (type, given, value) => {
  const [before, after] = await codecsOf(
    record('R', []),
    record('R', [{ name: 'a', type, default: given }]),
  );
  expect(after!.decode(after!.encode({}))).toEqual({ a: value });
  expect(after!.decode(before!.encode({}))).toEqual({ a: value });
});

it('an error names the path of its field', async () => {
  const address = record('Address', [
    { name: 'zip', type: 'int', default: 0 },
    { name: 'city', type: 'string' },
  ]);
  const homes = { type: 'array', items: ['null', { type: 'map', values: address }] };
  const [codec] = await codecsOf(record('User', [{ name: 'homes', type: homes }]));
  const encode = (home: object) => codec!.encode({ homes: [null, { main: home }] });
  expect(() => encode({})).toThrow('at homes[1]["main"].city: it is missing');
  expect(() => encode({ zip: 'x', city: '' })).toThrow('at homes[1]["main"].zip: invalid "int"');
  expect(() => codec!.decode(encode({ city: 'Oslo' }).subarray(0, -3))).toThrow('homes.city');
  const inner = record('Inner', [{ name: 'b', type: ['null', 'int'], default: 'x' }]);
  await expect(codecsOf(record('R', [{ name: 'a', type: inner }]))).rejects.toThrow(
    /the field a\.b: .*matches no branch of the union\)$/,
  );
});

it('the default of a long is written exactly', async () => {
  const least = Number.MIN_SAFE_INTEGER;
  const [codec] = await codecsOf(record('R', [{ name: 'n', type: 'long', default: least }]));
  expect(codec!.decode(codec!.encode({}))).toEqual({ n: least });
  await expect(
    codecsOf(record('R', [{ name: 'n', type: 'long', default: 2 ** 63 }])),
  ).rejects.toThrow(/the field n: .*must be a safe integer/);
});

it('an alias need not be a valid name', async () => {
  const fields = [{ name: 'a', type: 'int', aliases: ['my-a'] }];
  const [before, after] = await codecsOf(
    record('Old', fields),
    record('New', fields, { aliases: ['my-record', 'Old'] }),
  );
  expect(after!.decode(before!.encode({ a: 1 }))).toEqual({ a: 1 });
});

it('an error shows a value that JSON cannot', async () => {
  const [codec] = await codecsOf(record('R', [{ name: 'a', type: 'int' }]));
  expect(() => codec!.encode({ a: 7n })).toThrow('at a: its type cannot hold 7n');
});

const node = record('Node', [
  { name: 'next', type: { type: 'array', items: 'Node' }, default: [] },
]);

it.each<[string, AvroSchema, unknown]>([
  ['a Map as a map', { type: 'map', values: 'int' }, new Map([['a', 1]])],
  ['a lone surrogate', ['null', 'string'], 'a\ud83d'],
  ['a lone surrogate in a key', { type: 'map', values: 'int' }, { '\ud83d': 1 }],
  ['a number beyond the range of a float', 'float', 1e40],
  ['JSON text as a record', node, '{"next":[]}'],
  ['a promise as a record', node, Promise.resolve({})],
  ['an array as a record', node, [{}]],
  ['a number as a recursive record', node, { next: [7] }],
  ['an inherited name as a symbol', { type: 'enum', name: 'E', symbols: ['A'] }, 'constructor'],
])('%s is rejected, and not stored as another value', async (_, schema, value) => {
  const [codec] = await codecsOf(schema);
  expect(() => codec!.encode(value)).toThrow(
    expect.objectContaining({ code: 'AVRO_INVALID_VALUE' }),
  );
});

it('a Uint8Array takes the bytes branch of a union', async () => {
  const [codec] = await codecsOf([{ type: 'map', values: 'int' }, 'bytes']);
  expect(codec!.decode(codec!.encode(Uint8Array.of(7)))).toEqual(Buffer.of(7));
});

it('a getter keeps its value beside a Uint8Array', async () => {
  class Photo {
    readonly data = Uint8Array.of(7);
    get size(): number {
      return this.data.length;
    }
  }
  const fields = [
    { name: 'data', type: 'bytes' },
    { name: 'size', type: 'int', default: 0 },
  ];
  const [codec] = await codecsOf(record('Photo', fields));
  expect(codec!.decode(codec!.encode(new Photo()))).toEqual({ data: Buffer.of(7), size: 1 });
});

it('a renamed record is read in every union that contains it', async () => {
  const version = (name: string): object =>
    record('Order', [
      {
        name: 'paid',
        type: [
          record('Cash', []),
          record(name, [{ name: 'id', type: 'int' }], { aliases: ['Card'] }),
        ],
      },
      { name: 'refunded', type: ['Cash', name] },
    ]);
  const [before, after] = await codecsOf(version('Card'), version('Credit'));
  const bytes = before!.encode({ paid: { Card: { id: 1 } }, refunded: { Card: { id: 2 } } });
  expect(after!.decode(bytes)).toEqual({
    paid: { Credit: { id: 1 } },
    refunded: { Credit: { id: 2 } },
  });
});

it('a schema that is not JSON gets its line and its mistake', async () => {
  await expect(codecsOf('// users\n"int"')).rejects.toThrow(/line 1, .*no comments/);
});
