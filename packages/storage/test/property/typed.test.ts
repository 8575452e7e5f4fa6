import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Key,
  type KeyPart,
  typedReader,
  typedStore,
  typedTransaction,
  WriteSet,
} from '../../src/index.ts';
import { MemoryStore } from '../../src/memory.ts';

const SEEDED = { seed: 1, numRuns: 150 };
const text = fc.string({
  unit: fc.constantFrom('\0', '\x01', 'a', 'b', 'é', '\ufeff', '\uffff', '😀'),
  maxLength: 3,
});
const part: fc.Arbitrary<KeyPart> = fc.oneof(
  fc.constantFrom(null, false, true),
  fc.integer({ min: -2, max: 11 }),
  // Adding zero turns -0 into 0, which is the same key.
  fc.double({ noNaN: true }).map((value) => value + 0),
  fc.bigInt(),
  fc.date({ noInvalidDate: true }),
  text,
  fc.array(fc.constantFrom(0, 1, 255), { maxLength: 3 }).map((bytes) => new Uint8Array(bytes)),
);
const tuple = fc.array(part, { minLength: 1, maxLength: 3 });

/** A part as its type's rank followed by numbers, which compare as the documentation says. */
function sortable(value: KeyPart): (number | bigint)[] {
  if (value === null) return [0];
  if (typeof value === 'boolean') return [1, Number(value)];
  if (typeof value === 'number') return [2, value];
  if (typeof value === 'bigint') return [3, value];
  if (value instanceof Date) return [4, value.getTime()];
  return typeof value === 'string'
    ? [5, ...Array.from(value, (each) => each.codePointAt(0)!)]
    : [6, ...value];
}

