export { CacheError, type CacheErrorCode } from './errors.ts';
export type { RedisClient } from './redis/connection-pair.ts';
export { RedisTier, type RedisTierOptions } from './redis/redis-tier.ts';
export type { Found, Taken, Tier } from './redis/tier.ts';
export {
  TieredCache,
  type TieredCacheOptions,
  type TieredCacheStatus,
  type TieredFetchOptions,
} from './redis/tiered-cache.ts';
