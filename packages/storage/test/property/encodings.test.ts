import { deepStrictEqual } from 'node:assert';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Operation,
  typedReader,
  typedStore,
  typedTransaction,
  WriteSet,
} from '../../src/index.ts';
import { MemoryStore } from '../../src/memory.ts';

const SEEDED = { seed: 1, numRuns: 60 };
const MSGPACK = { encoding: 'msgpack' } as const;

const anyText = fc.oneof(
  fc.string({ unit: 'binary', size: 'medium' }),
  fc.string({ unit: fc.constantFrom('\0', 'a', 'é', '\ufeff', '\ufffd', '😀'), maxLength: 80 }),
);
const text = anyText.filter((each) => !each.startsWith('\ufeff'));
const bytes = fc.oneof(
  fc.uint8Array(),
  fc.integer({ min: 2040, max: 2060 }).map((length) => new Uint8Array(length).fill(length)),
);
const field = fc.oneof(
  fc.constantFrom('a', 'b', '7', 'constructor', 'toJSON', 'hasOwnProperty'),
  text,
);
const { packable } = fc.letrec((tie) => ({
  packable: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, false),
    fc.integer({ min: -200, max: 200 }),
    // Adding zero turns -0 into 0, as both JSON and MessagePack do.
    fc.double().map((value) => value + 0),
    fc.bigInt(),
    fc.date(),
    text,
    bytes,
    // Without `size: 'max'`, fast-check leaves most nested collections empty.
    fc.array(tie('packable'), { maxLength: 4, size: 'max' }),
    fc
      .array(fc.tuple(field, tie('packable')), { maxLength: 4, size: 'max' })
      .map(Object.fromEntries),
    fc
      .array(fc.tuple(tie('packable'), tie('packable')), { maxLength: 3, size: 'max' })
      .map((all) => new Map(all)),
    fc.array(tie('packable'), { maxLength: 3, size: 'max' }).map((all) => new Set(all)),
  ),
}));
const VALUES = {
  json: fc
    .jsonValue({ stringUnit: 'binary', depthSize: 'medium' })
    .map((value) => JSON.parse(JSON.stringify(value))),
  msgpack: packable,
  text: anyText,
  bytes,
};

/** Another store with the same entries, as after a restart. */
async function copyOf(
  store: MemoryStore,
  keeps = (_key: Uint8Array) => true,
): Promise<MemoryStore> {
  const copy = new MemoryStore();
  const entries = [...store.range()].filter(({ key }) => keeps(key));
  await copy.write(entries.map((entry) => ({ type: 'put', ...entry })));
  return copy;
}

it.each(['json', 'msgpack', 'text', 'bytes'] as const)(
  '%s reads back what was written',
  (encoding) =>
    fc.assert(
      fc.property(fc.array(VALUES[encoding], { minLength: 1 }), async (values) => {
        const store = new MemoryStore();
        const db = typedStore<unknown, number, typeof encoding>(store, { encoding });
        for (const [key, value] of values.entries()) await db.put(key, value);
        deepStrictEqual(db.getMany([...values.keys()]), values);
        const reopened = typedStore(await copyOf(store), { encoding });
        deepStrictEqual(
          [...reopened.range()],
          values.map((value, key) => ({ key, value })),
        );
      }),
      SEEDED,
    ),
);

it.each(['json', 'msgpack', 'text'] as const)(
  '%s decodes any bytes, or throws its own error',
  async (encoding) => {
    const trailer = { json: [0x0a], msgpack: [0, 0, 0, 3], text: [1] }[encoding];
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 12 }),
        fc.uint8Array({ maxLength: 12 }),
        (key, content) => {
          const value = Uint8Array.of(...content, ...trailer);
          const entries = [{ key: Uint8Array.of(0x60, ...key, 0, 1, 0), value }];
          const reader = typedReader({ get: () => value, range: () => entries }, { encoding });
          try {
            expect([...reader.range()]).toHaveLength(1);
          } catch (error) {
            expect(error).toMatchObject({ code: 'STORAGE_WRONG_ENCODING' });
          }
        },
      ),
      { seed: 1, numRuns: 300 },
    );
  },
);

