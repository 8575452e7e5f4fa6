import { systemClock } from '@ds/clock';
import { Bookmark, connectKv, type Kv, KvError, openKv, scan, serveKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import { decodeRecord, encodeEnvelope } from '../../src/format/envelope.ts';
import { toBytes, toText } from '../../src/format/keys.ts';
import { decodeMap, encodeMap, mapKey, type ShardMap } from '../../src/format/map.ts';
import {
  decodeOwnership,
  encodeOwnership,
  type Ownership,
  ownershipKey,
} from '../../src/format/ownership.ts';
import { openSharded, type ShardedOptions } from '../../src/index.ts';

const node = (): Promise<Kv> => openKv({ store: new MemoryStore() });
const keysOf = async (kv: Kv) => (await kv.range()).entries.map(({ key }) => toText(key));
const code = (expected: string) => ({ code: expected });

/** Shard a has the range 3, below "m". Shard b has the range 4. */
async function setUp(options: Partial<ShardedOptions> = { splitAt: ['m'] }) {
  const [map, a, b] = [await node(), await node(), await node()];
  const open = (more?: Partial<ShardedOptions>) =>
    openSharded({ name: 'shop', map, shards: { a, b }, ...options, ...more });
  const editMap = async (change: (map: ShardMap) => Partial<ShardMap>) => {
    const current = decodeMap((await map.get(mapKey('shop')))!.value);
    await map.put(
      mapKey('shop'),
      encodeMap({ ...current, epoch: current.epoch + 1, ...change(current) }),
    );
  };
  const editOwnership = async (change: Partial<Ownership>, to = a) => {
    // As a mover does, before it changes a shard.
    await editMap(() => ({ unsettled: [{ shard: 'a' }, { shard: 'b' }] }));
    const current = decodeOwnership((await a.get(ownershipKey(3)))!.value);
    await to.put(ownershipKey(3), encodeOwnership({ ...current, ...change }));
  };
  /** Hands range 3 to shard b, step by step. */
  const handOver = async () => {
    await editOwnership({ state: 'frozen' });
    for await (const entry of scan(a, { gte: 'a' })) {
      await b.put(entry.key, encodeEnvelope(decodeRecord({ versionPrefix: '1:' }, entry)));
    }
    await editMap(({ ranges }) => ({ ranges: ranges.map((each) => ({ ...each, shard: 'b' })) }));
    await editOwnership({ state: 'serving' }, b);
  };
  return { map, a, b, open, editMap, editOwnership, handOver, kv: await open() };
}

describe('routing', () => {
  it('lists a failed engine until a write to its shard succeeds', async () => {
    const store = await node();
    let hasFailed = false;
    const fail = () => Promise.reject(new KvError('KV_FAILED', 'EIO'));
    const a: Kv = {
      ...store,
      put: (...args) => (hasFailed ? fail() : store.put(...args)),
      batch: (...args) => (hasFailed ? fail() : store.batch(...args)),
    };
    await using kv = await openSharded({ name: 'shop', map: await node(), shards: { a } });
    hasFailed = true;
    await expect(kv.put('k', '')).rejects.toMatchObject(code('KV_FAILED'));
    await kv.get('k');
    expect(kv.status().problems).toMatchObject([{ kind: 'engine-failed', node: 'a' }]);
    hasFailed = false;
    await kv.put('k', '');
    expect(kv.status().problems).toEqual([]);
  });

  it('stores keys and values unchanged by range, and adopts an existing store', async () => {
    const [a, b] = [await node(), await node()];
    await a.put('old', 'value');
    const kv = await openSharded({ name: 'shop', map: a, shards: { a, b } });
    await kv.put('new', 'plain');
    expect(await keysOf(kv)).toEqual(['new', 'old']);
    expect(toText((await a.get('new'))!.value)).toBe('plain');
  });

  it('keeps user keys and values that look like its own apart from them', async () => {
    const { kv } = await setUp();
    const value = encodeEnvelope({ value: undefined, version: 'forged', attachments: [] });
    const version = await kv.put(ownershipKey(3), value);
    expect((await kv.range()).entries).toEqual([{ key: ownershipKey(3), value, version }]);
  });

  it('a stale router follows a move, and versions, conditions and fences survive it', async () => {
    const { kv, open, handOver } = await setUp();
    const [reader, scanner] = [await open(), await open()];
    const [x, y] = [await kv.put('c', '1'), await kv.put('d', '1')];
    await Promise.all([reader.get('c'), scanner.range()]);
    await handOver();
    await expect(kv.put('c', '2', { if: 'absent' })).rejects.toMatchObject({ version: x });
    const next = await kv.put('c', '2', { if: { version: x }, fence: [{ key: 'd', version: y }] });
    expect(await reader.get('c', { fence: [{ key: 'd', version: y }] })).toMatchObject({
      version: next,
    });
    expect((await scanner.range()).entries.map(({ version }) => version)).toEqual([next, y]);
    expect(kv.shardOf('c')).toBe('b');
  });

  it('a call waits through a freeze, and fails without effect after timeoutMs', async () => {
    const { kv, open, editOwnership } = await setUp();
    await kv.put('c', '1');
    await editOwnership({ state: 'frozen' });
    const waiting = kv.put('c', '2');
    // Its time runs out in one step. After a third of it, the router would thaw the range itself.
    let nowMs = 0;
    const hasty = await open({
      clock: {
        now: () => systemClock.now(),
        monotonic: () => (nowMs += 60_000),
        setTimer: (delayMs, fire) => systemClock.setTimer(delayMs, fire),
      },
    });
    await expect(hasty.put('d', '1')).rejects.toMatchObject(code('KV_UNAVAILABLE'));
    await kv.put('x', 'another range');
    await editOwnership({ state: 'serving' });
    await waiting;
    expect(await keysOf(kv)).toEqual(['c', 'x']);
    expect(kv.status().retries).toBeGreaterThan(0);
  });

  it('close and abort end a call that waits', async () => {
    const { kv, editOwnership } = await setUp();
    await editOwnership({ state: 'frozen' });
    const stop = new AbortController();
    const aborted = expect(kv.get('c', { signal: stop.signal })).rejects.toBe('stop');
    const closed = expect(kv.put('c', '1')).rejects.toMatchObject(code('KV_CLOSED'));
    stop.abort('stop');
    await Promise.all([aborted, kv.close(), closed]);
  });

  it('a session read makes a stale router read the map', async () => {
    const { kv, open, editMap } = await setUp();
    await editMap(() => ({}));
    const [bookmark, fresh] = [new Bookmark(), await open()];
    await fresh.put('c', '1', { bookmark });
    await kv.get('c', { consistency: 'session', bookmark: new Bookmark(`${bookmark}`) });
    expect(kv.status().epoch).toBe(fresh.status().epoch);
  });

  it('connects to a shard on first use, and closes only that handle', async () => {
    const { a, b, open } = await setUp();
    const kv = await open({ shards: { a }, connect: async () => b });
    await kv.put('x', '1');
    await kv.close();
    await expect(b.get('x')).rejects.toMatchObject(code('KV_CLOSED'));
    expect(await a.get('c')).toBeUndefined();
  });

  it('routes on any node through serveKv', async () => {
    const { kv } = await setUp({ by: 'hash' });
    const network = new MemoryNetwork();
    const server = await serveKv(kv, { transport: network.join('router') });
    const client = await connectKv({ transport: network.join('client'), servers: ['router'] });
    for (const key of ['c', 'a', 'b']) await client.put(key, key);
    expect(await keysOf(client)).toEqual(['a', 'b', 'c']);
    await client.close();
    await server.close();
  });

  it('completes a creation that was interrupted', async () => {
    const [map, a, b] = [await node(), await node(), await node()];
    const failing = { ...b, batch: () => Promise.reject(new Error('crashed')) };
    await expect(
      openSharded({ name: 'shop', map, shards: { a, b: failing }, splitAt: ['m'] }),
    ).rejects.toThrow('crashed');
    const kv = await openSharded({ name: 'shop', map, shards: { a, b } });
    await kv.put('x', '1');
    expect(await b.get('x')).toBeDefined();
  });
});

describe('bad input gets a typed error and loses nothing', () => {
  it('a map or shard of another store, swapped shards and an emptied shard', async () => {
    const { kv, a, b, open } = await setUp();
    await kv.put('c', '1');
    const other = await setUp();
    const empty = await node();
    for (const options of [
      { map: other.map },
      { map: empty },
      { name: 'other' },
      { shards: { a, b: other.b } },
      { shards: { a: b, b: a } },
      { shards: { a, b: empty } },
    ]) {
      await expect(open(options)).rejects.toMatchObject(code('SHARD_FOREIGN'));
    }
    expect(await keysOf(empty)).toEqual([]);
    expect(await keysOf(await open())).toEqual(['c']);
  });

  it('a store with keys that it would not serve', async () => {
    const [map, a, b] = [await node(), await node(), await node()];
    await a.put('x', '1');
    for (const layout of [{ by: 'hash' as const }, { splitAt: ['m'] }]) {
      await expect(
        openSharded({ name: 'shop', map, shards: { a, b }, ...layout }),
      ).rejects.toMatchObject(code('SHARD_FOREIGN'));
    }
    expect([await keysOf(map), await keysOf(a), await keysOf(b)]).toEqual([[], ['x'], []]);
  });

  it('another layout', async () => {
    const { open } = await setUp({ by: 'hash' });
    for (const options of [{ by: 'range' as const }, { slots: 8 }, { partitionKey: () => 'p' }]) {
      await expect(open(options)).rejects.toMatchObject(code('SHARD_MISMATCH'));
    }
  });

  it('a future epoch in a shard, a router or a bookmark', async () => {
    const { kv, b, map, editMap, editOwnership } = await setUp();
    const bookmark = new Bookmark();
    await kv.put('x', '1', { bookmark });
    bookmark.advance(bookmark.store!, 'map', { epoch: 99, position: 0 });
    await expect(kv.put('x', '2', { bookmark })).rejects.toMatchObject(code('KV_INVALID_BOOKMARK'));
    await editOwnership({ epoch: 99 });
    await expect(kv.put('c', '1')).rejects.toMatchObject(code('SHARD_FUTURE_EPOCH'));
    await expect(kv.get('x')).rejects.toMatchObject(code('SHARD_FUTURE_EPOCH'));
    await editMap(() => ({ epoch: 1 }));
    await expect(kv.map()).rejects.toMatchObject(code('SHARD_FUTURE_EPOCH'));
    await map.put(mapKey('shop'), 'garbage');
    await expect(kv.map()).rejects.toMatchObject(code('KV_CORRUPT'));
    expect(toText((await b.get('x'))!.value)).toBe('1');
  });

  it('a batch across shards, until a move has brought its keys together', async () => {
    const { kv, handOver } = await setUp();
    const writes = ['c', 'x'].map((key) => ({ type: 'put' as const, key, value: '1' }));
    await expect(kv.batch(writes)).rejects.toMatchObject(code('KV_UNSUPPORTED'));
    expect(await keysOf(kv)).toEqual([]);
    await handOver();
    await kv.batch(writes);
    expect(await keysOf(kv)).toEqual(['c', 'x']);
  });

  it('a shard that is gone fails its own keys and any range over them', async () => {
    const { kv, a, b, open } = await setUp();
    await kv.put('c', '1');
    await expect((await open({ shards: { a } })).get('x')).rejects.toMatchObject(
      code('SHARD_UNKNOWN'),
    );
    const refused = await open({
      shards: { a },
      connect: () => Promise.reject(new Error('refused')),
    });
    await expect(refused.get('x')).rejects.toMatchObject(code('KV_UNAVAILABLE'));
    await b.close();
    await expect(kv.put('x', '1')).rejects.toMatchObject(code('KV_UNAVAILABLE'));
    await expect(kv.range()).rejects.toMatchObject(code('KV_UNAVAILABLE'));
    expect(await kv.get('c')).toBeDefined();
  });

  it('a stale router leaves a shard that was emptied and shut down', async () => {
    const { kv, a, handOver } = await setUp();
    const version = await kv.put('c', '1');
    await handOver();
    await a.close();
    expect(await kv.get('c')).toMatchObject({ version });
  });

  it('a partitionKey that throws, or returns no prefix by range', async () => {
    const { kv } = await setUp({ by: 'hash', partitionKey: (key) => JSON.parse(toText(key)).id });
    await expect(kv.put('{', '1')).rejects.toThrow(SyntaxError);
    await expect(kv.put('{}', '1')).rejects.toThrow(/result of partitionKey/);
    expect(await keysOf(kv)).toEqual([]);
    await expect(setUp({ splitAt: ['m'], partitionKey: () => toBytes('', 'p') })).rejects.toThrow(
      /must return a prefix/,
    );
  });

  it('a map or shards that are too weak', async () => {
    const weak = async (): Promise<Kv> => {
      const kv = await node();
      return { ...kv, guarantees: { ...kv.guarantees, conditions: false } };
    };
    await expect(setUp({ map: await weak() })).rejects.toMatchObject(code('KV_UNSUPPORTED'));
    const shards = { a: await weak(), b: await weak() };
    await expect(setUp({ shards })).rejects.toThrow(/pass splitAt or by: 'hash'/);
    expect(await (await setUp({ shards, by: 'hash' })).kv.map()).toMatchObject({ fixed: true });
  });
});
