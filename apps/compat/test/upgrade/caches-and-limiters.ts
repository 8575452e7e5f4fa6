/** What caches-and-limiters.slow.test.ts needs from a release. */
export { ClusterCache } from '@ds/cache/cluster';
export { RedisTier, TieredCache } from '@ds/cache/redis';
export { DistributedLimiter } from '@ds/ratelimit/distributed';
export { RedisLimiter } from '@ds/ratelimit/redis';
export { RedisIdempotencyStore, SharedIdempotentCalls } from '@ds/resilience/idempotency';
