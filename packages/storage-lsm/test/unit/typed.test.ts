import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openLsm, salvageLsmStore } from '../../src/index.ts';

it('compresses unless told not to', async () => {
  const sizes = [];
  for (const compression of [undefined, false] as const) {
    const db = await openLsm('d', { fileSystem: new MemoryFileSystem(), compression });
    for (let i = 0; i < 100; i += 1) await db.put(i, 'the same words '.repeat(20));
    await db.store.compactRange();
    sizes.push(db.store.approximateSize());
    await db.close();
  }
  expect(sizes[0]).toBeLessThan(sizes[1]! / 4);
});

it('typed data reopens in key order, and only with its own encoding', async () => {
  const fileSystem = new MemoryFileSystem();
  const first = await openLsm('d', { fileSystem, encoding: 'text' });
  await first.put(['user', 10], 'Grace');
  await first.put(['user', 9], 'Ada');
  await first.close();

  await expect(openLsm('d', { fileSystem })).rejects.toThrow("pass { encoding: 'text' }");
  const second = await openLsm('d', { fileSystem, encoding: 'text' });
  const names: string[] = Array.from(second.range({ prefix: ['user'] }), ({ value }) => value);
  expect(names).toEqual(['Ada', 'Grace']);
  await second.close();
});

it('has memtables of 16 MiB, unless the volume is small or another size is given', async () => {
  const MIB = 1024 * 1024;
  const mibBeforeFlush = async (maxBytes: number, memtableBytes?: number): Promise<number> => {
    const fileSystem = new MemoryFileSystem({ maxBytes });
    const sizes = memtableBytes === undefined ? {} : { memtableBytes };
    await using db = await openLsm('d', { fileSystem, encoding: 'bytes', ...sizes });
    for (let mib = 0; ; mib += 1) {
      await db.put(mib, new Uint8Array(MIB));
      if (db.store.status().memtableBytes < (mib + 1) * MIB) return mib;
    }
  };
  expect(await mibBeforeFlush(1024 * MIB)).toBe(16);
  expect(await mibBeforeFlush(64 * MIB)).toBe(2);
  expect(await mibBeforeFlush(64 * MIB, 4 * MIB)).toBe(4);
});

it.each(['json', 'msgpack'] as const)(
  'with %s, a damaged first block fails only its own keys, before and after a salvage',
  async (encoding) => {
    const fileSystem = new MemoryFileSystem();
    const options = { fileSystem, encoding };
    const first = await openLsm('d', options);
    await first.write(
      Array.from({ length: 500 }, (_, key) => ({
        type: 'put',
        key,
        value: { key, pad: '.'.repeat(100) },
      })),
    );
    await first.compactRange();
    await first.close();
    const table = fileSystem.list('d').find((name) => name.includes('table'));
    const file = fileSystem.open(`d/${table}`, { mode: 'write' });
    const byte = new Uint8Array(1);
    file.read(100, byte);
    file.write(100, Uint8Array.of(byte[0]! ^ 1));
    file.close();

    const damaged = await openLsm('d', options);
    expect(() => damaged.get(0)).toThrow(expect.objectContaining({ code: 'STORAGE_CORRUPT' }));
    expect(damaged.get(499)).toMatchObject({ key: 499 });
    await damaged.close();
    const { lost } = await salvageLsmStore({ directory: 'd', target: 'saved', fileSystem });
    await using saved = await openLsm('saved', options);
    const intact = [...saved.range({ gt: lost[0]!.typed.lte })];
    expect(intact.length).toBeGreaterThan(400);
    for (const { key, value } of intact) expect(value).toMatchObject({ key });
  },
);

it('compacts and measures ranges of typed keys', async () => {
  await using db = await openLsm('d', { fileSystem: new MemoryFileSystem(), compression: false });
  for (const kind of ['a', 'b']) {
    await db.write(
      Array.from({ length: 500 }, (_, id) => ({
        type: 'put',
        key: [kind, id],
        value: '.'.repeat(100),
      })),
    );
  }
  await db.compactRange();
  const bytes = db.approximateSize();
  expect(db.approximateSize({ prefix: ['a'] }) / bytes).toBeCloseTo(0.5, 1);
  await db.deleteRange({ prefix: ['a'] });
  await db.compactRange({ prefix: ['a'] });
  expect(db.approximateSize() / bytes).toBeCloseTo(0.5, 1);
  await expect(db.compactRange({ gt: 1, gte: 1 })).rejects.toThrow('both gt and gte');
});

it('reads a checkpoint, and a store beside its writer, with readOnly', async () => {
  const options = { fileSystem: new MemoryFileSystem(), encoding: 'msgpack' } as const;
  await expect(openLsm('d', { ...options, readOnly: true })).rejects.toMatchObject({
    code: 'STORAGE_NOT_FOUND',
  });
  await using writer = await openLsm('d', options);
  await writer.put('k', { at: new Date(1) });
  await writer.store.checkpoint('copy');
  for (const directory of ['d', 'copy']) {
    await using db = await openLsm(directory, { ...options, readOnly: true });
    expect([...db.range()]).toEqual([{ key: 'k', value: { at: new Date(1) } }]);
    // @ts-expect-error: JavaScript can still call them
    for (const call of [() => db.put('k', { other: 1 }), () => db.compactRange()]) {
      await expect(call()).rejects.toMatchObject({ code: 'STORAGE_READ_ONLY' });
    }
  }
});

it('reopens the raw bytes of a package for that package, and refuses typed calls', async () => {
  const fileSystem = new MemoryFileSystem();
  const entry = { key: Uint8Array.of(0, 0x6a), value: Uint8Array.of(1) };
  const first = await openLsm('d', { fileSystem });
  await first.handOver().write([{ type: 'put', ...entry }]);
  await first.close();
  await using second = await openLsm('d', { fileSystem });
  expect(() => second.get('k')).toThrow('written as raw bytes');
  await expect(second.put('k', 1)).rejects.toMatchObject({ code: 'STORAGE_WRONG_ENCODING' });
  expect([...second.handOver().range()]).toEqual([entry]);
});

it('a tiny store takes little more than the space that its log keeps for deletions', async () => {
  const fileSystem = new MemoryFileSystem({ maxBytes: 2 ** 30 });
  await using db = await openLsm('d', { fileSystem });
  for (let key = 0; key < 10; key += 1) await db.put(key, { name: 'Ada' }, { durable: true });
  expect(2 ** 30 - db.store.status().freeBytes!).toBeLessThan(72 * 1024);
});
