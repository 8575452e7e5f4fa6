import { typedStore } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { type LsmOptions, openLsm } from '../../src/index.ts';

/** So small that writes stall all the time. */
const TINY = { memtableBytes: 1024, maxImmutableMemtables: 1, tableBytes: 2048 } as const;

const open = (fileSystem = new MemoryFileSystem(), more: LsmOptions<'json' | 'msgpack'> = {}) =>
  openLsm('d', { ...TINY, ...more, fileSystem, readOnly: false });

it('a transaction sees every earlier write, also one that is stalled', async () => {
  await using db = await open();
  let stalls = 0;
  const writes: Promise<unknown>[] = [];
  for (let round = 1; round <= 100; round += 1) {
    for (let i = 0; i < 6; i += 1) writes.push(db.put(['filler', i], 'x'.repeat(700)));
    writes.push(db.put('round', round));
    const increment = db.transact((tx) => {
      expect(tx.get('round')).toBe(round);
      tx.put('count', Number(tx.get('count') ?? 0) + 1);
    });
    writes.push(increment);
    expect(db.get('count')).toBe(round);
    if (db.store.status().writers === 'held') stalls += 1;
    if (round % 3 === 0) await Promise.all(writes);
  }
  await Promise.all(writes);
  expect([db.get('count'), stalls > 0]).toEqual([100, true]);
});

it.each(['json', 'msgpack'] as const)('transactions of %s agree with a map', async (encoding) => {
  const fileSystem = new MemoryFileSystem();
  let db = await open(fileSystem, { encoding });
  let committed = new Map<number, object>();
  let state = 7;
  const random = (below: number): number => (state = (state * 48_271) % 2_147_483_647) % below;
  const entriesOf = (map: Map<number, object>) =>
    [...map].sort(([a], [b]) => a - b).map(([key, value]) => ({ key, value }));

  for (let round = 0; round < 150; round += 1) {
    let model = new Map(committed);
    const mustFail = random(4) === 0;
    const done = db.transact((tx) => {
      let saved = { point: tx.savepoint(), model: new Map(model) };
      for (let step = 0; step < 30; step += 1) {
        const [key, kind] = [random(120), random(40)];
        if (kind < 22) {
          const value = { [`field${random(9)}`]: round };
          tx.put(key, value);
          model.set(key, value);
        } else if (kind < 34) {
          tx.delete(key);
          model.delete(key);
        } else if (kind === 34) {
          tx.deleteRange({ gte: key, lt: key + 30 });
          for (let each = key; each < key + 30; each += 1) model.delete(each);
        } else if (kind === 35) saved = { point: tx.savepoint(), model: new Map(model) };
        else if (kind === 36) {
          tx.rollbackTo(saved.point);
          model = new Map(saved.model);
        } else {
          const [reverse, limit] = [kind === 38, random(50)];
          const bounds = random(2) === 0 ? { gte: key, lt: key + 40 } : {};
          const { gte = 0, lt = 200 } = bounds;
          const within = entriesOf(model).filter((entry) => entry.key >= gte && entry.key < lt);
          const expected = (reverse ? within.reverse() : within).slice(0, limit);

          // A scan keeps the state of its first step.
          const scan = tx.range({ ...bounds, reverse, limit })[Symbol.iterator]();
          const first = scan.next();
          const beforeDetour = tx.savepoint();
          tx.deleteRange({ all: true });
          tx.put(key + 1, { detour: true });
          expect([...tx.keys()]).toEqual([key + 1]);
          expect(first.done ? [] : [first.value, ...Iterator.from(scan)]).toEqual(expected);
          tx.rollbackTo(beforeDetour);
        }
        expect(tx.get(key)).toEqual(model.get(key));
      }
      if (mustFail) throw new Error('undo');
    });
    if (mustFail) await expect(done).rejects.toThrow('undo');
    else committed = await done.then(() => model);
    if (round % 50 === 49) db = await db.close().then(() => open(fileSystem, { encoding }));
    expect([...db.range()]).toEqual(entriesOf(committed));
  }
  await db.close();
});

it('a read-only store, and a store that is no disk engine, refuse a transaction', async () => {
  const fileSystem = new MemoryFileSystem();
  await using _writer = await open(fileSystem);
  await using reader = await openLsm('d', { fileSystem, readOnly: true });
  // @ts-expect-error its type has no writing methods
  await expect(reader.transact(() => {})).rejects.toMatchObject({ code: 'STORAGE_READ_ONLY' });
  // @ts-expect-error its type says that it needs an engine
  await expect(typedStore(new MemoryStore()).transact(() => {})).rejects.toThrow('a disk engine');
});
