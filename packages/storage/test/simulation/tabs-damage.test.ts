import { expect, it } from 'vitest';
import { StorageError } from '../../src/index.ts';
import { LOW } from '../../src/typed/reserved-keys.ts';
import { World } from './tabs-world.ts';

it('old and new tabs read a store whose receipts are damaged, and write nothing', async () => {
  const world = new World();
  await world.handOver();
  const old = world.connect();
  await world.finish(old.put('k', 1));
  const get = world.store.get.bind(world.store);
  world.store.get = (key) => {
    if (key[0] === LOW) throw new StorageError('STORAGE_CORRUPT', 'a bad page');
    return get(key);
  };
  await world.handOver();
  for (const db of [old, world.connect()]) {
    expect(await world.finish(db.put('k', 2))).toBe('STORAGE_FAILED');
    expect(await world.finish(db.get('k'))).toBe(1);
  }
  expect(world.resignations).toBe(0);
});

it('a host whose engine has already failed from damage serves reads, and does not resign', async () => {
  const world = new World();
  await world.handOver();
  const db = world.connect();
  await world.finish(db.put('k', 1));
  const status = world.store.status();
  const cause = new StorageError('STORAGE_CORRUPT', 'a bad page');
  world.store.status = () => ({ ...status, state: 'failed' });
  world.store.sync = () => Promise.reject(new StorageError('STORAGE_FAILED', 'failed', { cause }));
  await world.handOver();
  expect(await world.finish(db.put('k', 2))).toBe('STORAGE_FAILED');
  expect([await world.finish(db.get('k')), world.resignations]).toEqual([1, 0]);
});