function lexicographic<T>(
  a: readonly T[],
  b: readonly T[],
  compare: (a: T, b: T) => number,
): number {
  for (let i = 0; i < Math.min(a.length, b.length); i += 1) {
    const order = compare(a[i]!, b[i]!);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

const compareKeys = (a: KeyPart[], b: KeyPart[]): number =>
  lexicographic(a, b, (x, y) =>
    lexicographic(sortable(x), sortable(y), (m, n) => (m < n ? -1 : Number(m > n))),
  );

async function filled(keys: KeyPart[][]) {
  const db = typedStore(new MemoryStore());
  await db.write(keys.map((key) => ({ type: 'put', key, value: 0 })));
  const sorted = keys
    .toSorted(compareKeys)
    .filter((key, i, all) => i === 0 || compareKeys(all[i - 1]!, key) !== 0);
  return { db, sorted };
}

const keysOf = (entries: Iterable<{ key: Key }>): KeyPart[][] =>
  Array.from(entries, ({ key }) => (Array.isArray(key) ? key : [key]));

describe('typed keys', () => {
  it('sort as their values do, and read back unchanged', () =>
    fc.assert(
      fc.property(fc.array(tuple, { size: 'medium' }), tuple, async (keys, bound) => {
        const { db, sorted } = await filled(keys);
        expect(keysOf(db.range())).toEqual(sorted);
        expect(keysOf(db.range({ gt: bound }))).toEqual(
          sorted.filter((key) => compareKeys(key, bound) > 0),
        );
        expect(keysOf(db.range({ lte: bound, reverse: true }))).toEqual(
          sorted.filter((key) => compareKeys(key, bound) <= 0).reverse(),
        );
      }),
      SEEDED,
    ));

  it('are the same alone and as a tuple of one', () =>
    fc.assert(
      fc.property(fc.oneof(text, part), async (key) => {
        expect((await filled([[key]])).db.get(key)).toBe(0);
      }),
      SEEDED,
    ));

  it('match a tuple prefix by whole parts, and a string prefix by characters', () =>
    fc.assert(
      fc.property(
        fc.array(fc.tuple(text, part), { size: 'medium' }),
        text,
        async (keys, prefix) => {
          const { db, sorted } = await filled(keys);
          expect(keysOf(db.range({ prefix: [prefix] }))).toEqual(
            sorted.filter(([first]) => first === prefix),
          );
          expect(keysOf(db.range({ prefix }))).toEqual(
            sorted.filter(([first]) => (first as string).startsWith(prefix)),
          );
        },
      ),
      SEEDED,
    ));
});

describe('a typed store', () => {
  const VALUES = {
    json: { a: [1, 'é', null] },
    text: '\ufeffé\n',
    bytes: new Uint8Array([0, 10]),
    msgpack: { at: new Date(5), ids: new Set([1n]) },
  };
  const ENCODINGS = ['json', 'text', 'bytes', 'msgpack'] as const;

  it.each(ENCODINGS)(
    'reads %s back, and names it when opened with another encoding',
    async (encoding) => {
      const store = new MemoryStore();
      const db = typedStore(store, { encoding });
      await db.put('k', VALUES[encoding]);
      expect(db.get(['k'])).toEqual(VALUES[encoding]);
      const seen: unknown[] = [];
      for await (const entry of db.range()) seen.push(entry);
      expect(seen).toEqual([{ key: 'k', value: VALUES[encoding] }]);
      for (const other of ENCODINGS.filter((each) => each !== encoding)) {
        const advice = `pass { encoding: '${encoding}' }`;
        expect(() => typedStore(store, { encoding: other })).toThrow(advice);
        expect(() => typedReader(store, { encoding: other }).get('k')).toThrow(advice);
      }
    },
  );

  it('keeps its stored bytes', async () => {
    const store = new MemoryStore();
    await typedStore(store).put(['a', 1], [2]);
    const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
    expect([...store.range()].map(({ key, value }) => [hex(key), hex(value)])).toEqual([
      ['6061000130bff000000000000000', '5b325d0a'],
    ]);
  });

  it('refuses a store of raw bytes', async () => {
    const store = new MemoryStore();
    await store.write([{ type: 'put', key: Buffer.from('user'), value: Buffer.from('1\n') }]);
    expect(() => typedStore(store)).toThrow(/the key "user" was written as raw bytes/);
    const view = typedStore(new MemoryStore());
    expect(() => typedStore(view as never)).toThrow(/must be a KeyValueStore .* typed view/);
  });

  it('rejects invalid input, and changes nothing', async () => {
    const db = typedStore(new MemoryStore());
    await db.put('a', 1);
    const valid = { type: 'delete', key: 'a' };
    const invalid = {
      STORAGE_INVALID_KEY: [[], undefined, Number.NaN, [['a']], {}, '\ud800'].map((key) => ({
        type: 'delete',
        key,
      })),
      STORAGE_INVALID_VALUE: [undefined, new Date(0), { a: Number.NaN }].map((value) => ({
        type: 'put',
        key: 'b',
        value,
      })),
      STORAGE_INVALID_RANGE: [
        {},
        { prefix: '' },
        { prefix: [] },
        { gt: [] },
        { gte: [] },
        { gte: 'a', lt: undefined },
        { prefx: 'a' },
      ].map((range) => ({ type: 'deleteRange', ...range })),
      STORAGE_INVALID_ARGUMENT: [null, { type: 'del', key: 'a' }, { ...valid, value: 1 }],
    };
    for (const [code, operations] of Object.entries(invalid)) {
      for (const each of operations)
        await expect(db.write([valid, each] as never)).rejects.toMatchObject({ code });
    }
    for (const bounds of ['a', ['a'], new Date(0), { prefix: undefined }, { views: true }]) {
      expect(() => db.range(bounds as never)).toThrow(
        expect.objectContaining({ code: 'STORAGE_INVALID_RANGE' }),
      );
    }
    expect([...db.range()]).toEqual([{ key: 'a', value: 1 }]);
  });

  it('answers has, getMany and keys without decoding a value', async () => {
    const db = typedStore<number>(new MemoryStore());
    await db.write([1, 2].map((id) => ({ type: 'put', key: ['n', id], value: id })));
    expect(db.getMany([['n', 2], 'none', ['n', 1]])).toEqual([2, undefined, 1]);
    expect(() => db.getMany('n' as never)).toThrow('takes an array of keys');
    const writes = new WriteSet(db.store);
    typedTransaction(writes, { encoding: 'text' }).put(['n', 3], 'text');
    await db.store.write(writes.operations());
    expect([db.has(['n', 3]), db.has(['n', 4])]).toEqual([true, false]);
    expect([...db.keys({ reverse: true, limit: 2 })]).toEqual([
      ['n', 3],
      ['n', 2],
    ]);
    expect(() => [...db.range()]).toThrow("pass { encoding: 'text' }");
  });

  it('takes an empty string as a bound like any other key', async () => {
    const db = typedStore(new MemoryStore());
    await db.write([1, '', 'a', 'z'].map((key) => ({ type: 'put', key, value: 0 })));
    await db.deleteRange({ gte: '', lt: 'm' });
    await db.deleteRange({ lt: [] });
    expect([...db.keys()]).toEqual([1, 'z']);
    await db.deleteRange({ gte: '' });
    expect([...db.keys()]).toEqual([1]);
  });

  it('hides and keeps its reserved keys', async () => {
    const store = new MemoryStore();
    const reserved = { key: Uint8Array.of(0x0f, 0x74), value: Uint8Array.of(9) };
    await store.write([{ type: 'put', ...reserved }]);
    const db = typedStore(store);
    await db.put('a', 1);
    expect(() => typedStore(store, { encoding: 'text' })).toThrow("written as 'json'");
    expect([...db.keys({ gt: [] }), ...db.keys({ reverse: true })]).toEqual(['a', 'a']);
    await db.deleteRange({ lt: 'a' });
    await db.deleteRange({ all: true });
    expect([...store.range()]).toEqual([reserved]);
  });

  it('is handed over to a package only while it has no typed values', async () => {
    const used = typedStore(new MemoryStore());
    await used.put('a', 1);
    expect(() => used.handOver()).toThrow('holds typed values');
    const db = typedStore(new MemoryStore());
    expect([db.handOver(), db.handOver()]).toEqual([db.store, db.store]);
    expect(() => db.get('a')).toThrow('given to a package');
    await expect(db.put('a', 1)).rejects.toMatchObject({ code: 'STORAGE_WRONG_ENCODING' });
    await expect(db.deleteRange({ all: true })).rejects.toThrow('given to a package');
  });

  it('shares its data with snapshots and transactions', async () => {
    const db = typedStore<number>(new MemoryStore());
    await db.write([1, 2, 3].map((id) => ({ type: 'put', key: ['n', id], value: id })));
    const snapshot = db.snapshot();
    const transaction = typedTransaction<number>(new WriteSet(db.store));
    transaction.put(['n', 4], transaction.get(['n', 3])! + 1);
    transaction.delete(['n', 1]);
    expect(Array.from(transaction.range({ prefix: ['n'] }), ({ value }) => value)).toEqual([
      2, 3, 4,
    ]);
    await db.deleteRange({ lt: ['n', 3] });
    await db.delete(['n', 3]);
    expect([[...db.range()], snapshot.get(['n', 1])]).toEqual([[], 1]);
    snapshot.release();
    expect(db.store.status().snapshots).toBe(0);
  });
});
