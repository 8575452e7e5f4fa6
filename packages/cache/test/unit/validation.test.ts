import { sweepValidation } from '@ds/internal/sweep';
import * as cache from '../../src/index.ts';

const options = (): object => ({
  maxEntries: 3,
  maxWeight: 10,
  weigh: () => 1,
  ttlMs: 5,
  sliding: true,
  ttlJitter: 0.1,
  staleWhileRevalidateMs: 1,
  staleIfErrorMs: 1,
  earlyRefresh: 1,
  missingTtlMs: 1,

  refreshAheadMs: 1,
  freeze: true,
  finishAbandonedLoads: true,
  waitUntil: () => {},
  loadTimeoutMs: 50,
  policy: 'lru',
  onRemove: () => {},
  random: () => 0.5,
});
const key = { args: () => ['a'] };

sweepValidation(cache, {
  Cache: {
    args: () => [options()],
    methods: {
      get: key,
      has: key,
      peek: key,
      delete: key,
      expire: key,
      remainingMs: key,
      deleteTag: key,
      expireTag: key,
      set: { args: () => ['a', 1, { ttlMs: 5, tags: ['t'] }] },
      fetch: { args: () => ['a', () => 1, { ttlMs: 5, tags: ['t'] }] },
      fetchMany: { args: () => [['a', 'b'], async () => new Map([['a', 1]]), { ttlMs: 5 }] },
      resize: { args: () => [{ maxEntries: 2, maxWeight: 5 }] },
      removeExpired: { args: () => [] },
      dump: { args: () => [] },
      load: { args: () => [[['a', { value: 1 }]]] },
      forEach: { args: () => [() => {}] },
      clear: { args: () => [] },
      status: { args: () => [] },
    },
  },
  writeThrough: { args: () => [new cache.Cache({ maxEntries: 3 }), async () => {}] },
  writeAround: { args: () => [new cache.Cache({ maxEntries: 3 }), async () => {}] },
  CacheError: 'made by this package alone',
  memoize: { args: () => [(id: number) => id, { maxEntries: 3, key: () => 1 }] },
});
