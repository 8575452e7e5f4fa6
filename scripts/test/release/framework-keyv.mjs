// Keyv's calls on both kinds of cache. It throws if anything is wrong.
import assert from 'node:assert/strict';
import { Cache } from '@ds/cache';
import { KeyvStore } from '@ds/cache/keyv';
import { RedisTier, TieredCache } from '@ds/cache/redis';
import Keyv from 'keyv';
import redis from './redis.mjs';

const local = new Cache({ maxEntries: 99 });
const tiered = new TieredCache({
  maxEntries: 99,
  tier: new RedisTier({ redis, prefix: 'cache', timeoutMs: 60_000 }),
});

for (const cache of [local, tiered]) {
  const [prices, users] = ['prices', 'users'].map((namespace) =>
    new Keyv({ store: new KeyvStore(cache), namespace }).on('error', assert.ifError),
  );
  await Promise.all([prices.set('a', 1, 600_000), prices.set('::1', 2), users.set('a', 3)]);
  assert.deepEqual(await prices.get(['a', '::1', 'absent']), [1, 2, undefined]);
  assert.deepEqual([await prices.delete('a'), await prices.has('a')], [true, false]);
  // Keyv 4 has no batch calls.
  if (prices.setMany) {
    await prices.setMany([{ key: 'b', value: 4, ttl: 600_000 }]);
    assert.deepEqual(await prices.hasMany(['a', 'b']), [false, true]);
    assert.deepEqual(await prices.deleteMany(['a', 'b']), [false, true]);
  }
  const list = async () => {
    const listed = [];
    for await (const entry of prices.iterator()) listed.push(entry);
    return listed;
  };
  if (cache === local) assert.deepEqual(await list(), [['::1', 2]]);
  else await assert.rejects(list, /a TieredCache cannot list its keys/);
  await prices.clear();
  assert.deepEqual([await prices.get('::1'), await users.get('a')], [undefined, 3]);
  await prices.disconnect();
}
tiered.close();
redis.disconnect();
