import { Bookmark, type Kv, KvError, openKv, scan, type Write } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  type MoveProgress,
  openSharded,
  type ShardedKv,
  type ShardedOptions,
} from '../../src/index.ts';
import { toText } from '../../src/keys.ts';
import { DATA_START, systemKey } from '../../src/layout.ts';

const node = (): Promise<Kv> => openKv({ store: new MemoryStore() });
const keyOf = (i: number): string => `k${String(i).padStart(4, '0')}`;

/** Passes every write of a store through `around`. */
function intercept(kv: Kv, around: (write: () => Promise<string>) => Promise<string>): Kv {
  return {
    ...kv,
    put: (key, value, options) =>
      around(() => kv.put(key, value, { ...options, signal: undefined })),
    batch: (writes, options) => around(() => kv.batch(writes, { ...options, signal: undefined })),
  };
}

async function cluster(records: number, options: Partial<ShardedOptions> = {}) {
  const stores = { map: await node(), a: await node(), b: await node(), c: await node() };
  const open = (wrap = (kv: Kv, _id: string) => kv, more: Partial<ShardedOptions> = {}) =>
    openSharded({
      name: 'test',
      map: wrap(stores.map, 'map'),
      shards: { a: wrap(stores.a, 'a'), b: wrap(stores.b, 'b') },
      connect: async () => ({ ...wrap(stores.c, 'c'), close: async () => {} }),
      ...(options.by !== 'hash' && { splitAt: ['m'] }),
      ...options,
      ...more,
    });
  const kv = await open();
  await Promise.all(
    Array.from({ length: records }, (_, i) => kv.put(keyOf(i), `value ${keyOf(i)}`)),
  );
  const counts = async () =>
    Promise.all(
      [stores.a, stores.b, stores.c].map(async (s) => (await dump(s, DATA_START)).length),
    );
  /** Each shard holds exactly the records and ownership keys of its ranges. */
  const expectSettled = async (expected: string[]) => {
    expect(await dump(kv)).toEqual(expected);
    const { ranges, plan } = await kv.map();
    expect(plan).toBeUndefined();
    for (const id of ['a', 'b', 'c'] as const) {
      const held = await dump(stores[id], DATA_START);
      expect(held).toHaveLength(expected.filter((e) => kv.shardOf(e.split('=')[0]!) === id).length);
      const owners = await stores[id].range({ prefix: systemKey('ownership') });
      expect(owners.entries).toHaveLength(ranges.filter(({ shard }) => shard === id).length);
    }
  };
  return { stores, open, kv, counts, expectSettled };
}

async function dump(kv: Kv, gte?: Uint8Array): Promise<string[]> {
  const all: string[] = [];
  for await (const e of scan(kv, { gte }))
    all.push(`${toText(e.key)}=${toText(e.value)}@${e.version}`);
  return all;
}

async function layoutOf(kv: ShardedKv): Promise<string> {
  return (await kv.map()).ranges.map(({ start, shard }) => `${toText(start)}:${shard}`).join(' ');
}

