import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { isDeletion } from '../../src/engine/deletion.ts';
import { type Operation, StorageError, typedStore } from '../../src/index.ts';
import { MemoryStore } from '../../src/memory.ts';
import type { WatchEvent } from '../../src/tabs.ts';
import { decodeKey } from '../../src/typed/keys.ts';
import { LOW } from '../../src/typed/reserved-keys.ts';
import { isStructureKey } from '../../src/typed/shared-structures.ts';
import { TIMEOUT_MS, World } from './tabs-world.ts';

const HOUR_MS = 3_600_000;
const TABS = 3;

/** Changes a receipt on its way to the store, to plant a bug. */
type Plant = (receipt: { last: number; refused: unknown[] }) => object;

/** Records the typed keys that it is given, and refuses puts while it is full. */
function recordingStore(plant?: Plant) {
  const store = Object.assign(new MemoryStore(), { applied: [] as string[], isFull: false });
  const write = store.write.bind(store);
  const planted = (operation: Operation): Operation => {
    if (plant === undefined || operation.type !== 'put' || operation.key[0] !== LOW)
      return operation;
    const receipt = plant(JSON.parse(new TextDecoder().decode(operation.value)));
    return { ...operation, value: new TextEncoder().encode(JSON.stringify(receipt)) };
  };
  store.write = async (batch, options) => {
    if (store.isFull && !options?.useReserve && !isDeletion(batch)) {
      throw new StorageError('STORAGE_FULL', 'full');
    }
    await write(batch.map(planted), options);
    for (const each of batch) {
      if (each.type === 'put' && each.key[0] !== LOW) store.applied.push(`${decodeKey(each.key)}`);
    }
  };
  return store;
}

async function started(...given: ConstructorParameters<typeof World>): Promise<World> {
  const world = new World(...given);
  await world.handOver();
  return world;
}

describe('under handovers', () => {
  const step = fc.oneof(
    { weight: 4, arbitrary: fc.tuple(fc.constant('put'), fc.nat(TABS - 1)) },
    { weight: 12, arbitrary: fc.tuple(fc.constant('deliver'), fc.nat(2 * TABS - 1)) },
    { weight: 2, arbitrary: fc.tuple(fc.constant('fill or empty'), fc.constant(0)) },
    { weight: 1, arbitrary: fc.tuple(fc.constant('hand over'), fc.constant(0)) },
  );
  const check = (plant?: Plant) =>
    fc.assert(
      fc.property(fc.array(step, { minLength: 60, maxLength: 90 }), async (steps) => {
        const store = recordingStore(plant);
        const world = await started(store);
        const tabs = Array.from({ length: TABS }, () => world.connect());
        await world.deliverAll();
        const outcomes: Promise<string[]>[] = [];
        for (const [kind, at] of steps) {
          const key = `${at}/${String(outcomes.length).padStart(3, '0')}`;
          if (kind === 'deliver') await world.deliver(at);
          else if (kind === 'hand over') await world.handOver();
          else if (kind === 'fill or empty') store.isFull = !store.isFull;
          else
            outcomes.push(
              tabs[at]!.put(key, 1).then(
                () => [key],
                () => [],
              ),
            );
        }
        await world.deliverAll();
        const acknowledged = (await Promise.all(outcomes)).flat();
        for (let tab = 0; tab < TABS; tab += 1) {
          const own = (key: string) => key.startsWith(`${tab}/`);
          expect(store.applied.filter(own)).toEqual(acknowledged.filter(own));
        }
      }),
      { seed: 1, numRuns: 60, endOnFailure: true },
    );

  it('exactly the acknowledged writes are applied, once and in order', () => check());

  it.for<[string, Plant]>([
    ['forget the last write', (receipt) => ({ ...receipt, last: 0 })],
    ['forget the refused writes', (receipt) => ({ ...receipt, refused: [] })],
  ])('receipts that %s are caught', ([, plant]) =>
    expect(check(plant)).rejects.toThrow(/Property failed/),
  );
});

