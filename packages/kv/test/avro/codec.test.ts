import { readFileSync } from 'node:fs';
import { drawInteger, seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  type AvroCodec,
  type AvroCodecOptions,
  AvroError,
  type AvroSchema,
  avroKv,
  listSchemas,
  openAvroCodec,
} from '../../src/avro.ts';
import { codecKv, DELETE, type Kv, KvError, openKv, update } from '../../src/index.ts';

const record = (...fields: object[]): object => ({ type: 'record', name: 'User', fields });
const NAME = { name: 'name', type: 'string' };
const V1 = record(NAME, { name: 'age', type: 'int' });
const V2 = record(
  NAME,
  { name: 'age', type: 'int' },
  { name: 'city', type: 'string', default: '?' },
);

let registry: Kv;
beforeEach(async () => {
  registry = await openKv({ store: new MemoryStore() });
});
afterEach(() => registry.close());

const open = (schema: AvroSchema, more?: Partial<AvroCodecOptions>): Promise<AvroCodec> =>
  openAvroCodec({ registry, subject: 'user', schema, ...more });
const coded = (code: string): Error => expect.objectContaining({ code });
const withoutWatch = (kv: Kv): Kv => ({ ...kv, guarantees: { ...kv.guarantees, watch: false } });

describe('a write never drops a field', () => {
  type User = { name: string; age: number };
  const ADA = { name: 'Ada', age: 36, city: 'London' };

  it('that the schema does not declare, at any depth', async () => {
    const codec = await open(record(NAME, { name: 'friend', type: ['null', 'User'] }));
    const friend = { name: 'Bob', friend: null, city: 'Paris', phone: undefined };
    expect(() => codec.encode({ name: 'Ada', friend })).toThrow(/at friend: .*no field .city./);
    codec.encode({ name: 'Ada', friend: { ...friend, city: undefined } });
  });

  it.each([avroKv, codecKv])('that a later version has stored, through %o', async (view) => {
    await open(V1);
    const newer = view(registry, await open(V2));
    const older = view(registry, (await open(V1)) as AvroCodec<User>);
    await newer.put('ada', ADA);
    const { value } = (await older.get('ada'))!;
    for (const write of [
      () => update(older, 'ada', (user) => ({ name: 'Ada', age: user!.age + 1 })),
      () => older.put('ada', value),
      () => older.batch([{ type: 'put', key: 'ada', value: { ...value, age: 37 } }]),
    ]) {
      await expect(write()).rejects.toMatchObject({
        code: 'KV_INVALID_VALUE',
        cause: { message: expect.stringContaining('would drop its User.city') },
      });
    }
    expect((await newer.get('ada'))!.value).toEqual(ADA);
  });

  const plan = (...symbols: string[]) => ({ type: 'enum', name: 'Plan', symbols, default: 'NONE' });
  it.each([
    ['an enum symbol', plan('NONE'), plan('NONE', 'PAID'), 'PAID'],
    ['bytes', 'string', 'bytes', Buffer.of(0xff)],
    ['a long', 'double', 'long', 2n ** 53n + 1n],
  ])('or %s that only a later version can hold', async (_, before, after, field) => {
    const older = avroKv(registry, await open(record({ name: 'field', type: before })));
    const later = await open(record({ name: 'field', type: after }), { compatibility: 'forward' });
    const newer = avroKv(registry, later);
    await newer.put('ada', { field });
    await expect(update(older, 'ada', (user) => user)).rejects.toThrow(coded('KV_INVALID_VALUE'));
    expect((await newer.get('ada'))!.value).toEqual({ field });
  });

  it.each([avroKv, codecKv])(
    'or an unknown symbol that is the whole value, through %o',
    async (view) => {
      await open(plan('NONE', 'FREE'));
      const newer = view(registry, await open(plan('NONE', 'FREE', 'PAID')));
      const older = view(registry, await open(plan('NONE', 'FREE')));
      await newer.put('ada', 'PAID');
      await newer.put('bob', 'NONE');
      expect((await older.get('ada'))!.value).toBe('NONE');
      for (const result of ['FREE', DELETE]) {
        await expect(update(older, 'ada', () => result)).rejects.toThrow(/Plan\.PAID/);
        await update(older, 'bob', () => result);
      }
      expect((await newer.get('ada'))!.value).toBe('PAID');
      expect(await newer.get('bob')).toBeUndefined();
    },
  );

  it('but a record without the new enum symbol can be written back', async () => {
    const plans = (items: object) => record({ name: 'plans', type: { type: 'array', items } });
    const older = avroKv(registry, await open(plans(plan('NONE', 'FREE'))));
    const newer = avroKv(registry, await open(plans(plan('PAID', 'NONE', 'FREE'))));
    await newer.put('ada', { plans: ['FREE', 'PAID'] });
    await newer.put('bob', { plans: ['FREE', 'NONE'] });
    await expect(update(older, 'ada', (user) => user)).rejects.toThrow(/Plan\.PAID/);
    await update(older, 'bob', (user) => user);
    expect((await newer.get('bob'))!.value).toEqual({ plans: ['FREE', 'NONE'] });
  });

  it('unless the latest version has removed it', async () => {
    await open(V1);
    await avroKv(registry, await open(V2)).put('ada', ADA);
    const latest = avroKv(registry, await open({ ...V1, doc: 'without the city' }));
    await update(latest, 'ada', (user) => user);
    expect((await latest.get('ada'))!.value).toEqual({ name: 'Ada', age: 36 });
  });
});

