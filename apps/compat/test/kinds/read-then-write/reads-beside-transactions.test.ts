/** A transaction reads only through its argument, because any other read would miss its writes. */
import type { Key, TypedStore } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openBtree, openBtreeForest } from '@ds/storage-btree';
import { openHash } from '@ds/storage-hash';
import { type LsmStore, openLsm } from '@ds/storage-lsm';
import { describe, expect, it } from 'vitest';

type Db = TypedStore<unknown, Key, LsmStore>;
type Read = (db: Db) => () => unknown;

const KEY = Uint8Array.of(0x40);
const REFUSAL = { code: 'STORAGE_INVALID_ARGUMENT', message: /read through the function's/ };

/** Each row prepares a read before the transaction, and makes it inside. */
const READS: Readonly<Record<string, Read>> = {
  get: (db) => () => db.get('ada'),
  has: (db) => () => db.has('ada'),
  getMany: (db) => () => db.getMany(['ada']),
  range: (db) => () => [...db.range()],
  keys: (db) => () => [...db.keys()],
  snapshot: (db) => () => db.snapshot(),
  'an earlier range': (db) => {
    const all = db.range();
    return () => [...all];
  },
  'get of bytes': (db) => () => db.store.get(KEY),
  'range of bytes': (db) => () => [...db.store.range()],
};

async function expectRefusal(transaction: Promise<unknown>): Promise<void> {
  await expect(transaction).rejects.toMatchObject({
    code: REFUSAL.code,
    message: expect.stringMatching(REFUSAL.message),
  });
}

describe.each([openLsm, openBtree, openHash] as (typeof openLsm)[])('%o', (open) => {
  async function bank(encoding: 'json' | 'msgpack' = 'json'): Promise<Db> {
    const options = { fileSystem: new MemoryFileSystem(), encoding };
    const first = await open('bank', options);
    await first.put('ada', { balance: 100 });
    await first.close();
    return open('bank', options);
  }

  it.each(Object.entries(READS))(
    '%s fails the transaction, even if it is caught',
    async (_, row) => {
      await using db = await bank();
      const read = row(db);
      await expectRefusal(
        db.transact((tx) => {
          tx.put('ada', { balance: 70 });
          expect(read).toThrow(REFUSAL.message);
        }),
      );
      expect(db.get('ada')).toEqual({ balance: 100 });
    },
  );

  it.each(['json', 'msgpack'] as const)(
    'its argument, an earlier snapshot and another store of %s stay readable',
    async (encoding) => {
      await using db = await bank(encoding);
      await using other = await bank(encoding);
      using before = db.snapshot();
      const seen = await db.transact((tx) => {
        tx.put('ada', { balance: 70 });
        return [tx, before, other].flatMap((each) => [each.get('ada'), [...each.keys()]]);
      });
      expect(seen).toEqual([70, 100, 100].flatMap((balance) => [{ balance }, ['ada']]));
    },
  );
});

it.each(['countRange', 'rank', 'at'] as const)('%s of a B+tree is refused', async (method) => {
  await using db = await openBtree('bank', { fileSystem: new MemoryFileSystem() });
  const reads = { countRange: () => db.countRange(), rank: () => db.rank(1), at: () => db.at(0) };
  await expectRefusal(db.transact(() => void reads[method]()));
});

it('a read through a tree of the forest is refused', async () => {
  await using forest = await openBtreeForest({
    fileSystem: new MemoryFileSystem(),
    directory: 'd',
  });
  const tree = await forest.tree('accounts');
  await expectRefusal(forest.transact(() => tree.get(KEY)));
});
