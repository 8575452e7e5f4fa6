import { openKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openSharded } from '../../src/index.ts';

const memory = () => openKv({ store: new MemoryStore() });

it('names the offending value and a remedy that works', async () => {
  const [a, b] = [await memory(), await memory()];
  const options = {
    name: 'shop',
    map: a,
    partitionKey: (key: Uint8Array) => key.subarray(0, key.indexOf(0x2f) + 1 || key.length),
    indexes: { city: { keys: () => [] } },
  };
  const unawaited = Promise.resolve(b) as never;
  await expect(openSharded({ ...options, shards: { a, b: unawaited } })).rejects.toThrow(
    /shard 'b' must be a Kv, got .*promise/i,
  );
  await (await openSharded({ ...options, shards: { a } })).close();
  const kv = await openSharded({ ...options, shards: { a, b } });

  await expect(kv.move({}, 'b')).rejects.toThrow('call addShard first');
  await kv.addShard('b');
  await expect(kv.move({ gte: 't1/', lt: 't1/~' }, 'b')).rejects.toThrow('partition "t1/"');
  await kv.move({ gte: 't1/', lt: 't10' }, 'b');
  expect(['t1/x', 't10/x'].map((key) => kv.shardOf(key))).toEqual(['b', 'a']);

  await expect(kv.index('ctiy').query()).rejects.toThrow("no index 'ctiy' (known: city)");
  await expect(kv.index('ctiy').lag()).rejects.toThrow("no index 'ctiy' (known: city)");
  await expect(kv.index('city').query()).rejects.toThrow('build()');
  await kv.close();
});
