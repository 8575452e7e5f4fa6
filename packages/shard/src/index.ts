export { ShardError, type ShardErrorCode } from './errors.ts';
export { type MapView, openSharded, type ShardedKv, type ShardedStatus } from './open.ts';
export type { ShardedOptions } from './options.ts';
