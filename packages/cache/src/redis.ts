export { CacheError, type CacheErrorCode } from './errors.ts';
export { Lease } from './lease.ts';
export type { RedisClient } from './redis/clients.ts';
export { RedisTier, type RedisTierOptions } from './redis/redis-tier.ts';
export type { Found, SetOptions, Stamp, StoreOptions, Taken, Tier } from './redis/tier.ts';
export {
  type Serializer,
  TieredCache,
  type TieredCacheOptions,
  type TieredCacheStatus,
  type TieredFetchOptions,
  type TieredSetOptions,
} from './redis/tiered-cache.ts';
