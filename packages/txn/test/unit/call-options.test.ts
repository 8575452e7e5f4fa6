import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openTransactions } from '../../src/index.ts';

type Untyped = Record<string, (...given: unknown[]) => unknown>;

it.each([
  ['put', ['k', 'new', { if: 'absent' }], /no option 'if'; read the key with tx.get/],
  ['put', ['k', 'new', 5_000], /takes its options as an object/],
  ['put', ['k', 'new', { ttlMs: 5_000 }], /has no TTLs; remove ttlMs/],
  ['put', ['k', 'new', { keepTtl: true }], /has no TTLs; remove keepTtl/],
  ['delete', ['k', { if: { version: '1' } }], /no option 'if'/],
  ['get', ['k', { consistency: 'stale' }], /no option 'consistency'/],
  ['range', [{}, { limit: 1 }], /no option 'limit'/],
])('%s rejects an option that it cannot honour: %j', async (method, given, message) => {
  await using db = await openTransactions({ store: new MemoryStore(), encoding: 'text' });
  await db.run((tx) => tx.put('k', 'old'));
  const body = (tx: unknown) => (tx as Untyped)[method]!(...given);
  await expect(db.run(body)).rejects.toThrow(message);
  await expect(db.serial(body)).rejects.toThrow(message);
  expect(await db.run((tx) => Promise.all(['k'].map(tx.get, tx)))).toEqual(['old']);
});
