import { jsonKv, type Kv, openKv } from '@ds/kv';
import { openSharded } from '@ds/shard';
import { StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { openTransactions } from '@ds/txn';
import { expect, it, onTestFinished } from 'vitest';

/** Like a disk engine, and unlike `maxBytes`, it rejects even a put that shrinks a value. */
class FillingStore extends MemoryStore {
  isFull = false;

  override async write(...[batch, options]: Parameters<MemoryStore['write']>): Promise<void> {
    if (this.isFull && !options?.useReserve && batch.some(({ type }) => type === 'put'))
      throw new StorageError('STORAGE_FULL', 'no space left');
    return super.write(batch, options);
  }
}

/** The shard that fills has the keys before 'h', and the reserved keys. */
async function shop() {
  const disk = new FillingStore();
  const node = (store = new MemoryStore()) => openKv({ store });
  const shards = { a: await node(disk), b: await node(), c: await node() };
  const indexes = { value: { keys: (value: Uint8Array) => [value.length] } };
  const options = { name: 'shop', map: await node(), shards, splitAt: ['h', 'q'], indexes };
  const kv = await openSharded(options);
  await kv.index('value').build();
  const db = await openTransactions({ kv, encoding: 'json' });
  onTestFinished(async () => {
    for (const each of [db, kv, options.map, ...Object.values(shards)]) await each.close();
  });
  await db.run((tx) => Promise.all([...'abckz'].map((key) => tx.put(key, 1))));
  const keys = async () => (await jsonKv(db.kv).range()).entries.map(({ key }) => key).join('');
  return { disk, kv, db, keys };
}

it('a full shard rejects puts, and commits deletes within it and across shards', async () => {
  const { disk, db, keys } = await shop();
  disk.isFull = true;
  for (const written of ['d', 'dy']) {
    const put = db.run((tx) => Promise.all([...written].map((key) => tx.put(key, 1))));
    await expect(put).rejects.toMatchObject({ code: 'TXN_UNAVAILABLE' });
  }
  await db.run((tx) => tx.delete('a'));
  await db.run((tx) => Promise.all([tx.delete('b'), tx.delete('z')]));
  expect(await keys()).toBe('ck');
});

it('a delete whose intents could exhaust the reserve is rejected, and succeeds in parts', async () => {
  const { disk, db, keys } = await shop();
  const remove = (names: string) =>
    db.run((tx) => Promise.all([...names].map((key) => tx.delete(key))));
  await db.run((tx) => Promise.all([...'defg'].map((key) => tx.put(key, 'x'.repeat(300_000)))));
  disk.isFull = true;
  await expect(remove('defgz')).rejects.toMatchObject({ code: 'TXN_UNAVAILABLE' });
  await remove('dez');
  await remove('fgk');
  expect(await keys()).toBe('abc');
});

it('a full shard of the records does not stop a transaction on other shards', async () => {
  const { disk, db, keys } = await shop();
  disk.isFull = true;
  await db.run((tx) => Promise.all([tx.put('m', 1), tx.put('y', 1), tx.delete('k')]));
  expect(await keys()).toBe('abcmyz');
});

it('an intent on a shard that has filled since does not block its key', async () => {
  const { disk, kv, db } = await shop();
  const batch: Kv['batch'] = async (writes, options) => {
    const version = await kv.batch(writes, options);
    disk.isFull ||= writes.some(({ key }) => key[0] === 'a'.charCodeAt(0));
    return version;
  };
  await using writer = await openTransactions({ kv: { ...kv, batch }, encoding: 'json' });
  await writer.run((tx) => Promise.all([tx.put('a', 2), tx.put('z', 2)]));
  expect(disk.isFull).toBe(true);
  expect(await db.run((tx) => tx.get('a'))).toBe(2);
});

it('a plain delete of an indexed record succeeds on a full shard', async () => {
  const { disk, kv, keys } = await shop();
  disk.isFull = true;
  await kv.delete('a');
  expect(await keys()).toBe('bckz');
});
