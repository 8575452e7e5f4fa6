import { randomBytes } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { eachRecord, openJournal } from '@ds/journal';
import { openKeyVault } from '@ds/journal/crypto-shredding';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtree } from '@ds/storage-btree';
import { openLsm } from '@ds/storage-lsm';
import { expect, it } from 'vitest';

it('erasing a person affects all of their records and no others', async () => {
  const store = new MemoryStore();
  const journal = await openJournal({ store });
  const people = openKeyVault({ store, randomBytes });
  const order = async (person: string, name: string) => ({
    type: 'placed',
    data: { total: 40, buyer: await people.seal(person, { name }), notes: ['quick'] },
  });
  const records = await Promise.all([
    order('p-1', 'Ada L'),
    order('p-2', 'Bob M'),
    order('p-1', 'A.'),
  ]);
  await journal.append([{ stream: 'order/1', records }]);
  const buyers = async (): Promise<unknown[]> => {
    const found: unknown[] = [];
    for await (const { data } of eachRecord(journal.read())) {
      // The names contain a space, so they cannot occur in the base64 ciphertext by chance.
      expect(JSON.stringify(data)).not.toMatch(/Ada L|Bob M/);
      const { total, notes, buyer } = people.open<Record<string, unknown>>(data);
      expect([total, notes]).toEqual([40, ['quick']]);
      found.push(buyer);
    }
    return found;
  };
  expect(await buyers()).toEqual([{ name: 'Ada L' }, { name: 'Bob M' }, { name: 'A.' }]);
  await people.erase('p-1');
  expect(await buyers()).toEqual([null, { name: 'Bob M' }, null]);
  // A returning person gets a new key.
  await journal.append([{ stream: 'order/2', records: [await order('p-1', 'Ada L again')] }]);
  expect(await buyers()).toEqual([null, { name: 'Bob M' }, null, { name: 'Ada L again' }]);
});

it.each([
  ['an LSM tree', (fileSystem: MemoryFileSystem) => openLsm('data', { fileSystem })],
  ['a B+tree', (fileSystem: MemoryFileSystem) => openBtree('data', { fileSystem })],
])('an erased key has left the files of %s', async (_, open) => {
  const fileSystem = new MemoryFileSystem();
  const key = randomBytes(32);
  const isStored = (): boolean =>
    fileSystem
      .list('data')
      .filter((name) => !name.includes('lock'))
      .some((name) => Buffer.from(readWholeFile(fileSystem, `data/${name}`)).includes(key));
  const store = await open(fileSystem);
  const vault = openKeyVault({
    store,
    randomBytes: (length) => (length === key.length ? key : randomBytes(length)),
  });
  await vault.seal('p-1', 'Ada');
  expect(isStored()).toBe(true);
  await vault.erase('p-1');
  expect(isStored()).toBe(false);
  await store.close();
});

it('concurrent first seals for a person share one key, even across vaults', async () => {
  const memory = new MemoryStore();
  // Simulates a write stall.
  const write: MemoryStore['write'] = async (batch, options) => {
    await setImmediate();
    await memory.write(batch, options);
  };
  const store = new Proxy(memory, {
    get(target, name) {
      const value = name === 'write' ? write : (Reflect.get(target, name) as unknown);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
  const sealed = await Promise.all(
    ['a', 'b'].map((text) => openKeyVault({ store, randomBytes }).seal('p-1', text)),
  );
  expect(openKeyVault({ store, randomBytes }).open(sealed)).toEqual(['a', 'b']);
});

it('tampering is not mistaken for erasure', async () => {
  const people = openKeyVault({ store: new MemoryStore(), randomBytes });
  const sealed = await people.seal('p-1', 'secret');
  const bytes = Buffer.from(sealed.$sealed, 'base64');
  bytes[25]! ^= 1;
  const changed = { ...sealed, $sealed: bytes.toString('base64') };
  expect(() => people.open(changed)).toThrow(/was changed after encryption/);
  await people.seal('p-2', 1);
  expect(() => people.open({ ...sealed, $person: 'p-2' })).not.toThrow();
  expect(people.open({ ...sealed, $person: 'p-2' })).toBeNull();
});