describe('moves', () => {
  it('keep values and versions, report progress and leave a small map', async () => {
    const { kv, counts, expectSettled } = await cluster(40, { pieceBytes: 160 });
    const before = await dump(kv);
    const seen: MoveProgress[] = [];
    await kv.move({ gte: keyOf(10), lt: keyOf(35) }, 'b', { onProgress: (p) => void seen.push(p) });
    expect(seen.map((p) => p.movedRecords)).toEqual([10, 20, 25]);
    expect(seen.at(-1)).toEqual({ movedBytes: 400, movedRecords: 25, pieces: 3 });
    expect(await layoutOf(kv)).toBe(':a k0010:b k0035:a m:b');
    expect(await counts()).toEqual([15, 25, 0]);
    await kv.move({ lt: 'm' }, 'a');
    expect(await layoutOf(kv)).toBe(':a m:b');
    await expectSettled(before);
  });

  it.each([
    ['in memory', {}],
    [
      'larger than a piece',
      { pieceBytes: 40, partitionKey: (key: Uint8Array) => key.subarray(0, 1) },
    ],
  ])('copy the changes made before the freeze of a partition %s', async (_, options) => {
    const { kv, open, expectSettled } = await cluster(8, options);
    let expected: string[] = [];
    const bookmark = new Bookmark();
    const mover = await open((store, id) => ({
      ...store,
      async batch(writes, given) {
        const version = await store.batch(writes, given);
        if (id !== 'b' || expected.length > 0) return version;
        const changes: Write[] = [0, 3, 7].map((i) => ({ type: 'delete', key: keyOf(i) }));
        for (const key of ['k', keyOf(2), 'k0004x'])
          changes.push({ type: 'put', key, value: 'new' });
        await kv.batch(changes, { bookmark });
        expected = await dump(kv);
        return version;
      },
    }));
    await mover.move({}, 'b');
    expect(expected).toHaveLength(7);
    expect((await kv.get('k', { consistency: 'session', bookmark }))?.value).toHaveLength(3);
    await expectSettled(expected);
  });

  it('never divide a partition, and respect small batch limits', async () => {
    const partitionKey = (key: Uint8Array) => key.subarray(0, 4);
    const { kv, open, expectSettled } = await cluster(40, { pieceBytes: 250, partitionKey });
    const before = await dump(kv);
    const starts = new Set<string>();
    const mover = await open((store) => ({
      ...store,
      guarantees: { ...store.guarantees, maxBatchWrites: 7, maxBatchBytes: 300 },
      batch(writes, options) {
        const sizes = writes.map((w) => w.key.length + (w.type === 'put' ? w.value.length : 0));
        expect(sizes.length).toBeLessThanOrEqual(7);
        expect(sizes.reduce((a, b) => a + b)).toBeLessThanOrEqual(300);
        for (let i = 0; i < 40; i += 10)
          expect(mover.shardOf(keyOf(i + 9))).toBe(mover.shardOf(keyOf(i)));
        starts.add(`${mover.shardOf(keyOf(0))}${mover.shardOf(keyOf(39))}`);
        return store.batch(writes, options);
      },
    }));
    await mover.move({}, 'b');
    expect([...starts]).toEqual(['aa', 'ba', 'bb']);
    await expectSettled(before);
  });

  it('are throttled, and an abort rolls back the current piece', async () => {
    const { kv, open, counts, expectSettled } = await cluster(30, { pieceBytes: 160 });
    const before = await dump(kv);
    let now = 0;
    const clock = {
      now: () => now,
      monotonic: () => now,
      // Short timers fire immediately, and timeouts never.
      setTimer(delayMs: number, fire: () => void) {
        const advance = () => {
          now += delayMs;
          fire();
        };
        const handle = delayMs < 1000 ? setImmediate(advance) : undefined;
        return { cancel: () => clearImmediate(handle) };
      },
    };
    const abort = new AbortController();
    const mover = await open(undefined, { clock, maxMoveBytesPerSecond: 100 });
    const onProgress = ({ pieces }: MoveProgress) =>
      void (pieces === 2 && abort.abort(new Error('stop')));
    await expect(mover.move({}, 'b', { signal: abort.signal, onProgress })).rejects.toThrow('stop');
    expect(now).toBeCloseTo(3200);
    expect(await counts()).toEqual([10, 20, 0]);
    await expectSettled(before);
  });

  it('of two routers run one after the other', async () => {
    const { kv, open, expectSettled } = await cluster(30, { pieceBytes: 100 });
    const before = await dump(kv);
    const other = await open();
    await Promise.all([
      kv.move({ lt: keyOf(20) }, 'b'),
      other.split('t'),
      other.addShard('c'),
      kv.recover(),
    ]);
    expect(await layoutOf(kv)).toMatch(/ t:/);
    expect(kv.status().shards.map(({ id }) => id)).toEqual(['a', 'b', 'c']);
    await expectSettled(before);
  });

  it('to a shard that is gone fail, lose nothing, and let it be removed', async () => {
    const { kv, open, expectSettled } = await cluster(0);
    await kv.addShard('c');
    await kv.put('k', 'v');
    const before = await dump(kv);
    const gone = () => Promise.reject(new KvError('KV_UNAVAILABLE', 'gone'));
    const mover = await open((s, id) => (id === 'c' ? intercept(s, gone) : s), { timeoutMs: 150 });
    await expect(mover.move({}, 'c')).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
    await kv.recover();
    await expectSettled(before);
    await mover.drainShard('c');
    expect((await kv.map()).shards.map(({ id }) => id)).toEqual(['a', 'b']);
  });
});

describe('split and merge', () => {
  it('are idempotent, and a merge across shards moves the upper range', async () => {
    const { kv, expectSettled } = await cluster(10);
    await kv.put('z', 'last');
    const before = await dump(kv);
    for (const at of [keyOf(5), keyOf(5), 't']) await kv.split(at);
    expect(await layoutOf(kv)).toBe(':a k0005:a m:b t:b');
    for (const at of ['t', 't', 'm']) await kv.merge(at);
    expect(await layoutOf(kv)).toBe(':a k0005:a');
    await expectSettled(before);
  });
});

describe('addShard and drainShard', () => {
  it.each([{ by: 'range' }, { by: 'hash' }] as const)(
    'move the minimum by $by',
    async (options) => {
      const { kv, counts, expectSettled } = await cluster(300, options);
      const before = await dump(kv);
      let moved = 0;
      await kv.addShard('c', { onProgress: (p) => void (moved = p.movedRecords) });
      await kv.addShard('c', { onProgress: () => void (moved = -1) });
      expect(moved).toBe(100);
      expect((await counts())[2]).toBe(100);
      await kv.drainShard('a');
      await kv.drainShard('a');
      expect(await counts()).toEqual([0, 150, 150]);
      await kv.addShard('a');
      expect(await counts()).toEqual([100, 100, 100]);
      await expectSettled(before);
    },
  );

  it('share the slots of an empty hashed store', async () => {
    const { kv } = await cluster(0, { by: 'hash', slots: 12 });
    await kv.addShard('c');
    const { ranges } = await kv.map();
    expect(ranges.map((r) => `${r.slots}:${r.shard}`)).toEqual([
      '0,1:c',
      '2,5:a',
      '6,7:c',
      '8,11:b',
    ]);
  });
});