it.for([
  ['json', { text: 'é', list: [1, null] }],
  ['msgpack', { at: new Date(5), ids: new Set([2n]), bytes: Uint8Array.of(1) }],
  ['msgpack', { items: [{ sku: 'a' }, { sku: 'b' }] }],
  ['text', '"quoted"'],
  ['bytes', Uint8Array.of(0, 255)],
] as const)('another tab and a typed view read the same %s values', async ([encoding, value]) => {
  const world = await started(undefined, { encoding });
  const [writer, reader] = [world.connect(), world.connect()];
  const keys = [['a', new Date(1)], ['a', 'b'], 'c'];
  await world.finish(writer.write(keys.map((key) => ({ type: 'put', key, value }))));
  const entries = keys.map((key) => ({ key, value }));
  expect(await world.finish(reader.range())).toEqual(entries);
  expect([...typedStore(world.store, { encoding }).range()]).toEqual(entries);
  const reads = [reader.get('c'), reader.has('d'), reader.getMany(['d', 'c'])];
  expect(await world.finish(Promise.all(reads))).toEqual([value, false, [undefined, value]]);
  const last = reader.keys({ prefix: ['a'], reverse: true, limit: 1 });
  expect(await world.finish(last)).toEqual([['a', 'b']]);
});

it('a host shares the structures of MessagePack values', async () => {
  const encoding = 'msgpack';
  const world = await started(undefined, { encoding });
  await world.finish(world.connect({ encoding }).put('k', { a: 1 }));
  expect([...world.store.range()].filter(({ key }) => isStructureKey(key))).toHaveLength(2);
});

it('arguments are copied at the call, also from a proxy', async () => {
  const world = await started();
  const db = world.connect();
  const [key, value] = [new Proxy(['user', 1], {}), new Proxy({ name: 'Ada' }, {})];
  const calls = Promise.all([db.put(key, value), db.range({ prefix: key })]);
  key[1] = 2;
  value.name = 'Grace';
  const entry = { key: ['user', 1], value: { name: 'Ada' } };
  expect(await world.finish(calls)).toEqual([undefined, [entry]]);
});

it('an invalid call is rejected alone, and changes nothing', async () => {
  const world = await started();
  const db = world.connect() as unknown as Record<string, (...args: unknown[]) => Promise<unknown>>;
  const put = { type: 'put', key: 'a', value: 1 };
  const calls: [string, string, ...unknown[]][] = [
    ['VALUE', 'put', 'a', new Date()],
    ['VALUE', 'put', 'a', undefined],
    ['KEY', 'put', () => {}, 1],
    ['KEY', 'write', [put, { ...put, key: Number.NaN }]],
    ['KEY', 'put', 'a'.repeat(100_000), 1],
    ['KEY', 'get', undefined],
    ['ARGUMENT', 'put', 'a', 1, { sync: true }],
    ['ARGUMENT', 'write', put],
    ['ARGUMENT', 'write', [put, null]],
    ['ARGUMENT', 'write', [{ ...put, ttl: 1 }]],
    ['ARGUMENT', 'getMany', 'a'],
    ['RANGE', 'range', 'a'],
    ['RANGE', 'keys', { limit: -1 }],
    ['RANGE', 'deleteRange', {}],
    ['RANGE', 'deleteRange', undefined],
    ['RANGE', 'deleteRange', { gte: undefined, lt: 'z' }],
  ];
  const valid = db.put!('kept', 1);
  const codes = calls.map(([, method, ...args]) => db[method]!(...args).catch(({ code }) => code));
  expect(await world.finish(Promise.all([valid, ...codes]))).toEqual([
    undefined,
    ...calls.map(([code]) => `STORAGE_INVALID_${code}`),
  ]);
  expect(await world.finish(db.keys!())).toEqual(['kept']);
  for (const range of [undefined, 'a', { limit: 1 }]) {
    expect(() => db.watch!(range, () => {})).toThrow(/bounds|watch/);
  }
  expect(() => db.watch!({}, 'listener')).toThrow(TypeError);
});

