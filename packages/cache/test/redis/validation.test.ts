import { sweepValidation } from '@ds/internal/sweep';
import * as next from '../../src/next.ts';
import * as redis from '../../src/redis.ts';

/** A client whose server never answers. */
const client = { duplicate: () => ({ ...deadConnection }), call: () => {} };
const deadConnection = {
  on: () => {},
  disconnect: () => {},
  connect: () => Promise.reject(new Error('connection refused')),
};

/** An unavailable store. */
const tier: redis.Tier = {
  maxStaleMs: 10,
  problem: undefined,
  get: () => Promise.resolve(undefined),
  take: () => Promise.reject(new redis.CacheError('CACHE_TIER_AWAY', 'away')),
  fill: () => Promise.resolve(false),
  release: () => Promise.resolve(),
  delete: () => Promise.resolve(),
  clear: () => Promise.resolve(),
  set: () => Promise.resolve(),
  deleteTag: () => Promise.resolve(),
  claimRefresh: () => Promise.resolve(undefined),
  onChange: () => {},
  close: () => {},
};

sweepValidation(redis, {
  RedisTier: {
    args: () => [
      {
        redis: client,
        prefix: 'users',
        maxStaleMs: 50,
        timeoutMs: 50,
        claimMs: 50,
        random: () => 0.5,
      },
    ],
    anyKey: ['0.redis'],
    close: (made: redis.RedisTier) => made.close(),
  },
  TieredCache: {
    args: () => [
      {
        tier: { ...tier },
        maxEntries: 3,
        maxWeight: 10,
        weigh: () => 1,
        ttlMs: 5,
        loadTimeoutMs: 50,
        policy: 'lru',
        staleWhileRevalidateMs: 5,
        random: () => 0.5,
      },
    ],
    anyKey: ['0.tier'],
    methods: {
      get: { args: () => ['a'] },
      getShared: { args: () => ['a'] },
      fetch: { args: () => ['a', () => 1, { ttlMs: 5 }] },
      delete: { args: () => ['a'] },
      set: { args: () => ['a', 1, { ttlMs: 5 }] },
      deleteTag: { args: () => ['team'] },
      clear: { args: () => [] },
      status: { args: () => [] },
    },
  },
  CacheError: 'made by this package alone',
  Lease: 'private: for the tiers of other packages',
});

sweepValidation(next, {
  nextCacheHandler: {
    args: () => [new redis.TieredCache({ tier: { ...tier }, maxEntries: 3 })],
    anyKey: ['0'],
  },
});