it('rejects bad input and loses nothing', async () => {
  const { kv, stores, expectSettled } = await cluster(3, {
    partitionKey: (key) => key.subarray(0, 2),
  });
  const before = await dump(kv);
  const used = await node();
  await used.put('mine', 'v');
  await kv.split('k0');
  const code = (call: Promise<void>) => call.then(String, (error) => error.code ?? error.name);
  expect(await code(kv.split('k01'))).toBe('SHARD_INDIVISIBLE');
  expect(await code(kv.move({ gte: 'k01', lt: 'k02' }, 'b'))).toBe('SHARD_INDIVISIBLE');
  expect(await code(kv.move({}, 'x'))).toBe('SHARD_UNKNOWN');
  expect(await code(kv.drainShard('x'))).toBe('SHARD_UNKNOWN');
  expect(await code(kv.move({ gte: 'b', lt: 'a' }, 'b'))).toBe('RangeError');
  expect(await code(kv.move({ slots: [0, 1] }, 'b'))).toBe('TypeError');
  expect(await code(kv.move(undefined as never, 'b'))).toBe('TypeError');
  for (const [id, store] of [
    ['x', used],
    ['x', stores.a],
    ['a', stores.c],
  ] as const) {
    expect(await code(kv.addShard(id, { kv: store }))).toBe('SHARD_FOREIGN');
  }
  expect(await dump(used)).toHaveLength(1);
  await kv.drainShard('a');
  expect(await code(kv.drainShard('b'))).toBe('SHARD_LAST');
  await expectSettled(before);
  const weak = { ...(await node()), guarantees: { ...used.guarantees, conditions: false } };
  const fixed = await openSharded({ name: 'fixed', map: stores.map, shards: { weak } });
  expect(await code(fixed.split('k'))).toBe('KV_UNSUPPORTED');
});

describe.each([
  ['move', (kv: ShardedKv) => kv.move({ gte: keyOf(1) }, 'b'), ':a k0001:b'],
  ['addShard', (kv: ShardedKv) => kv.addShard('c'), ':c k0002:a m:b'],
  ['drainShard', (kv: ShardedKv) => kv.drainShard('a'), ':b'],
])('%s with a fault at every write', (_, run, layout) => {
  it.each(['crash before', 'crash after', 'crash and apply late', 'apply late'])(
    '%s',
    async (fault) => {
      for (let step = 1; ; step += 1) {
        const { kv, open, expectSettled } = await cluster(6, { pieceBytes: 50 });
        const before = await dump(kv);
        const crashes = fault.startsWith('crash');
        let writes = 0;
        let late: (() => Promise<unknown>) | undefined;
        const mover: ShardedKv = await open((store) =>
          intercept(store, async (write) => {
            writes += 1;
            if (writes !== step) return write();
            if (fault === 'crash after') await write();
            if (fault.endsWith('late')) late = write;
            if (crashes) await mover.close();
            throw new KvError('KV_UNCERTAIN', 'injected');
          }),
        );
        const outcome = await run(mover).catch((error) => error.code);
        if (writes < step) return expect(step).toBeGreaterThan(8);
        expect(outcome).toBe(crashes ? 'KV_CLOSED' : undefined);
        if (crashes) {
          await kv.recover();
          await expectSettled(before);
          await run(kv);
        }
        expect(await layoutOf(kv)).toBe(layout);
        // A late copy would undo these writes, and a late cleanup would delete the records.
        if (late) await kv.move({ lt: keyOf(4) }, layout === ':b' ? 'b' : 'a');
        await kv.put(keyOf(1), 'newer');
        await kv.delete(keyOf(4));
        const after = await dump(kv);
        await late?.().catch((error) => expect(error.code).toMatch(/KV_FENCED|KV_CONFLICT/));
        await expectSettled(after);
      }
    },
  );
});

it('a request that waits on a frozen piece resumes the move of a dead mover', async () => {
  const { kv, open, stores, expectSettled } = await cluster(4);
  const before = await dump(kv);
  const mover: ShardedKv = await open((store) =>
    store !== stores.a
      ? store
      : {
          ...store,
          batch: (writes, options) => store.batch(writes, options).finally(() => mover.close()),
        },
  );
  await expect(mover.move({}, 'b')).rejects.toMatchObject({ code: 'KV_CLOSED' });
  const waiting = await open(undefined, { timeoutMs: 600 });
  expect(toText((await waiting.get(keyOf(0)))!.value)).toBe('value k0000');
  await waiting.split('t');
  await waiting.close();
  expect(waiting.status().retries).toBeGreaterThan(0);
  expect(await layoutOf(kv)).toMatch(/^:b/);
  await expectSettled(before);
});
