import { randomBytes } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { eachRecord, openJournal } from '@ds/journal';
import { openKeyVault } from '@ds/journal/crypto-shredding';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';

it('who was erased is gone from every record, and nobody else is', async () => {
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
      // What is sealed is text in base64, which by chance holds any name without a blank.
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
  // They come back as somebody new.
  await journal.append([{ stream: 'order/2', records: [await order('p-1', 'Ada L again')] }]);
  expect(await buyers()).toEqual([null, { name: 'Bob M' }, null, { name: 'Ada L again' }]);
});

it('two who begin with a person at once have one key, also when each has opened the keys', async () => {
  const memory = new MemoryStore();
  // As a store does that is holding writers back.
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

it('what was changed is not taken for what was erased', async () => {
  const people = openKeyVault({ store: new MemoryStore(), randomBytes });
  const sealed = await people.seal('p-1', 'secret');
  const bytes = Buffer.from(sealed.$sealed, 'base64');
  bytes[25]! ^= 1;
  const changed = { ...sealed, $sealed: bytes.toString('base64') };
  expect(() => people.open(changed)).toThrow(/has been changed/);
  await people.seal('p-2', 1);
  expect(() => people.open({ ...sealed, $person: 'p-2' })).not.toThrow();
  expect(people.open({ ...sealed, $person: 'p-2' })).toBeNull();
});
