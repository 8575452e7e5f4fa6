/** What limits-by-call.slow.test.ts needs from a release. */
export { DistributedLimiter } from '@ds/ratelimit/distributed';
export { openPostgresLimiter } from '@ds/ratelimit/postgres';
export { RedisLimiter } from '@ds/ratelimit/redis';