describe('evolution', () => {
  it('old and new programs read the values of each other', async () => {
    const old = avroKv(registry, await open(V1, { registry: withoutWatch(registry) }));
    await old.put('user/ada', { name: 'Ada', age: 36 });
    const changes = old.watch('user/grace')[Symbol.asyncIterator]();
    expect((await changes.next()).value).toEqual({ type: 'current' });
    const current = avroKv(registry, await open(V2));
    await current.put('user/grace', { name: 'Grace', age: 85, city: 'Arlington' });
    expect(structuredClone((await changes.next()).value.value)).toEqual({ name: 'Grace', age: 85 });
    expect((await current.get('user/ada'))?.value).toEqual({ name: 'Ada', age: 36, city: '?' });
    expect((await old.range({ prefix: 'user/' })).entries).toHaveLength(2);
    await changes.return?.();
  });

  it('decode learns of new versions by its watch, and decodeAsync without one', async () => {
    const watching = await open(V1);
    const blind = await open(V1, { registry: withoutWatch(registry) });
    const bytes = (await open(V2)).encode({ name: 'Ada', age: 36 });
    await registry.put('ada', bytes);
    expect((await codecKv(registry, watching).get('ada'))?.value).toMatchObject({
      name: 'Ada',
      age: 36,
    });
    expect(() => blind.decode(bytes)).toThrow(coded('AVRO_UNKNOWN_SCHEMA'));
    expect(await blind.decodeAsync(bytes)).toMatchObject({ name: 'Ada', age: 36 });
  });

  it('resolves aliases, promotions, namespaces and enum defaults', async () => {
    const suit = { type: 'enum', name: 'Suit', symbols: ['A', 'B', 'C'] };
    const writer = await open(record({ name: 'n', type: 'int' }, { name: 'suit', type: suit }));
    const reader = await open({
      ...record(
        { name: 'count', aliases: ['n'], type: ['null', 'double'] },
        { name: 'suit', type: { ...suit, symbols: ['A', 'B'], default: 'A' } },
      ),
      namespace: 'cards',
    });
    expect(reader.decode(writer.encode({ n: 3, suit: 'C' }))).toEqual({ count: 3, suit: 'A' });
  });

  it('keeps a value in its own branch of a union, although an earlier one could take it', async () => {
    const blob = { name: 'blob', type: ['string', 'bytes'] };
    const bytes = (await open(record(blob))).encode({ blob: Uint8Array.of(0xff, 0xfe) });
    const reader = await open(record(blob, { ...NAME, default: '' }));
    expect(reader.decode(bytes)).toEqual({ blob: Buffer.of(0xff, 0xfe), name: '' });
  });

  it('a reader that cannot resolve a newer value says where', async () => {
    const old = await open(V1);
    const bytes = (await open(record(NAME))).encode({ name: 'Ada' });
    await expect(old.decodeAsync(bytes)).rejects.toMatchObject({
      code: 'AVRO_INCOMPATIBLE',
      incompatibilities: [{ path: '/fields/1' }],
    });
  });
});

