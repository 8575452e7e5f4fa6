/** What a typed view refuses, keeps apart and releases. test/property has its round trips. */
import { runInNewContext } from 'node:vm';
import { describe, expect, it, vi } from 'vitest';
import { Yielder } from '../../src/engine/yielder.ts';
import {
  type Entry,
  StorageError,
  typedReader,
  typedStore,
  typedTransaction,
  WriteSet,
} from '../../src/index.ts';
import { MemoryStore } from '../../src/memory.ts';
import { Codec } from '../../src/typed/codec.ts';
import { decodeKey, encodeKey } from '../../src/typed/keys.ts';
import { openTyped } from '../../src/typed/open.ts';
import { SharedStructures } from '../../src/typed/shared-structures.ts';
import { TypedStore } from '../../src/typed/store.ts';
import { decodeBorrowedValue, decodeValue, encodeValue } from '../../src/typed/values.ts';

const MSGPACK = { encoding: 'msgpack' } as const;
const hex = (text: string) => new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'));
const coded = (code: string) => expect.objectContaining({ code: `STORAGE_${code}` });
const corrupt = new StorageError('STORAGE_CORRUPT', 'a bad block');
const closed = new StorageError('STORAGE_CLOSED', 'closed');
const fail = (error: Error) => (): never => {
  throw error;
};

/** The key 'k', and the JSON value 1. */
const [K, ONE] = ['606b000100', '310a'];
/** The key of the first shared structure, without its first byte. */
const STRUCTURE = '6d73677061636b00';

async function storeOf(entries: Record<string, string>): Promise<MemoryStore> {
  const store = new MemoryStore();
  for (const [key, value] of Object.entries(entries))
    await store.write([{ type: 'put', key: hex(key), value: hex(value) }]);
  return store;
}

describe('raw bytes', () => {
  it.each([
    ['no end', '606b000101'],
    ['no part', '00'],
    ['bytes after its end', '606b00010000'],
    ['a string without an end', '606b00'],
    ['a wrong end of a string', '606b000200'],
    ['invalid UTF-8', '60ff000100'],
    ['a short number', '30bff0000000000000'],
    ['an unknown tag', '99bff000000000000000'],
  ])('with %s are no key, whatever follows them', (_, key) => {
    const bytes = hex(`${K}${key}0100`);
    expect(() => decodeKey(bytes, 5, bytes.length - 2)).toThrow(coded('WRONG_ENCODING'));
  });

  it.each([
    ['json', '7b0a'],
    ['text', 'ff01'],
    ['text', '8001'],
    ['msgpack', '03'],
    ['msgpack', '00000003'],
    ['msgpack', '9200000003'],
    ['bytes', '0109'],
  ] as const)('are no %s value: %s', (encoding, value) => {
    expect(() => decodeValue(encoding, hex(value))).toThrow(coded('WRONG_ENCODING'));
    expect(() => decodeValue(encoding, hex(value))).toThrow('raw bytes');
  });

  it("that are empty do not take their neighbour's tag", () => {
    expect(() => decodeBorrowedValue('text', hex('6101'), 2, 2)).toThrow(coded('WRONG_ENCODING'));
  });

  it.each([
    { [K]: '7b0a' },
    { [K]: 'ff01' },
    { [K]: '09' },
    { '0f74': '09', '75': ONE },
    { [`0e${STRUCTURE}`]: ONE },
    { [`7f${STRUCTURE.replace('6d', '6e')}`]: ONE },
  ])('keep every typed call from their store: %j', async (entries) => {
    const store = await storeOf(entries as never);
    expect(() => typedStore(store)).toThrow(coded('WRONG_ENCODING'));
    const db = new TypedStore(store, { encoding: 'json', durable: true });
    expect(() => db.range()).toThrow('raw bytes');
    await expect(db.delete('k')).rejects.toThrow('raw bytes');
    expect(db.handOver()).toBe(store);
    expect(() => db.get('k')).toThrow('not by a typed store');
  });

  it('after typed entries show that a package has the store already', async () => {
    const store = await storeOf({ '0f74': '09', [K]: ONE, ff: '09' });
    expect(typedStore(store).handOver()).toBe(store);
    const reserved = await storeOf({ '0f74': '09', [K]: ONE });
    expect(() => typedStore(reserved).handOver()).toThrow(coded('WRONG_ENCODING'));
  });
});

