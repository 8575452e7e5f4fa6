import { Bookmark, KvError, type Write } from '@ds/kv';
import { describe, expect, it } from 'vitest';
import { toText } from '../../src/format/keys.ts';
import { type MoveProgress, openSharded, type ShardedKv } from '../../src/index.ts';
import { cluster, dump, fastClock, intercept, keyOf, layoutOf, node } from './move-cluster.ts';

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
        const hasRecords = writes.some(({ key }) => toText(key as Uint8Array).startsWith('k'));
        if (id !== 'b' || !hasRecords || expected.length > 0) return version;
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
    const clock = fastClock();
    const abort = new AbortController();
    const mover = await open(undefined, { clock, maxMoveBytesPerSecond: 100 });
    const onProgress = ({ pieces }: MoveProgress) =>
      void (pieces === 2 && abort.abort(new Error('stop')));
    await expect(mover.move({}, 'b', { signal: abort.signal, onProgress })).rejects.toThrow('stop');
    expect(clock.monotonic()).toBeCloseTo(3200);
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
    const mover = await open((s, id) => (id === 'c' ? intercept(s, gone) : s), {
      clock: fastClock(),
    });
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
  const waiting = await open(undefined, { clock: fastClock() });
  expect(toText((await waiting.get(keyOf(0)))!.value)).toBe('value k0000');
  await waiting.split('t');
  await waiting.close();
  expect(waiting.status().retries).toBeGreaterThan(0);
  expect(await layoutOf(kv)).toMatch(/^:b/);
  await expectSettled(before);
});