it('a watcher hears of its keys from any tab, and is reset when it may have missed some', async () => {
  const world = await started();
  const [writer, watcher] = [world.connect(), world.connect()];
  await world.deliverAll();
  const events: WatchEvent[] = [];
  const stop = watcher.watch({ prefix: 'a' }, (event) => events.push(event));
  await world.deliverAll();
  await world.finish(writer.write(['a1', 'b', 'a2'].map((key) => ({ type: 'delete', key }))));
  await world.finish(writer.deleteRange({ gte: 'b' }));
  await world.finish(writer.put('a', Number.NaN));
  await world.finish(writer.deleteRange({ lte: 'a' }));
  await world.handOver();
  await world.deliverAll();
  await world.finish(writer.put('a3', 1));
  stop();
  await world.finish(writer.put('a4', 1));
  expect(events).toEqual([
    { type: 'change', keys: ['a1', 'a2'] },
    { type: 'reset' },
    { type: 'reset' },
    { type: 'change', keys: ['a3'] },
  ]);
});

it('a listener gets an event for each batch, even if its promise never settles', async () => {
  const world = await started();
  const db = world.connect();
  await world.deliverAll();
  const events: unknown[] = [];
  db.watch({}, (event) => {
    events.push(event.type === 'change' ? event.keys : event.type);
    return new Promise(() => {});
  });
  await world.finish(Promise.all([db.put('a', 1), db.deleteRange({ gte: 'z' }), db.put('b', 1)]));
  await world.finish(db.put('c', 1));
  expect(events).toEqual([['a'], 'reset', ['b'], ['c']]);
  expect(() => db.watch({}, () => {}, { merge: 1 as never })).toThrow(TypeError);
});

it('`merge` gives one event for the writes of a message, or during the last call', async () => {
  const world = await started();
  const db = world.connect();
  await world.deliverAll();
  const events: unknown[] = [];
  let finish = () => {};
  const listener = (event: WatchEvent) => {
    events.push(event.type === 'change' ? event.keys : event.type);
    return new Promise<void>((resolve) => (finish = resolve));
  };
  const stop = db.watch({}, listener, { merge: true });
  await world.finish(Promise.all([db.put('a', 1), db.put('b', 1)]));
  for (const key of ['c', 'd']) await world.finish(db.put(key, 1));
  expect(events).toHaveLength(1);
  finish();
  await world.finish(db.write(Array(10_000).fill({ type: 'delete', key: 'a' })));
  for (const key of ['e', 'f']) await world.finish(db.put(key, 1));
  finish();
  await world.finish(db.put('unreported', 1));
  stop();
  finish();
  await world.deliverAll();
  expect(events).toEqual([['a', 'b'], ['c', 'd'], 'reset']);
});

it('only a batch that just deletes every key deletes the field names', async () => {
  const world = new World(undefined, { encoding: 'msgpack' });
  await world.handOver();
  const db = world.connect();
  const hasName = () =>
    [...world.store.range({})].some(({ value }) => Buffer.from(value).includes('ada@'));
  const put = { type: 'put', key: 'k', value: { 'ada@example.org': 1 } } as const;
  await world.finish(db.write([{ type: 'deleteRange', all: true }, put]));
  await world.finish(db.deleteRange({ prefix: 'other' }));
  expect([await world.finish(db.keys()), hasName()]).toEqual([['k'], true]);
  await world.finish(db.deleteRange({ all: true }));
  expect([await world.finish(db.keys()), hasName()]).toEqual([[], false]);
});

