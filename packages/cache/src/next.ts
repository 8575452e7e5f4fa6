export {
  type NextCacheEntry,
  type NextCacheHandler,
  type NextEntryContext,
  type NextServerContext,
  nextCacheHandler,
} from './next/cache-handler.ts';
