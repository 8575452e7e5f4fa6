/** The most used cache on npm. */
import { peer, peerVersion } from '../contender.ts';
import { asPeer, bytes, costs, run, type Store, times } from './load.ts';

const { LRUCache } = await peer<{
  LRUCache: new (options: { max: number; ttl?: number }) => Store;
}>('lru-cache');

await run(
  {
    name: 'lru-cache',
    version: peerVersion('lru-cache'),
    configuration: 'defaults; also with `ttl`',
  },
  {
    plain: (max) => new LRUCache({ max }),
    timed: (max) => new LRUCache({ max, ttl: 600_000 }),
  },
  ({ plain, timed }) => ({
    ...asPeer(plain),
    ...costs(plain, timed),
    ...bytes('with TTL', timed),
    // Repeated under another name, because these rows have a higher target.
    ...times('LRU beside lru-cache', plain),
  }),
);
