/** Every documented integration, against the library's own types. The type checker is the test. */
import { Cluster, Redis } from 'ioredis';
import Keyv from 'keyv';
import { createClient, createCluster, createSentinel } from 'redis';
import { Cache } from '../../src/index.ts';
import { KeyvStore } from '../../src/keyv.ts';
import { RedisTier } from '../../src/redis.ts';

export function withRedis(): void {
  new RedisTier({ prefix: 'cache', redis: new Redis() });
  new RedisTier({ prefix: 'cache', redis: new Cluster([]) });
  new RedisTier({ prefix: 'cache', redis: createClient() });
  new RedisTier({ prefix: 'cache', redis: createClient({ RESP: 3 }) });
  new RedisTier({ prefix: 'cache', redis: createCluster({ rootNodes: [] }) });
  new RedisTier({
    prefix: 'cache',
    redis: createSentinel({ name: 'main', sentinelRootNodes: [] }),
  });
}

export function withKeyv(): Keyv<number> {
  return new Keyv<number>({ store: new KeyvStore(new Cache({ maxEntries: 9 })) });
}