describe('opening', () => {
  it.each(['0f', '7f'])('knows MessagePack by a structure at %s alone', async (end) => {
    const store = await storeOf({ [end + STRUCTURE]: '5b5d' });
    expect(() => typedStore(store)).toThrow("written as 'msgpack'");
    expect(() => typedStore(store)).toThrow(coded('WRONG_ENCODING'));
  });

  it('checks the last entry if the first is corrupt, and hides no other error', async () => {
    const store = await storeOf({ [K]: ONE });
    const range = store.range.bind(store);
    store.range = (bounds) => (bounds?.reverse ? range(bounds) : fail(corrupt)());
    expect(typedStore(store).get('k')).toBe(1);
    expect(() => typedStore(store, { encoding: 'text' })).toThrow("written as 'json'");
    store.range = fail(closed);
    Object.assign(store, { anyEntry: () => ({ key: hex(K), value: hex('6101') }) });
    expect(() => typedStore(store)).toThrow("written as 'text'");
    Object.assign(store, { anyEntry: undefined });
    expect(() => typedStore(store)).toThrow(closed);
  });

  function engineOf(open: () => Promise<MemoryStore>) {
    const calls: unknown[] = [];
    const engine = {
      who: 'openTest',
      fields: { fileSystem: { words: 'anything', accepts: () => true } },
      async openPlatformFileSystem() {
        return { fileSystem: 'platform', close: async () => void calls.push('platform closed') };
      },
      async open(options: object) {
        calls.push(options);
        const store = await open();
        return Object.assign(store, { close: async () => void calls.push('store closed') });
      },
      View: TypedStore,
    };
    const opening = (options?: object, directory = 'data') =>
      openTyped<object, MemoryStore, TypedStore>(directory, options, engine as never);
    return { calls, opening };
  }
  const LIFE = [{ directory: 'data', fileSystem: 'platform' }, 'store closed', 'platform closed'];

  it("closes the store once, and then the platform's file system but not the user's", async () => {
    const { calls, opening } = engineOf(() => storeOf({ [K]: ONE }));
    const db = await opening();
    await Promise.all([db[Symbol.asyncDispose](), db[Symbol.asyncDispose]()]);
    expect(calls.splice(0)).toEqual(LIFE);
    await (await opening({ fileSystem: 'own' })).close();
    expect(calls).toEqual([{ directory: 'data', fileSystem: 'own' }, 'store closed']);
  });

  it('leaves nothing open when it fails', async () => {
    const { calls, opening } = engineOf(() => storeOf({ [K]: ONE }));
    await expect(opening({ encoding: 'xml' })).rejects.toThrow('encoding');
    await expect(opening({}, '')).rejects.toThrow('the directory');
    await expect(opening({ encoding: 'text' })).rejects.toThrow("written as 'json'");
    expect(calls).toEqual(LIFE);
    const broken = engineOf(fail(corrupt));
    await expect(broken.opening()).rejects.toBe(corrupt);
    await expect(broken.opening({ fileSystem: 'own' })).rejects.toBe(corrupt);
    expect(broken.calls[1]).toBe('platform closed');
  });
});

