import { type Guarantees, type Kv, openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { encodeEnvelope } from '../../src/format/envelope.ts';
import { toText } from '../../src/format/keys.ts';
import { systemKey } from '../../src/format/layout.ts';
import { openIndexed, openSharded } from '../../src/index.ts';

const TOO_LARGE = { code: 'KV_TOO_LARGE' };

async function node(limits: Partial<Guarantees> = {}): Promise<Kv> {
  const kv = await openKv({ store: new MemoryStore() });
  return { ...kv, guarantees: { ...kv.guarantees, ...limits } };
}

describe('the limits of the shards', () => {
  it('a boundary that is too long to be a bound of a range never enters the map', async () => {
    const [a, b] = [await node(), await node()];
    const options = { name: 'shop', map: a, shards: { a, b } };
    const long = 'm'.repeat(2000);
    await expect(openSharded({ ...options, splitAt: [long] })).rejects.toMatchObject(TOO_LARGE);
    const kv = await openSharded(options);
    await expect(kv.split(long)).rejects.toMatchObject(TOO_LARGE);
    await expect(kv.move({ gte: long }, 'b')).rejects.toMatchObject(TOO_LARGE);
    await expect(kv.move({ lt: long }, 'b')).rejects.toMatchObject(TOO_LARGE);
    await kv.split(new Uint8Array(kv.guarantees.maxKeyBytes));
    expect((await kv.map()).ranges).toHaveLength(2);
    expect((await kv.range()).entries).toEqual([]);
  });

  it('every router keeps to the weakest shard, whichever handles it has', async () => {
    const a = await node();
    const b = await node({ maxBatchBytes: 100_000, reads: ['linearizable'] });
    const options = { name: 'shop', map: a, splitAt: ['m'] };
    const first = await openSharded({ ...options, shards: { a, b } });
    const second = await openSharded({ ...options, shards: { a }, connect: async () => b });
    await second.put('z', 'in b');
    expect(second.guarantees).toEqual(first.guarantees);
  });

  it('a store is not adopted with a record that could not be read or moved', async () => {
    const { maxKeyBytes, maxBatchBytes } = (await node()).guarantees;
    for (const [key, value] of [
      ['k'.repeat(maxKeyBytes), 'v'],
      ['k', new Uint8Array(maxBatchBytes - 1)],
      ['k', encodeEnvelope({ value: undefined, attachments: [] })],
    ] as const) {
      const a = await node();
      await a.put(key, value);
      const opening = openSharded({ name: 'shop', map: a, shards: { a, b: await node() } });
      await expect(opening).rejects.toMatchObject({ code: 'SHARD_FOREIGN' });
      expect((await a.range()).entries.map((entry) => toText(entry.key))).toEqual([key]);
    }
  });

  it('a record never gains more index entries than one batch can delete', async () => {
    const store = await node({ maxBatchWrites: 10 });
    const keys = (value: Uint8Array) => Array.from(value.keys());
    const kv = await openIndexed(store, { indexes: { tags: { keys } } });
    await kv.index('tags').build();
    await kv.put('k', new Uint8Array(8));
    await expect(kv.put('k', new Uint8Array(12))).rejects.toMatchObject(TOO_LARGE);
    await kv.delete('k');
    expect((await kv.index('tags').query()).entries).toEqual([]);
  });

  it('a watch of many slots opens one watch per shard, and follows a move', async () => {
    let watches = 0;
    const [inner, b] = [await node(), await node()];
    const watch: Kv['watch'] = (...args) => {
      watches += 1;
      return inner.watch(...args);
    };
    const shards = { a: { ...inner, watch }, b };
    const kv = await openSharded({ name: 'shop', map: b, shards, by: 'hash', slots: 300 });
    for (const key of ['other', 'u1']) await kv.put(key, 'v');
    const seen: string[] = [];
    for await (const change of kv.watch('u')) {
      seen.push('key' in change ? toText(change.key) : change.type);
      if (seen.length === 3) break;
      if (change.type !== 'current') continue;
      expect(watches).toBe(1);
      await kv.drainShard('a');
      for (const key of ['other', 'u2']) await kv.put(key, 'w');
    }
    expect(seen).toEqual(['u1', 'current', 'u2']);
  });
});

it('the store of the map can become a shard after a balancer has shared its load there', async () => {
  const map = await node();
  const kv = await openSharded({ name: 'shop', map, shards: { a: await node() } });
  await map.put(systemKey('load', Uint8Array.of(0x61)), 'samples');
  await kv.addShard('b', { kv: map });
  expect(kv.status().shards.map(({ id }) => id)).toEqual(['a', 'b']);
});
