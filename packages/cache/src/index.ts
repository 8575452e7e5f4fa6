export type { BatchLoader } from './batch-load.ts';
export {
  Cache,
  type CacheFetchOptions,
  type CacheStatus,
  type EntryOptions,
  type FetchOptions,
  type LoadContext,
  type Loader,
} from './cache.ts';
export type { DumpedEntry } from './dump.ts';
export type { RemovalCause, RemovalListener } from './entries.ts';
export { CacheError, type CacheErrorCode } from './errors.ts';
export type { PolicyName } from './eviction/create.ts';
export type { WaitUntil } from './loader.ts';
export { type Memoized, type MemoizeOptions, memoize } from './memoize.ts';
export type { CacheBounds, CacheOptions } from './options.ts';
export { type Write, type Writer, writeAround, writeThrough } from './write-through.ts';
