import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import { type AvroCodecOptions, checkCompatibility, openAvroCodec } from '../../src/avro.ts';
import { openKv } from '../../src/index.ts';

/** Opens codecs of one subject. */
async function subject() {
  const registry = await openKv({ store: new MemoryStore() });
  onTestFinished(() => registry.close());
  return (schema: object | string, options?: Partial<AvroCodecOptions>) =>
    openAvroCodec({ registry, subject: 's', schema, ...options });
}

const recordOf = (...fields: object[]) => ({ type: 'record', name: 'R', fields });
const long = (logicalType: string) => ({ type: 'long', logicalType });
const millis = { type: 'long', logicalType: 'timestamp-millis' };
const decimal = (scale?: number) => ({
  type: 'bytes',
  logicalType: 'decimal',
  precision: 9,
  scale,
});
const fixed = (scale?: number) => ({ ...decimal(scale), type: 'fixed', name: 'Price', size: 4 });

it.each([
  [millis, { type: 'long', logicalType: 'timestamp-micros' }],
  [{ type: 'int', logicalType: 'date' }, millis],
  [decimal(2), decimal(4)],
  [fixed(2), fixed(4)],
])('%j cannot be read as %j, which means something else', (writer, reader) => {
  expect(checkCompatibility({ reader, writer })).toMatchObject([{ path: '/logicalType' }]);
});

it.each([
  ['long', millis],
  [millis, 'long'],
  [decimal(0), decimal(undefined)],
])('%j can be read as %j', (writer, reader) => {
  expect(checkCompatibility({ reader, writer })).toEqual([]);
});

const NOON = new Date('2000-01-01T12:00:00Z');
const ID = '018bcfe5-6800-7abc-87ff-ffffffffffff';
const date = { type: 'int', logicalType: 'date' };

it.each<[object, unknown, unknown]>([
  [date, new Date('1969-12-31'), -1],
  [millis, NOON, 946_728_000_000],
  [long('timestamp-micros'), NOON, 946_728_000_000_000],
  [long('local-timestamp-nanos'), NOON, 946_728_000_000_000_000n],
  [decimal(2), '1.28', Buffer.of(0, 0x80)],
  [decimal(2), '-1.28', Buffer.of(0x80)],
  [fixed(2), '-0.01', Buffer.of(0xff, 0xff, 0xff, 0xff)],
  [
    { type: 'fixed', name: 'Id', size: 16, logicalType: 'uuid' },
    ID,
    Buffer.from(ID.replaceAll('-', ''), 'hex'),
  ],
])('%j is stored in its unit, and decoded as the codec asks', async (type, value, underlying) => {
  for (const each of [type, ['null', type]]) {
    const open = await subject();
    const schema = recordOf({ name: 'a', type: each });
    const [plain, logical] = [await open(schema), await open(schema, { logicalTypes: true })];
    const later = await open(recordOf(...schema.fields, { name: 'b', type: 'int', default: 0 }), {
      logicalTypes: true,
    });
    const bytes = plain.encode({ a: value });
    expect(logical.encode({ a: underlying })).toEqual(bytes);
    expect(plain.decode(bytes)).toEqual({ a: underlying });
    expect(logical.decode(bytes)).toEqual({ a: value });
    expect(later.decode(bytes)).toEqual({ a: value, b: 0 });
  }
});

it('a decoded timestamp keeps its microseconds, also when it is written back', async () => {
  const codec = await (await subject())(long('timestamp-micros'), { logicalTypes: true });
  const time = codec.decode(codec.encode(-1));
  expect(JSON.stringify(time)).toBe('"1969-12-31T23:59:59.999999Z"');
  expect(codec.encode(time)).toEqual(codec.encode(-1));
  expect(codec.decode(codec.encode(2n ** 63n - 1n))).toBe(2n ** 63n - 1n);
});

it('defaults and references have the chosen representation', async () => {
  const schema = recordOf(
    { name: 'at', type: ['null', millis], default: 5 },
    { name: 'price', type: fixed(2), default: '\0\0\0\u0001' },
    { name: 'other', type: 'Price' },
    { name: 'count', type: 'long', default: 1 },
    { name: 'either', type: ['string', decimal(2)] },
  );
  const codec = await (await subject())(schema, { logicalTypes: true, longs: 'bigint' });
  expect(codec.decode(codec.encode({ other: 2.5, either: { bytes: '1' } }))).toEqual({
    at: new Date(5),
    price: '0.01',
    other: '2.50',
    count: 1n,
    either: { bytes: '1.00' },
  });
});

it.each<[object, unknown]>([
  [date, NOON],
  [millis, new Date(Number.NaN)],
  [long('timestamp-nanos'), new Date('3000-01-01')],
  [decimal(2), '0.001'],
  [decimal(2), 0.1 + 0.2],
  [fixed(2), '10000000'],
  [decimal(10), '0'],
])('%j rejects %s instead of altering it', async (schema, value) => {
  const codec = await (await subject())(schema);
  expect(() => codec.encode(value)).toThrow(/does not match its schema/);
});

it('another unit under the same fingerprint cannot be registered', async () => {
  const open = await subject();
  await open(millis, { compatibility: 'none' });
  for (const logicalTypes of [true, false]) {
    await expect(open(long('timestamp-micros'), { logicalTypes })).rejects.toThrow(/would misread/);
  }
  await open(decimal(2));
  expect((await open({ ...decimal(2), precision: 12 })).version).toBe(3);
});

it('another unit that is registered already opens, unless the codec would decode it', async () => {
  await using registry = await openKv({ store: new MemoryStore() });
  const micros = long('timestamp-micros');
  for (const [at, schema] of [millis, micros].entries()) {
    const version = JSON.stringify({ format: 1, compatibility: 'none', schema });
    await registry.put(`avro/at/0000000${at + 1}`, version);
  }
  const options = { registry, subject: 'at', schema: micros };
  expect((await openAvroCodec(options)).version).toBe(2);
  await expect(openAvroCodec({ ...options, logicalTypes: true })).rejects.toThrow(/would misread/);
});

it("'none' admits a change from or to a logical type that Avro does not define", async () => {
  const open = await subject();
  await open(long('user-id'), { compatibility: 'none' });
  expect((await open(long('account-id'))).version).toBe(2);
  expect((await open(millis)).version).toBe(3);
  expect((await open(millis, { logicalTypes: true })).version).toBe(3);
});
