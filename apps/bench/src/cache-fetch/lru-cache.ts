/** The most used cache on npm, with the same bound and TTL. */
import { peer, peerVersion, runContender } from '../contender.ts';
import {
  loadUser,
  MAX_ENTRIES,
  measurements,
  PACE,
  type Store,
  TTL_MS,
  type User,
} from './load.ts';

const { LRUCache } = await peer<{
  LRUCache: new (options: {
    max: number;
    ttl: number;
    fetchMethod(key: string, stale: unknown, context: { signal: AbortSignal }): Promise<User>;
  }) => Store & { fetch(key: string): Promise<User> };
}>('lru-cache');

const cache = new LRUCache({
  max: MAX_ENTRIES,
  ttl: TTL_MS,
  fetchMethod: (key, _, context) => loadUser(key, context),
});

await runContender(
  {
    name: 'lru-cache',
    version: peerVersion('lru-cache'),
    configuration: '`max`, `ttl`, `fetchMethod`',
  },
  await measurements(cache, (key) => cache.fetch(key)),
  PACE,
);
