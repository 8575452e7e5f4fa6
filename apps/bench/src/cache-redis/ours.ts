/** A memory tier for a tenth of the records, over Redis. */
import { RedisTier, TieredCache } from '@ds/cache/redis';
import { ownVersion, runContender } from '../contender.ts';
import { fill, gets, recordOf, startRedis } from './load.ts';

using server = await startRedis();
using cache = new TieredCache<{ key: string }>({
  maxEntries: 10_000,
  tier: new RedisTier({ redis: server.redis, prefix: 'cache' }),
});
const get = (key: string): Promise<{ key: string }> => {
  return cache.fetch(key, () => recordOf(key) as { key: string });
};
await fill(get);

await runContender(
  {
    name: '@ds/cache',
    version: ownVersion('@ds/cache'),
    configuration: 'TieredCache of 10,000 entries over RedisTier',
  },
  { 'gets, 64 callers': gets(get, 64), 'gets, 1 caller': gets(get, 1) },
);
