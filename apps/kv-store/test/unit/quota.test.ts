import { systemClock } from '@ds/clock';
import type { CommittedEntry } from '@ds/raft';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { encodeBatch } from '../../src/formats/commands.ts';
import { Quota } from '../../src/node/quota.ts';

it('a write that is reapplied after resource exhaustion counts once', async () => {
  const store = new MemoryStore();
  const machine = await openCoordinationMachine({ store, countsBytes: true });
  const quota = new Quota(10_000, machine, systemClock);
  const get = store.get.bind(store);
  let reads = 0;
  store.get = (key) => {
    reads += 1;
    if (reads === 3) throw new StorageError('STORAGE_TOO_MANY_FILES', 'too many open files');
    return get(key);
  };
  const entries = ['a', 'b', 'a', 'c'].map((name, i): CommittedEntry => {
    const value = Buffer.alloc(100 * (i + 1));
    const command = encodeBatch([{ type: 'put', key: Buffer.from(name), value }]);
    return { index: i + 1, term: 1, kind: 'command', tag: undefined, command };
  });
  await expect(machine.apply(entries)).rejects.toMatchObject({ code: 'STORAGE_TOO_MANY_FILES' });
  expect(quota.usedBytes).toBe(0);
  await machine.apply(entries);
  const used = quota.usedBytes;
  await quota.count();
  expect([used, used]).toEqual([quota.usedBytes, 3 + 300 + 200 + 400]);
});

it('the quota alert fires once, and again only after usage has fallen', async () => {
  const machine = await openCoordinationMachine({ store: new MemoryStore(), countsBytes: true });
  const told: string[] = [];
  const quota = new Quota(1_000, machine, systemClock, (problem) => told.push(problem));
  let index = 0;
  const put = async (bytes: number): Promise<number> => {
    index += 1;
    const value = Buffer.alloc(bytes);
    const command = encodeBatch([{ type: 'put', key: Buffer.from('a'), value }]);
    await machine.apply([{ index, term: 1, kind: 'command', tag: undefined, command }]);
    return told.length;
  };
  expect([await put(998), await put(999), await put(950), await put(999)]).toEqual([0, 1, 1, 1]);
  expect([await put(500), await put(2_000), await put(3_000)]).toEqual([1, 2, 2]);
  expect(told[0]).toContain('its quota is 1000: delete some keys');
  await quota.count();
  expect(told).toHaveLength(2);
});
