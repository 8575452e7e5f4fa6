/** `@ds/cache` with its default policy, and with LRU. */
import { Cache } from '@ds/cache';
import { ownVersion } from '../contender.ts';
import { bytes, costs, type Key, run, times } from './load.ts';

const ttlMs = 600_000;

await run(
  {
    name: '@ds/cache',
    version: ownVersion('@ds/cache'),
    configuration: 'defaults, and with `policy: lru`; each also with `ttlMs`',
  },
  {
    adaptive: (maxEntries) => new Cache<Key, number>({ maxEntries }),
    timed: (maxEntries) => new Cache<Key, number>({ maxEntries, ttlMs }),
    lru: (maxEntries) => new Cache<Key, number>({ maxEntries, policy: 'lru' }),
    timedLru: (maxEntries) => new Cache<Key, number>({ maxEntries, policy: 'lru', ttlMs }),
  },
  ({ adaptive, timed, lru, timedLru }) => ({
    ...times('default', adaptive),
    ...times('LRU', lru),
    ...times('LRU beside lru-cache', lru),
    ...costs(adaptive, timed),
    ...bytes('default', adaptive),
    ...bytes('LRU', lru),
    ...bytes('with TTL', timedLru),
  }),
);
