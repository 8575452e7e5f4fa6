/** A named tree satisfies the store contract, and a forest is atomic across its trees. */
import { keyValueStoreConformance } from '@ds/storage/conformance';
import { MemoryFileSystem } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { openBtreeForest, openBtreeStore } from '../../src/index.ts';
import { text, toText } from '../text.ts';
import { TINY } from '../tiny.ts';

const put = (key: string) => ({ type: 'put' as const, key: text(key), value: text(`of ${key}`) });

describe('a tree between two others', () => {
  keyValueStoreConformance({
    describe,
    it,
    expect,
    steps: 1000,
    async create() {
      const fileSystem = new MemoryFileSystem();
      const forest = await openBtreeForest({ ...TINY, fileSystem, directory: 'd' });
      const first = await forest.tree('first');
      const store = await forest.tree('tested');
      const last = await forest.tree('last');
      for (const each of [first, last]) await each.write([put('a'), put('\u00ff\u00ff')]);
      const close = async (): Promise<void> => {
        await store.close();
        expect([first.countRange(), last.countRange()]).toEqual([2, 2]);
        await forest.close();
      };
      return { store, close };
    },
  });
});

describe('a forest', () => {
  it('isolates its trees, counts per tree, and keeps them after reopening', async () => {
    const fileSystem = new MemoryFileSystem();
    const options = { ...TINY, fileSystem, directory: 'd' };
    const forest = await openBtreeForest(options);
    const [users, orders] = await Promise.all([forest.tree('users'), forest.tree('orders')]);
    expect(await forest.tree('users')).toBe(users);
    await users.write([put('a'), put('b'), put('c')]);
    await orders.write([put('b')]);
    expect([users.countRange(), orders.countRange()]).toEqual([3, 1]);
    expect([users.rank(text('c')), orders.rank(text('c'))]).toEqual([2, 1]);
    expect([users.at(1), orders.at(1)].map((each) => each && toText(each.key))).toEqual([
      'b',
      undefined,
    ]);
    await orders.write([{ type: 'deleteRange', all: true }]);
    expect([users.countRange(), orders.countRange()]).toEqual([3, 0]);
    await forest.close();
    await using again = await openBtreeForest(options);
    expect(again.names()).toEqual(['orders', 'users']);
    expect(toText((await again.tree('users')).get(text('c'))!)).toBe('of c');
    await again.store.verify();
  });

  it('updates several trees atomically in a batch or transaction', async () => {
    await using forest = await openBtreeForest({
      ...TINY,
      fileSystem: new MemoryFileSystem(),
      directory: 'd',
    });
    const [a, b] = await Promise.all([forest.tree('a'), forest.tree('b')]);
    await forest.write([
      { tree: a, ...put('1') },
      { tree: b, ...put('1') },
    ]);
    const invalid = forest.write([
      { tree: a, ...put('2') },
      { tree: b, type: 'delete', key: new Uint8Array(0) },
    ]);
    await expect(invalid).rejects.toMatchObject({ code: 'STORAGE_INVALID_KEY' });
    expect([a.countRange(), b.countRange()]).toEqual([1, 1]);
    await forest.transact((transaction) => {
      transaction.tree(a).delete(text('1'));
      const savepoint = transaction.savepoint();
      transaction.tree(b).deleteRange({ all: true });
      transaction.rollbackTo(savepoint);
      transaction.tree(b).put(text('2'), text('of a'));
      expect(transaction.tree(b).countRange()).toBe(2);
      expect(transaction.tree(a).countRange()).toBe(0);
    });
    expect([a.countRange(), b.countRange()]).toEqual([0, 2]);
  });

  it('gives new trees distinct ids, even when both are created at once', async () => {
    await using forest = await openBtreeForest({
      ...TINY,
      fileSystem: new MemoryFileSystem(),
      directory: 'd',
    });
    const waiting = Promise.all([forest.tree('users'), forest.tree('orders')]);
    const [users, orders] = await waiting;
    await users.write([put('a')]);
    expect(orders.countRange()).toBe(0);
  });

  it('recreates a dropped tree empty', async () => {
    await using forest = await openBtreeForest({
      ...TINY,
      fileSystem: new MemoryFileSystem(),
      directory: 'd',
    });
    const old = await forest.tree('t');
    await old.write([put('x')]);
    const dropped = forest.drop('t');
    const again = forest.tree('t');
    const late = old.write([put('ghost')]).then(
      () => 'taken',
      () => 'refused',
    );
    await dropped;
    const other = await forest.tree('other');
    await other.write([put('y')]);
    expect([(await again).countRange(), await late]).toEqual([0, 'taken']);
    expect(forest.names()).toEqual(['other', 't']);
  });

  it('rejects a tree of another forest, and a name instead of a tree', async () => {
    const open = (): ReturnType<typeof openBtreeForest> =>
      openBtreeForest({ ...TINY, fileSystem: new MemoryFileSystem(), directory: 'd' });
    await using forest = await open();
    await using other = await open();
    const [mine, theirs] = [await forest.tree('mine'), await other.tree('theirs')];
    await mine.write([put('a')]);
    const all = { type: 'deleteRange', all: true } as const;
    await expect(forest.write([{ tree: theirs, ...all }])).rejects.toThrow('of another forest');
    await expect(forest.write([{ tree: 'mine' as never, ...all }])).rejects.toThrow('got "mine"');
    await expect(forest.transact((tx) => tx.tree(theirs))).rejects.toThrow('of another forest');
    expect(mine.countRange()).toBe(1);
  });

  it('cannot be opened as a single store, nor a store as a forest', async () => {
    const options = { ...TINY, fileSystem: new MemoryFileSystem(), directory: 'd' };
    await (await openBtreeStore(options)).close();
    await expect(openBtreeForest(options)).rejects.toThrow('open it with openBtreeStore');
    const forest = { ...options, directory: 'f' };
    await (await openBtreeForest(forest)).close();
    await expect(openBtreeStore(forest)).rejects.toThrow('open it with openBtreeForest');
  });

  it('deletes the contents of a dropped tree and closes its handle', async () => {
    await using forest = await openBtreeForest({
      ...TINY,
      fileSystem: new MemoryFileSystem(),
      directory: 'd',
    });
    const old = await forest.tree('t');
    await old.write([put('x')]);
    await forest.drop('t', { durable: true });
    await forest.drop('t');
    expect(forest.names()).toEqual([]);
    expect(() => old.get(text('x'))).toThrow(/closed/);
    expect((await forest.tree('t')).countRange()).toBe(0);
    await expect(forest.tree('')).rejects.toThrow(RangeError);
  });
});
