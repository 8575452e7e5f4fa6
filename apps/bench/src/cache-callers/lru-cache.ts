/** The most used cache on npm, with the same bound and TTL. */
import { MAX_ENTRIES, TTL_MS } from '../cache-fetch/load.ts';
import { peer, peerVersion } from '../contender.ts';
import { loadUser, run, type User } from './load.ts';

const { LRUCache } = await peer<{
  LRUCache: new (options: {
    max: number;
    ttl: number;
    fetchMethod(key: string): Promise<User>;
  }) => { fetch(key: string): Promise<User> };
}>('lru-cache');

const cache = new LRUCache({ max: MAX_ENTRIES, ttl: TTL_MS, fetchMethod: loadUser });

await run(
  {
    name: 'lru-cache',
    version: peerVersion('lru-cache'),
    configuration: '`max`, `ttl`, `fetchMethod`',
  },
  (key) => cache.fetch(key),
);