describe('MessagePack', () => {
  it('rejects what would not read back, and names its place', async () => {
    const db = typedStore(new MemoryStore(), MSGPACK);
    const cycle: unknown[] = [];
    cycle.push(cycle);
    const invalid = [
      () => {},
      Symbol(),
      /a/,
      new URL('a:b'),
      new Float32Array(1),
      '\ud800',
      '\ufeffa',
      cycle,
    ];
    const fields = [JSON.parse('{"__proto__":1}'), { __keys__: 1 }];
    const subclassed = [Array, Date, Map, Set].map(
      (Base) => new (class extends (Base as new () => object) {})(),
    );
    for (const value of [...invalid, ...fields, ...subclassed, new Set([() => {}])]) {
      await expect(db.put('k', { list: [value] })).rejects.toMatchObject({
        code: 'STORAGE_INVALID_VALUE',
        message: expect.stringContaining('the value.list[0]'),
      });
    }
    expect([...db.store.range()]).toEqual([]);
  });

  it('keeps a Buffer, and the objects of another realm', async () => {
    const db = typedStore(new MemoryStore(), MSGPACK);
    await db.put('k', [
      Buffer.of(1),
      runInNewContext('({ m: new Map([[1, new Set([new Date(2)])]]) })'),
    ]);
    expect(db.get('k')).toStrictEqual([
      Uint8Array.of(1),
      { m: new Map([[1, new Set([new Date(2)])]]) },
    ]);
  });

  it('keeps only the own fields of an object', async () => {
    const db = typedStore(new MemoryStore(), MSGPACK);
    const defaults = Object.assign(Object.create(null), { inherited: 1 });
    await db.put('k', Object.assign(Object.create(defaults), { own: 2 }));
    expect(db.get('k')).toStrictEqual({ own: 2 });
  });

  it('keeps its stored bytes', async () => {
    const store = new MemoryStore();
    await typedStore(store, MSGPACK).put('k', { a: 1, b: new Set([new Date(1000), 2n]) });
    const hex = (each: Uint8Array): string => Buffer.from(each).toString('hex');
    expect(
      [...store.range()].map(({ key, value }) => `${hex(key)} ${hex(value)}`),
    ).toMatchInlineSnapshot(`
      [
        "0f6d73677061636b00 5b2261222c2262225d",
        "606b000100 4001d4730092d6ff00000001d3000000000000000201ac4b03",
        "7f6d73677061636b00 5b2261222c2262225d",
      ]
    `);
  });
});

describe('inline structures', () => {
  /** It has too many fields to be shared. */
  const wide = (name: string) =>
    Object.fromEntries(Array.from({ length: 129 }, (_, i) => [`${name}${i}`, i]));
  const shapes = (name: string, length: number) =>
    Array.from({ length }, (_, i) => ({ [`${name}${i}`]: i }));

  it.each([0, 1, 40, 64, 254, 255])('recur in a value, beside %i shared ones', async (count) => {
    const store = new MemoryStore();
    const db = typedStore(store, MSGPACK);
    const values = [
      shapes('shared', count),
      // After 254, the first small object takes the last shared number.
      [wide('a'), { b: 1 }, wide('c'), wide('a'), wide('c')],
      shapes('own', 40).flatMap((each) => [each, { list: [each, each] }]),
    ];
    await db.put(0, values[0]);
    await db.put(1, values[1]);
    const writes = new WriteSet(store);
    typedTransaction(writes, MSGPACK).put(2, values[2]);
    await store.write(writes.operations());
    for (const reader of [db, typedReader(store, MSGPACK)]) {
      // msgpackr changes its way of reading a structure after a few uses.
      for (let round = 0; round < 5; round += 1)
        expect(reader.getMany([2, 1, 0, 2])).toEqual([2, 1, 0, 2].map((key) => values[key]));
    }
  });
});