it('a full store can be emptied, and deleting every key keeps its identity', async () => {
  const store = recordingStore();
  const world = await started(store);
  const db = world.connect();
  await world.finish(db.put('a', 1));
  store.isFull = true;
  expect(await world.finish(db.put('b', 1))).toBe('STORAGE_FULL');
  expect(await world.finish(db.deleteRange({ all: true }))).toBe(undefined);
  await world.handOver();
  expect(await world.finish(db.range())).toEqual([]);
});

it('a store without room to delete its old receipts still opens', async () => {
  const world = await started();
  const db = world.connect();
  await world.finish(db.put('a', 1));
  world.store.write = () => Promise.reject(new StorageError('STORAGE_FULL', 'full'));
  await world.clock.advance(25 * HOUR_MS);
  await world.handOver();
  expect(await world.finish(db.get('a'))).toBe(1);
});

describe('a burst of calls', () => {
  const keys = Array.from({ length: 1_000 }, (_, key) => key);

  it('lets other tabs take turns, and keeps its order and its watch through a handover', async () => {
    const store = recordingStore();
    const world = await started(store);
    const [busy, other] = [world.connect(), world.connect()];
    await world.deliverAll();
    const puts = Promise.all(keys.map((key) => busy.put(key, 1)));
    const events: string[] = [];
    busy.watch({ gte: 999 }, ({ type }) => events.push(type));
    const seen = other.keys();
    for (const queue of [0, 2, 3, 1, 0]) await world.deliver(queue);
    expect((await seen).length).toBeLessThan(keys.length / 2);
    await world.handOver();
    await world.finish(puts);
    expect(store.applied).toEqual(keys.map(String));
    expect(events).toEqual(['reset', 'change']);
  });

  it('that a full store refuses leaves a receipt of bounded size', async () => {
    const store = recordingStore();
    const world = await started(store);
    const db = world.connect();
    store.isFull = true;
    await world.finish(Promise.allSettled([...keys.map((key) => db.put(key, 1)), db.delete(0)]));
    const [receipt] = store.range({ reverse: true });
    const { last, refused } = JSON.parse(new TextDecoder().decode(receipt!.value));
    expect(last).toBe(keys.length + 1);
    expect(refused.length).toBeLessThan(256);
  });

  it('that times out holds no later call back', async () => {
    const world = await started();
    const db = world.connect();
    await world.deliverAll();
    const puts = Promise.allSettled(keys.map((key) => db.put(key, 1)));
    const events: string[] = [];
    db.watch({ prefix: 'a' }, ({ type }) => events.push(type));
    await world.clock.advance(TIMEOUT_MS + 1_000);
    await puts;
    expect(await world.finish(db.put('a', 1))).toBe(undefined);
    expect(events).toEqual(['change']);
  });
});

it('a tab of a cleared store sends nothing into its successor', async () => {
  const world = await started();
  const db = world.connect();
  await world.finish(db.put('a', 1));
  const late = db.put('secret', 1);
  world.store = new MemoryStore();
  await world.handOver();
  expect(await world.finish(late)).toBe('STORAGE_CLEARED');
  expect(await world.finish(world.connect().range())).toEqual([]);
  await db.close();
});

it('a watcher gets a last reset if a later host is incompatible, and none at a close', async () => {
  const world = await started();
  const [failing, closing] = [world.connect(), world.connect()];
  await world.deliverAll();
  const [told, untold] = [vi.fn(), vi.fn()];
  failing.watch({}, told);
  closing.watch({}, untold);
  await world.finish(closing.close());
  const kind = { version: 0, engine: 'memory', encoding: 'json' } as const;
  world.clients[0]!.receive({ type: 'welcome', session: 'later', storeId: 'id-1', kind });
  expect([told.mock.calls, untold.mock.calls]).toEqual([[[{ type: 'reset' }]], []]);
  expect(await world.finish(failing.get('a'))).toBe('STORAGE_FORMAT');
});

