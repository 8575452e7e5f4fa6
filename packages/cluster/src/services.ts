export {
  type ClusterEventStoreOptions,
  type ClusterSagasOptions,
  openEventStore,
  openQueue,
  openSagas,
  openTopic,
} from './services/on-journal.ts';
export { openCache, type SharedCacheOptions } from './services/open-cache.ts';
export {
  openRateLimiter,
  type SharedLimiter,
  type SharedLimiterOptions,
  type SharedLimiterStatus,
} from './services/shared-limiter.ts';
