export type { SharedLimiter, SharedLimiterStatus } from '@ds/ratelimit';
export {
  type ClusterEventStoreOptions,
  type ClusterSagasOptions,
  openEventStore,
  openQueue,
  openSagas,
  openTopic,
} from './services/journal-services.ts';
export {
  openRateLimiter,
  type SharedLimiterOptions,
} from './services/limiter-client.ts';
export { openCache, type SharedCacheOptions } from './services/open-cache.ts';
