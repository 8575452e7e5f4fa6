import { type Kv, KvError, openKv, textKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { toText } from '../../src/format/keys.ts';
import { type IndexQuery, openSharded, type ShardedKv } from '../../src/index.ts';
import { decodeMarker, encodeMarker } from '../../src/indexes/global/marker.ts';
import golden from '../golden/marker-v1.json' with { type: 'json' };

const node = (): Promise<Kv> => openKv({ store: new MemoryStore() });
const eventually = (check: () => unknown) => vi.waitFor(check, { interval: 1, timeout: 120_000 });
const down = new KvError('KV_UNAVAILABLE', 'the index store is down');

function keys(value: Uint8Array): string[] {
  if (toText(value) === 'bad') throw new Error('not a list');
  return toText(value).split(',').filter(Boolean);
}

async function setUp() {
  const [map, a, b, x, y] = [await node(), await node(), await node(), await node(), await node()];
  const store = await openSharded({ name: 'index', map, shards: { x, y }, by: 'hash', slots: 2 });
  const routers: Kv[] = [];
  onTestFinished(async () => {
    for (const each of [...routers, store, map, a, b, x, y]) await each.close();
  });
  /** @param before runs before each conditional write of this router's indexer */
  async function open(before?: (isPlaceholder: boolean) => unknown) {
    const wrapped: Kv = {
      ...store,
      async put(key, value, options) {
        await before?.(options?.if === 'absent');
        return store.put(key, value, { ...options, signal: undefined });
      },
      async delete(key, options) {
        await before?.(false);
        return store.delete(key, { ...options, signal: undefined });
      },
    };
    const indexes = { tags: { scope: 'global', store: wrapped, keys } } as const;
    const kv = await openSharded({
      name: 'data',
      map,
      shards: { a, b },
      splitAt: ['m'],
      pieceBytes: 400,
      indexes,
    });
    routers.push(kv);
    return kv;
  }
  return { open, store, map, a, b };
}

const caughtUp = (kv: ShardedKv) =>
  eventually(async () => expect((await kv.index('tags').lag()).records).toBe(0));

async function found(kv: ShardedKv, query: IndexQuery = {}): Promise<string[]> {
  const all: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await kv.index('tags').query({ ...query, cursor });
    all.push(...page.entries.map(({ indexKey, key }) => `${indexKey}:${toText(key)}`));
    ({ cursor } = page);
  } while (cursor);
  return all;
}