describe('a write', () => {
  it.each([
    ['text', 1],
    ['text', '\ud800'],
    ['text', Uint8Array.of(1)],
    ['bytes', 'text'],
    ['msgpack', undefined],
    ['msgpack', { '\ud800': 1 }],
    ['msgpack', new Map([[1, () => {}]])],
  ] as const)('of %s rejects %o, which would not read back', (encoding, value) => {
    expect(() => encodeValue(encoding, value)).toThrow(coded('INVALID_VALUE'));
  });

  it('accepts a depth of 100, and rejects more', () => {
    for (const wrap of [
      (x: unknown) => [x],
      (x: unknown) => ({ x }),
      (x: unknown) => new Set([x]),
    ]) {
      const deep = Array.from({ length: 100 }).reduce(wrap, 0);
      expect(decodeValue('msgpack', encodeValue('msgpack', deep))).toEqual(deep);
      expect(() => encodeValue('msgpack', wrap(deep))).toThrow('nested more than 100');
    }
  });

  it.each([
    'new Date(1)',
    'new Map([[1, null]])',
    'new Set(["a"])',
    'Uint8Array.of(1, 2, 3).subarray(1)',
  ])('keeps %s of another realm, in any container', (source) => {
    const foreign = source.startsWith('new') ? runInNewContext(source) : Buffer.of(2, 3);
    const local = new Function(`return ${source}`)();
    const containers = [
      (x: unknown) => x,
      (x: unknown) => [x, 0],
      (x: unknown) => ({ x, y: 0 }),
      (x: unknown) => new Set([x, 0]),
    ];
    for (const wrap of containers)
      expect(decodeValue('msgpack', encodeValue('msgpack', wrap(foreign)))).toStrictEqual(
        wrap(local),
      );
  });

  it('passes its options and sync to the store, and leaves it what is no batch', async () => {
    const store = new MemoryStore();
    const [write, sync] = [vi.spyOn(store, 'write'), vi.spyOn(store, 'sync')];
    const db = typedStore(store, MSGPACK);
    const durable = { durable: true };
    await expect(db.write('a' as never)).rejects.toEqual(coded('INVALID_ARGUMENT'));
    await expect(db.put('k', { a: 1 }, 7 as never)).rejects.toThrow();
    await expect(db.write([null as never])).rejects.toEqual(coded('INVALID_ARGUMENT'));
    write.mockClear();
    await db.write(
      [
        { type: 'delete', key: 'j' },
        { type: 'put', key: 'k', value: { a: 1 } },
      ],
      durable,
    );
    expect(typedReader(store, MSGPACK).get('k')).toEqual({ a: 1 });
    await db.write([{ type: 'deleteRange', prefix: 'k' }], durable);
    await db.sync();
    expect(write.mock.calls.map(([, options]) => options)).toEqual([durable, durable]);
    expect([db.has('k'), sync.mock.calls.length]).toEqual([false, 1]);
  });
});

describe('a range', () => {
  it('keeps each of its bounds beside the reserved keys', async () => {
    const db = typedStore(new MemoryStore(), MSGPACK);
    for (const key of [null, 1, 2, 3]) await db.put(key, { a: 1 });
    const keys = (bounds: object) => [...db.keys(bounds)];
    expect([keys({ gt: null, lt: 3 }), keys({ gte: 2, lte: 2 })]).toEqual([[1, 2], [2]]);
    for (const bounds of [{ gt: [], gte: [] }, { lt: {} }, { prefix: {} }])
      expect(() => keys(bounds)).toThrow(coded('INVALID_RANGE'));
    await db.deleteRange({ gte: [], lte: null });
    await db.deleteRange({ lte: [] });
    await db.deleteRange({ gte: [2], lt: 3, all: undefined });
    expect([...typedReader(db.store, MSGPACK).keys()]).toEqual([1, 3]);
    await db.deleteRange({ gte: null });
    expect(Array.from(db.store.range(), ({ key }) => key[0])).toEqual([0x0f, 0x7f]);
  });

  it('hides no key that begins with 0x7f, except under MessagePack', async () => {
    const db = typedStore(await storeOf({ [K]: ONE, '7f': ONE }));
    expect(() => [...db.keys()]).toThrow('raw bytes');
  });

  it('matches a prefix of bytes, and deletes by no empty one', async () => {
    const db = typedStore(new MemoryStore());
    for (const key of ['0102', '02']) await db.put(hex(key), 0);
    await expect(db.deleteRange({ prefix: hex('') })).rejects.toEqual(coded('INVALID_RANGE'));
    await db.deleteRange({ prefix: hex('01') });
    expect([...db.keys()]).toEqual([hex('02')]);
  });

  it('by position counts no shared structure', () => {
    const codec = Codec.forStore(new MemoryStore(), 'msgpack');
    const value = encodeValue('msgpack', 1);
    const entries = [undefined, { key: hex(`7f${STRUCTURE}`), value }, { key: hex(K), value }];
    expect(entries.map((entry) => codec.decodeEntry(entry))).toEqual([
      undefined,
      undefined,
      { key: 'k', value: 1 },
    ]);
  });

  it('of an LSM tree is compacted and measured within its bounds', async () => {
    const [approximateSize, compactRange] = [vi.fn(() => 7), vi.fn(async () => {})];
    const store = Object.assign(new MemoryStore(), { approximateSize });
    const db = new TypedStore(store, { encoding: 'json', durable: true });
    const [range, bytes] = [
      { gte: 'a', lt: 'b' },
      { gte: encodeKey('a'), lt: encodeKey('b') },
    ];
    await expect(db.compactRange()).rejects.toEqual(coded('READ_ONLY'));
    Object.assign(store, { compactRange });
    await db.compactRange(range, { rewrite: true });
    expect(db.approximateSize(range)).toBe(7);
    expect(compactRange).toHaveBeenCalledWith(bytes, { rewrite: true });
    expect(approximateSize).toHaveBeenCalledWith(bytes);
  });
});