describe('the registry', () => {
  const added = record(NAME, { name: 'age', type: 'int' }, { name: 'id', type: 'long' });

  it.each([
    ['backward', false, true],
    ['forward', true, false],
    ['full', false, false],
    ['none', true, true],
  ] as const)(
    'under %s accepts a new required field: %s, and the removal of one: %s',
    async (compatibility, ...expected) => {
      for (const [index, schema] of [added, record(NAME)].entries()) {
        const subject = `subject ${index}`;
        await open(V1, { subject, compatibility });
        const outcome = await open(schema, { subject }).catch((error) => error.code);
        expect(outcome !== 'AVRO_INCOMPATIBLE').toBe(expected[index]);
        expect(await listSchemas({ registry, subject })).toHaveLength(expected[index] ? 2 : 1);
      }
    },
  );

  it('checks against every earlier version, whose values may still be stored', async () => {
    await open(V1);
    await open(record(NAME));
    const reused = record(NAME, { name: 'age', type: 'string', default: '' });
    await expect(open(reused)).rejects.toThrow(/cannot read the data of version 1/);
  });

  it('accepts only one of two concurrent schemas that contradict each other', async () => {
    await open(record(NAME));
    const outcomes = await Promise.allSettled([
      open(record(NAME, { name: 'id', type: 'int', default: 0 })),
      open(record(NAME, { name: 'id', type: 'string', default: '' })),
    ]);
    expect(outcomes.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
  });

  it('registers a schema once, also concurrently and after an uncertain write', async () => {
    const put: Kv['put'] = async (...args) => {
      await registry.put(...args);
      throw new KvError('KV_UNCERTAIN', 'the response was lost');
    };
    const codecs = await Promise.all([open(V1, { registry: { ...registry, put } }), open(V1)]);
    await open(V2, { subject: 'user/2' });
    expect(codecs.map(({ version }) => version)).toEqual([1, 1]);
    expect(await listSchemas({ registry, subject: 'user' })).toMatchObject([{ schema: V1 }]);
  });

  it.each(
    [
      '{"type":',
      'Missing',
      { type: 'record', name: 'no name', fields: [] },
      record(NAME, NAME),
      record({ name: '__proto__', type: 'int' }),
      record({ name: 'constructor', type: 'int' }),
      record({ name: 'a', aliases: ['valueOf'], type: 'int' }),
      record({ name: 'n', type: 'int', default: 'text' }),
      ['int', 'int'],
      { type: 'fixed', name: 'F', size: -1 },
      `${'{"type":"array","items":'.repeat(100)}"int"${'}'.repeat(100)}`,
    ].map((schema) => [schema]),
  )('rejects the invalid schema %#, and stores nothing', async (schema) => {
    await expect(open(schema as AvroSchema)).rejects.toThrow(coded('AVRO_INVALID_SCHEMA'));
    expect((await registry.range()).entries).toEqual([]);
  });

  it('reports an entry of another format', async () => {
    await registry.put('avro/user/00000001', '{"format":2}');
    await expect(open(V1)).rejects.toThrow(coded('AVRO_INVALID_REGISTRY'));
  });

  it('reads and writes the golden data of format 1', async () => {
    const golden = JSON.parse(
      readFileSync(new URL('../golden/avro-v1.json', import.meta.url), 'utf8'),
    );
    await open(V1);
    const codec = await open(V2);
    const { entries } = await registry.range();
    const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
    expect(entries.map(({ key, value }) => [text(key), text(value)])).toEqual(golden.registry);
    expect(codec.decode(Buffer.from(golden.hex, 'hex'))).toEqual(golden.value);
  });
});

describe('values', () => {
  const TREE = record(
    { name: 'tags', type: { type: 'map', values: ['null', 'long', 'string'] } },
    { name: 'flag', type: 'boolean' },
    { name: 'children', type: { type: 'array', items: 'User' } },
  );
  const leaf = { tags: { a: null, b: -(2 ** 40), c: 'é' }, flag: true, children: [] };

  it('that do not match the schema or the limits are not encoded', async () => {
    const codec = await open(TREE, { maxBytes: 100_000 });
    let deep: object = leaf;
    for (let level = 0; level < 300; level += 1) deep = { ...leaf, children: [deep] };
    const tagged = (tags: object) => () => codec.encode({ ...leaf, tags });
    expect(() => codec.encode({ flag: 1 })).toThrow(coded('AVRO_INVALID_VALUE'));
    expect(tagged(JSON.parse('{"__proto__":1}'))).toThrow(coded('AVRO_INVALID_VALUE'));
    expect(tagged({ a: 'x'.repeat(100_000) })).toThrow(coded('AVRO_TOO_LARGE'));
    expect(() => codec.encode(deep)).toThrow(coded('AVRO_TOO_LARGE'));
    const large = { ...leaf, tags: { a: 'x'.repeat(50_000) } };
    expect(codec.decode(new Uint8Array(codec.encode(large)))).toEqual(large);
  });

  it('of a few bytes cannot claim billions of items', async () => {
    const codec = await open({ type: 'array', items: 'null' }, { maxBytes: 1000 });
    const bytes = Buffer.concat([
      codec.encode([]).subarray(0, 10),
      Buffer.from('feffffff7f00', 'hex'),
    ]);
    expect(() => codec.decode(bytes)).toThrow(coded('AVRO_TOO_LARGE'));
  });

  it('with random damage decode to a valid value or throw an AvroError', async () => {
    const codec = await open(TREE);
    const intact = codec.encode({ ...leaf, children: [leaf, leaf] });
    const random = seededRandom(1);
    const outcomes = new Set<string>();
    for (let trial = 0; trial < 2000; trial += 1) {
      const bytes = Uint8Array.from(intact.subarray(0, random() < 0.2 ? trial % 60 : undefined));
      bytes[drawInteger(random, 0, intact.length)] = drawInteger(random, 0, 255);
      try {
        codec.encode(codec.decode(bytes));
        outcomes.add('valid');
      } catch (error) {
        outcomes.add(error instanceof AvroError ? error.code : String(error));
      }
    }
    expect([...outcomes].sort()).toEqual(['AVRO_MALFORMED', 'AVRO_UNKNOWN_SCHEMA', 'valid']);
  });
});