describe('a global index', () => {
  it('is built over existing records, keeps their versions, and pages in both directions', async () => {
    const kv = await (await setUp()).open();
    const version = await kv.put('apple', 'red,green');
    await kv.put('pear', 'green');
    await kv.put('plum', '');
    await expect(found(kv)).rejects.toMatchObject({ code: 'SHARD_INDEX_NOT_READY' });
    await kv.index('tags').build();
    const all = ['green:apple', 'green:pear', 'red:apple'];
    expect(await found(kv, { limit: 1 })).toEqual(all);
    expect(await found(kv, { limit: 2, reverse: true })).toEqual(all.toReversed());
    expect(await found(kv, { gt: 'red', lt: 'green' })).toEqual([]);
    expect((await kv.index('tags').query({ eq: 'red' })).entries).toMatchObject([{ version }]);
    await kv.put('apple', 'green,red', { if: { version } });
    expect(await kv.index('tags').lag()).toEqual({ records: 0, ageMs: 0 });
  });

  it('reports its lag, returns no false match, and is completed by another router after a move', async () => {
    const { open, a, b } = await setUp();
    let isDown = false;
    const kv = await open(() => (isDown ? Promise.reject(down) : undefined));
    await kv.put('apple', 'green');
    await kv.put('fig', 'green');
    await kv.index('tags').build();
    isDown = true;
    await kv.put('apple', 'red');
    await kv.delete('fig');
    await kv.move({ lt: 'm' }, 'b');
    await eventually(async () =>
      expect(await kv.index('tags').lag()).toMatchObject({ records: 2, error: down }),
    );
    await eventually(async () => expect((await kv.index('tags').lag()).ageMs).toBeGreaterThan(0));
    expect(await found(kv, { limit: 1 })).toEqual([]);
    expect(await kv.get('fig')).toBeUndefined();
    expect(await kv.index('tags').verify()).toMatchObject({ ok: true });
    await kv.close();
    const next = await open();
    await caughtUp(next);
    expect(await found(next)).toEqual(['red:apple']);
    expect(await next.index('tags').verify()).toMatchObject({ ok: true, records: 1, entries: 1 });
    expect([await a.get('fig'), await b.get('fig')]).toEqual([undefined, undefined]);
  });

  it.each([
    { stalled: 'the placeholder', values: ['', 'red', ''], atPlaceholder: true },
    { stalled: 'a put', values: ['', 'red', ''], atPlaceholder: false },
    { stalled: 'a delete', values: ['red', '', 'red'], atPlaceholder: false },
  ])('survives an indexer that stalls before $stalled', async ({ values, atPlaceholder }) => {
    const { open, store } = await setUp();
    let gate: Promise<void> | undefined;
    let resume = (): void => {};
    let isStalled = false;
    const slow = await open((isPlaceholder) => {
      if (!gate || isPlaceholder !== atPlaceholder) return undefined;
      isStalled = true;
      return gate;
    });
    await slow.put('apple', values[0]!);
    await slow.index('tags').build();
    gate = new Promise((resolve) => {
      resume = resolve;
    });
    await slow.put('apple', values[1]!);
    await eventually(() => expect(isStalled).toBe(true));
    await slow.put('apple', values[2]!);
    const fast = await open();
    await caughtUp(fast);
    await fast.close();
    resume();
    await slow.put('pear', 'green');
    await caughtUp(slow);
    const entries = values[2] ? 2 : 1;
    expect(await slow.index('tags').verify()).toMatchObject({ ok: true, entries });
    expect((await store.range()).entries).toHaveLength(entries);
  });

  it('equals its data after a build, moves and writes through two routers', async () => {
    const { open } = await setUp();
    const [one, two] = [await open(), await open()];
    let seed = 1;
    const pick = (count: number) => (seed = (seed * 48_271) % 2_147_483_647) % count;
    async function write(kv: Kv): Promise<void> {
      for (let i = 0; i < 60; i += 1) {
        const key = 'abcdwxyz'[pick(8)]!;
        await (pick(4) === 0 ? kv.delete(key) : kv.put(key, `t${pick(3)},t${pick(3)}`));
      }
    }
    await write(one);
    await Promise.all([
      one.index('tags').build(),
      write(one),
      write(two),
      two.move({ lt: 'm' }, 'b'),
    ]);
    const [report] = await Promise.all([
      one.index('tags').verify(),
      write(two),
      one.move({ gte: 'c' }, 'a'),
    ]);
    expect(report.ok).toBe(true);
    await caughtUp(one);
    const { entries } = await textKv(one).range();
    const expected = new Set(
      entries.flatMap(({ key, value }) => value.split(',').map((tag) => `${tag}:${key}`)),
    );
    expect(await found(two, { limit: 3 })).toEqual([...expected].sort());
    expect(await two.index('tags').verify()).toMatchObject({ ok: true, entries: expected.size });
  });

  it('verify finds missing and extra entries, and a drop removes them all', async () => {
    const { open, store } = await setUp();
    const [kv, other] = [await open(), await open()];
    await kv.put('apple', 'red');
    await kv.index('tags').build();
    await found(other);
    const { key, value } = (await store.range()).entries[0]!;
    await store.delete(key);
    await store.put(Uint8Array.of(...key, 0x73), value);
    const report = await kv.index('tags').verify();
    expect(report).toMatchObject({ ok: false, missing: 1, extra: 1 });
    expect(report.keys.map(toText)).toEqual(['apple', 'apples']);
    await kv.index('tags').drop();
    expect((await store.range()).entries).toEqual([]);
    await kv.index('tags').build();
    expect(await found(other)).toEqual(['red:apple']);
  });

  it('rejects a write that it could not index, without effect', async () => {
    let isDown = false;
    const kv = await (await setUp()).open(() => (isDown ? Promise.reject(down) : undefined));
    await kv.index('tags').build();
    isDown = true;
    await kv.put('apple', Array.from({ length: 1000 }, (_, i) => i).join());
    await kv.put('apple', 'red');
    await expect(kv.put('apple', 'bad')).rejects.toMatchObject({ code: 'KV_INVALID_VALUE' });
    await expect(kv.put('apple', 'x'.repeat(1020))).rejects.toMatchObject({ code: 'KV_TOO_LARGE' });
    await expect(kv.put('apple', 'green')).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
    expect((await textKv(kv).get('apple'))?.value).toBe('red');
    await kv.delete('apple');
  });

  it('rejects an index store that is too weak or is one of the shards', async () => {
    const { map, a, b } = await setUp();
    const open = (store: Kv) =>
      openSharded({
        name: 'data',
        map,
        shards: { a },
        indexes: { tags: { scope: 'global', store, keys } },
      });
    await expect(
      open({ ...b, guarantees: { ...b.guarantees, conditions: false } }),
    ).rejects.toMatchObject({ code: 'KV_UNSUPPORTED' });
    await expect(open(a)).rejects.toThrow(RangeError);
    expect((await a.range()).entries).toEqual([]);
  });

  it('reads and writes the golden marker', () => {
    const updates = golden.updates.map((each) => ({
      ...each,
      indexKey: Uint8Array.fromHex(each.indexKey),
    }));
    expect(decodeMarker(Uint8Array.fromHex(golden.marker))).toEqual(updates);
    expect(encodeMarker(updates).toHex()).toBe(golden.marker);
    expect(() => decodeMarker(Uint8Array.fromHex(golden.marker.slice(0, -2)))).toThrow(/corrupt/);
  });
});