describe.each(['iterator', 'engine'])('a scan of an %s', (kind) => {
  /** Lends each value in one buffer, which the next step overwrites. */
  function readerOf(...values: string[]) {
    const counts = { opened: 0, ended: 0 };
    const buffer = new Uint8Array(2);
    const iterate = (): Iterator<Entry> => {
      const rest = [...values];
      counts.opened += 1;
      return {
        next() {
          if (rest.length === 0) return { done: true, value: undefined };
          buffer.set(hex(rest.shift()!));
          return { done: false, value: { key: hex(K), value: buffer } };
        },
        return() {
          counts.ended += 1;
          return { done: true, value: undefined };
        },
      };
    };
    const scan = () => {
      const entries = iterate();
      const spans = { keyBytes: hex(K), keyStart: 0, keyEnd: 5, valueStart: 0, valueEnd: 2 };
      const step = () => (entries.next().done ? undefined : { ...spans, valueBytes: buffer });
      return { step, return: entries.return };
    };
    const range = () =>
      kind === 'engine'
        ? { scan, yielder: new Yielder(undefined) }
        : { [Symbol.iterator]: iterate };
    return {
      counts,
      db: typedReader({ get: () => undefined, range } as never, { encoding: 'bytes' }),
    };
  }

  it('returns values that share nothing with the store', async () => {
    const { db } = readerOf('0102', '0202');
    const entries = [...db.range()];
    for await (const entry of db.range()) entries.push(entry);
    expect(entries.map(({ value }) => value[0])).toEqual([1, 2, 1, 2]);
  });

  it('is released by `throw`, and has the helpers of a generator', async () => {
    const { db, counts } = readerOf('0102', '0202');
    for (const entries of [db.range()[Symbol.iterator](), db.range()[Symbol.asyncIterator]()]) {
      await entries.next();
      await expect(async () => entries.throw!(closed)).rejects.toBe(closed);
    }
    expect(counts).toEqual({ opened: 2, ended: 2 });
    const takeOf = (source: Iterable<unknown>) => Reflect.get(source[Symbol.iterator](), 'take');
    expect(takeOf(db.range())).toBe(takeOf([]));
  });

  it('is released once, after a break or an error, and stays ended', () => {
    const { db, counts } = readerOf('0102', '0109', '0302');
    const [unused, failing] = [db.range()[Symbol.iterator](), db.range()[Symbol.iterator]()];
    unused.return!();
    for (const _ of db.range()) break;
    failing.next();
    expect(() => failing.next()).toThrow('raw bytes');
    expect(counts).toEqual({ opened: 2, ended: 2 });
    failing.return!();
    expect([unused.next().done, failing.next().done, counts.ended]).toEqual([true, true, 2]);
  });
});