describe('shared structures', () => {
  it('are hidden from scans, and outlive a deletion of everything', async () => {
    const db = typedStore(new MemoryStore(), MSGPACK);
    await db.put(null, { a: 1 });
    await db.put(Uint8Array.of(255), { b: 2 });
    for (const bounds of [
      {},
      { gte: [] },
      { gt: [] },
      { prefix: [] },
      { reverse: true, limit: 2 },
    ]) {
      expect([...db.range(bounds)]).toHaveLength(2);
    }
    await expect(db.deleteRange({})).rejects.toMatchObject({ code: 'STORAGE_INVALID_RANGE' });
    await db.deleteRange({ all: true });
    expect([...db.keys()]).toEqual([]);
    await db.put('k', { b: 3 });
    expect(typedReader(db.store, MSGPACK).get('k')).toEqual({ b: 3 });
  });

  it('are stored with their first use, also if an earlier use was rejected', async () => {
    const store = new MemoryStore();
    const db = typedStore(store, MSGPACK);
    const batches: (readonly Operation[])[] = [];
    const write = store.write.bind(store);
    store.write = (batch, options) => {
      batches.push(batch);
      return write(batch, options);
    };
    await expect(db.put('k', { a: 1 }, { durabel: true } as never)).rejects.toThrow('durabel');
    await db.delete('k');
    await db.put('k', { a: 2 });
    await db.put('l', { a: 3 });
    expect(batches.map(({ length }) => length)).toEqual([3, 1, 3, 1]);
    expect(typedReader(store, MSGPACK).getMany(['k', 'l'])).toEqual([{ a: 2 }, { a: 3 }]);
  });

  it('survive a view of a wrapper, whose writes reach the store late', async () => {
    const store = new MemoryStore();
    const wrapper = new Proxy(store, {
      get: (target, name) => {
        if (name === 'write') return async (batch: Operation[]) => target.write(await batch);
        const member = Reflect.get(target, name);
        return typeof member === 'function' ? member.bind(target) : member;
      },
    });
    const views = [typedStore(wrapper, MSGPACK), typedStore(store, MSGPACK)];
    const values = Array.from({ length: 6 }, (_, i) => ({ [`f${i}`]: i }));
    await Promise.all(values.map((value, key) => views[key % 2]!.put(key, value)));
    for (const reader of [...views, typedReader(store, MSGPACK)]) {
      expect(reader.getMany([...values.keys()])).toEqual(values);
    }
  });

  it('are limited in number, and agree between views, transactions and restarts', async () => {
    let store = new MemoryStore();
    const values = Array.from({ length: 300 }, (_, i) => [
      { [`f${i}`]: i },
      { [`f${i >> 1}`]: 64 },
    ]);
    for (const [key, value] of values.entries()) {
      if (key % 70 === 69) store = await copyOf(store);
      await typedStore(store, MSGPACK).put(key, value);
    }
    const writes = new WriteSet(store);
    typedTransaction(writes, MSGPACK).put(values.push([{ other: 1 }]) - 1, [{ other: 1 }]);
    await store.write(writes.operations());
    expect([...store.range()]).toHaveLength(values.length + 2 * 255);
    const reopened = typedStore(await copyOf(store), MSGPACK);
    for (let round = 0; round < 5; round += 1)
      expect(reopened.getMany([...values.keys()])).toEqual(values);
  });

  it.each([0x0f, 0x7f])(
    'survive the loss of the copy at %i, which the next put restores',
    async (end) => {
      const store = new MemoryStore();
      await typedStore(store, MSGPACK).put('k', { a: 1 });
      const db = typedStore(await copyOf(store, (key) => key[0] !== end), MSGPACK);
      expect(db.get('k')).toEqual({ a: 1 });
      await db.put('k', { a: 1 });
      expect([...db.store.range()]).toEqual([...store.range()]);
    },
  );

  it('that are lost make their values fail, and never give them other field names', async () => {
    const store = new MemoryStore();
    await typedStore(store, MSGPACK).put('old', { a: 1 });
    const db = typedStore(await copyOf(store, (key) => key[0] === 0x60), MSGPACK);
    const corrupt = expect.objectContaining({ code: 'STORAGE_CORRUPT' });
    expect(() => db.get('old')).toThrow(corrupt);
    await db.put('new', { b: 2 });
    expect(() => db.get('old')).toThrow(corrupt);
    expect(db.get('new')).toEqual({ b: 2 });
  });
});
