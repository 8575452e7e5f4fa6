export {
  type CacheService,
  connectCache,
  serveCache,
  type WorkerCacheOptions,
} from './cluster/worker-cache.ts';
export { CacheError, type CacheErrorCode } from './errors.ts';