it('a snapshot is released by `using`, and a view checks for a key without its value', async () => {
  const db = typedStore(await storeOf({ [K]: ONE }));
  db.snapshot()[Symbol.dispose]();
  expect((db.store as MemoryStore).status().snapshots).toBe(0);
  const plain = typedReader({ get: (key) => db.store.get(key), range: () => [] });
  expect([plain.has('k'), plain.has('l')]).toEqual([true, false]);
});

describe('shared structures', () => {
  /** Another view of the same entries, as after a restart, whose `get` may fail. */
  async function reopen(store: MemoryStore, failure = (_key: Uint8Array): Error | void => {}) {
    const copy = new MemoryStore();
    await copy.write([...store.range()].map((entry) => ({ type: 'put', ...entry })));
    const get = copy.get.bind(copy);
    copy.get = (key) => {
      const error = failure(key);
      return error ? fail(error)() : get(key);
    };
    return { db: typedStore(copy, MSGPACK), write: vi.spyOn(copy, 'write') };
  }
  async function written(...values: object[]): Promise<MemoryStore> {
    const store = new MemoryStore();
    for (const [key, value] of values.entries()) await typedStore(store, MSGPACK).put(key, value);
    return store;
  }

  it('have one numbering in all views of a store', async () => {
    const store = new MemoryStore();
    const [one, other] = [typedStore(store, MSGPACK), typedStore(store, MSGPACK)];
    for (const db of [one, other]) await db.put('warm', 0);
    await one.put(0, { a: 1 });
    await other.put(1, { b: 2 });
    expect((await reopen(store)).db.getMany([0, 1])).toEqual([{ a: 1 }, { b: 2 }]);
  });

  it.each([0, 1])(
    'are read from the other copy if number %i is corrupt, which no write touches',
    async (n) => {
      const store = await written({ a: 1 }, { b: 2 }, { c: 3 });
      const isBad = (key: Uint8Array) => key[0] === 0x0f && key.at(-1) === n;
      const { db, write } = await reopen(store, (key) => (isBad(key) ? corrupt : undefined));
      expect(db.get(1)).toEqual({ b: 2 });
      await db.put(3, { d: 4 });
      const keys = write.mock.calls[0]![0].map((each) => (each as Entry).key);
      expect([keys.some(isBad), keys.length]).toEqual([false, 1]);
    },
  );

  it('fail a value if any one of those before its own was replaced', async () => {
    const value = (await written({ a: 1 }, { b: 1 }, { c: 1 })).get(encodeKey(2))!;
    const other = await written({ a: 1 }, { x: 1 }, { c: 1 });
    await other.write([{ type: 'put', key: encodeKey(2), value }]);
    expect(() => typedReader(other, MSGPACK).get(2)).toThrow(coded('CORRUPT'));
  });

  it('that cannot be read are never replaced', async () => {
    const store = await written({ a: 1 });
    const bothCorrupt = await reopen(store, (key) => (key[0] === 0x30 ? undefined : corrupt));
    await bothCorrupt.db.put(1, { b: 2 });
    expect(bothCorrupt.write.mock.calls[0]![0]).toHaveLength(1);
    expect(bothCorrupt.db.get(1)).toEqual({ b: 2 });
    expect(() => bothCorrupt.db.get(0)).toThrow(coded('CORRUPT'));
    const failing = await reopen(store, (key) => (key[0] === 0x0f ? closed : undefined));
    await expect(failing.db.put(1, { b: 2 })).rejects.toBe(closed);
  });

  it('get a lost copy back with the next put, each under its own number', async () => {
    const store = await written({ a: 1 }, { b: 2 });
    const whole = [...store.range()];
    await store.write([{ type: 'deleteRange', prefix: hex('0f') }]);
    const { db } = await reopen(store);
    await db.put(1, { b: 2 });
    expect([...db.store.range({})]).toEqual(whole);
  });

  it('outlast a `deleteRange` of all keys, so raw entries can be restored later', async () => {
    const store = await written({ a: 1 });
    const db = typedStore(store, MSGPACK);
    const backup = [...store.range()];
    await db.deleteRange({ all: true });
    await db.put(1, { b: 2 });
    await store.write(backup.map((entry) => ({ type: 'put', ...entry })));
    expect((await reopen(store)).db.getMany([0, 1])).toEqual([{ a: 1 }, { b: 2 }]);
  });

  it('are all deleted by `clear`, and a reader learns their successors', async () => {
    const store = await written({ a: 1 }, { b: 2 });
    const [db, reader] = [typedStore(store, MSGPACK), typedReader(store, MSGPACK)];
    expect(reader.get(0)).toEqual({ a: 1 });
    const receipt = { key: hex('0f746162732f'), value: hex('01') };
    await store.write([{ type: 'put', ...receipt }]);
    await db.clear();
    expect([...store.range()]).toEqual([receipt]);
    await db.put(0, { c: 3 });
    expect(reader.get(0)).toEqual({ c: 3 });
  });

  it('of a pending write stay unsaved when damage is found', () => {
    const structures = new SharedStructures({ get: fail(corrupt), range: () => [] }, 100);
    structures.add(['a']);
    structures.load();
    expect(structures.unsaved()?.puts).toHaveLength(2);
  });

  it("come from the engine's copy under damage, which only a healthy writer replaces", () => {
    const load = (get: () => undefined, maxValueBytes: number) => {
      const structureBackup = { read: () => [['a']], write: vi.fn() };
      const structures = new SharedStructures(
        { get, range: () => [], structureBackup },
        maxValueBytes,
      );
      structures.load();
      structures.backUp();
      return [structures.fields, structureBackup.write.mock.calls.length];
    };
    expect(load(fail(corrupt), 100)).toEqual([[['a']], 0]);
    expect(load(() => undefined, 0)).toEqual([[], 0]);
    expect(load(() => undefined, 100)).toEqual([[], 1]);
  });

  it('are not made of more than 128 fields or 4096 bytes', async () => {
    const wide = (length: number) =>
      Object.fromEntries(Array.from({ length }, (_, i) => [`f${i}`, 0]));
    const long = (bytes: number) => ({ ['x'.repeat(bytes - 4)]: 0 });
    const counts: number[] = [];
    for (const value of [wide(128), wide(129), long(4096), long(4097)])
      counts.push([...(await written(value)).range()].length);
    expect(counts).toEqual([3, 1, 3, 1]);
  });

  it('are not needed by what a transaction writes', async () => {
    const writes = new WriteSet(await written({ a: 1 }));
    const transaction = typedTransaction(writes, MSGPACK);
    transaction.put(1, transaction.get(0));
    const value = writes.get(encodeKey(1))!;
    expect(decodeValue('msgpack', value)).toEqual({ a: 1 });
  });

  it.each([1, 3_000])('may be loaded into the memory of a value of %i bytes', async (length) => {
    const value = { a: 'x'.repeat(length) };
    const store = await written(value, { b: 1 });
    const lent = store.get(encodeKey(0))!.slice();
    const get = (key: Uint8Array) => {
      lent.fill(0);
      return store.get(key);
    };
    const range = () => [{ key: encodeKey(0), value: lent }];
    expect([...typedReader({ get, range }, MSGPACK).range()]).toEqual([{ key: 0, value }]);
  });

  it('fail a value that needs them in a reader that has none', async () => {
    const stored = (await written({ a: 1 })).get(encodeKey(0))!;
    expect(() => decodeValue('msgpack', stored)).toThrow(coded('CORRUPT'));
    for (const trailer of ['01000003', '00010003'])
      expect(() => decodeValue('msgpack', hex(`01${trailer}`))).toThrow(coded('CORRUPT'));
  });
});