it('old receipts are deleted, and a write that could need one is not sent again', async () => {
  const store = recordingStore();
  const world = await started(store);
  const db = world.connect();
  await world.deliverAll();
  const suspended = db.put('a', 1);
  await world.deliver(0);
  const { now } = world.clock;
  const laterMs = now.call(world.clock) + 25 * HOUR_MS;
  world.clock.now = () => laterMs;
  await world.handOver();
  expect(await world.finish(suspended)).toBe('STORAGE_TIMEOUT');
  expect(store.applied).toEqual(['a']);
  // The id and the value.
  expect([...store.range()].length).toBe(2);
});

it('receipts of version 1 decide resent writes, and a later version is refused', async () => {
  const golden = readFileSync(new URL('../golden/tabs-v1/records.json', import.meta.url), 'utf8');
  const storeOf = async (records: string) => {
    const store = new MemoryStore();
    for (const record of Object.entries<string>(JSON.parse(records))) {
      const [key, value] = record.map((text) => new TextEncoder().encode(text));
      await store.write([{ type: 'put', key: key!, value: value! }]);
    }
    return store;
  };
  const world = await started(await storeOf(golden));
  const db = world.connect();
  const puts = ['a', 'b', 'c'].map((key) => db.put(key, 1).catch(({ code }) => code));
  const outcomes = await world.finish(Promise.all([...puts, db.keys()]));
  expect(outcomes).toEqual(['STORAGE_FULL', undefined, undefined, ['c']]);
  const later = await storeOf(golden.replace(':1,', ':2,'));
  await expect(started(later)).rejects.toMatchObject({ code: 'STORAGE_FORMAT' });
});

it('calls to a silent host time out, and the connection works again once it answers', async () => {
  const world = await started();
  const db = world.connect();
  await world.deliverAll();
  const code = db.get('a').catch(({ code }) => code);
  await world.clock.advance(TIMEOUT_MS + 1_000);
  expect(await code).toBe('STORAGE_TIMEOUT');
  expect(await world.finish(db.has('a'))).toBe(false);
});

it('a host whose store has failed resigns', async () => {
  const store = new MemoryStore();
  const world = await started(store);
  const status = store.status();
  store.sync = () => {
    store.status = () => ({ ...status, state: 'failed' });
    return Promise.reject(new StorageError('STORAGE_FAILED', 'the sync failed'));
  };
  expect(await world.finish(world.connect().put('a', 1, { durable: true }))).toBe('STORAGE_FAILED');
  expect(world.resignations).toBe(1);
});

it('a tab is refused if it disagrees with the host, is read-only, or is closed', async () => {
  const world = await started();
  const put = (...given: Parameters<World['connect']>) =>
    world.finish(world.connect(...given).put('a', 'text'));
  expect(await put({ encoding: 'text' })).toBe('STORAGE_WRONG_ENCODING');
  expect(await put({ engine: 'other' })).toBe('STORAGE_FORMAT');
  expect(await put({ version: 0 })).toBe('STORAGE_FORMAT');
  expect(await put({}, true)).toBe('STORAGE_READ_ONLY');
  const db = world.connect();
  const calls = [db.keys(), db.close(), db.put('a', 1).catch(({ code }) => code)];
  expect(await world.finish(Promise.all(calls))).toEqual([[], undefined, 'STORAGE_CLOSED']);
});

it('encodes a written key no more often for many watches than for one', async () => {
  const encodingsWith = async (watches: number): Promise<number> => {
    const world = await started();
    const db = world.connect();
    for (let row = 0; row < watches; row += 1) db.watch({ prefix: [row] }, () => {});
    await world.deliverAll();
    const getTime = vi.spyOn(Date.prototype, 'getTime');
    try {
      await world.finish(db.put([0, new Date(7)], 1));
      return getTime.mock.results.filter(({ value }) => value === 7).length;
    } finally {
      getTime.mockRestore();
    }
  };
  const withOne = await encodingsWith(1);
  expect(withOne).toBeGreaterThan(0);
  expect(await encodingsWith(50)).toBe(withOne);
});
