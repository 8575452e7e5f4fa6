import { setImmediate } from 'node:timers/promises';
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
  ['put', ['k', 'new', { ack: 'all' }], /no option 'ack'/],
  ['get', ['k', { fence: [{ key: 'lock', version: '1' }] }], /no option 'fence'/],
  ['get', ['k', { signal: 'soon' }], /signal must be/],
  ['range', [{}, { limit: 1 }], /no option 'limit'/],
])('%s rejects an option that it cannot honour: %j', async (method, given, message) => {
  await using db = await openTransactions({ store: new MemoryStore(), encoding: 'text' });
  await db.run((tx) => tx.put('k', 'old'));
  const body = (tx: unknown) => (tx as Untyped)[method]!(...given);
  await expect(db.run(body)).rejects.toThrow(message);
  await expect(db.serial(body)).rejects.toThrow(message);
  expect(await db.run((tx) => Promise.all(['k'].map(tx.get, tx)))).toEqual(['old']);
});

const { signal } = new AbortController();

it.each([
  [false],
  [null],
  [0],
  [''],
  [{ signal }],
  [{ consistency: 'linearizable', bookmark: {} }],
  [{ consistency: 'stale' }],
  [{ ack: 'quorum', useReserve: true }],
  [{ if: false, fence: [], signal: null }],
])('every call accepts options that ask for nothing more: %j', async (options) => {
  await using db = await openTransactions({ store: new MemoryStore(), encoding: 'text' });
  const body = (given: unknown) => {
    const tx = given as Untyped;
    tx.put!('kept', 'new', options);
    tx.put!('deleted', 'new', options);
    tx.delete!('deleted', options);
    return [tx.get!('kept', options), tx.range!({}, options)];
  };
  const expected = ['new', [{ key: 'kept', value: 'new' }]];
  expect(await db.run((tx) => Promise.all(body(tx)))).toEqual(expected);
  expect(await db.serial(body)).toEqual(expected);
});

it('the signal of a call ends its wait, and aborts the attempt', async () => {
  const options = {
    store: new MemoryStore(),
    encoding: 'text',
    isolation: 'two-phase-locking',
  } as const;
  await using db = await openTransactions(options);
  const controller = new AbortController();
  const reason = new Error('the caller has left');
  const put = (tx: unknown) => (tx as Untyped).put!('k', 'late', { signal: controller.signal });
  let release = (): void => {};
  const holder = db.run(async (tx) => {
    await tx.put('k', 'held');
    await new Promise<void>((resolve) => (release = resolve));
  });
  await setImmediate();
  // The call is not awaited, so only the failure of the attempt keeps it from committing.
  const blocked = db.run((tx) => void put(tx));
  await setImmediate();
  controller.abort(reason);
  await expect(blocked).rejects.toBe(reason);
  release();
  await holder;
  await expect(db.run(put)).rejects.toBe(reason);
  expect(await db.run((tx) => tx.get('k'))).toBe('held');
});
