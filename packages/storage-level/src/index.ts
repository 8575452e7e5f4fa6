export { StoreLevelError, type StoreLevelErrorCode } from './errors.ts';
export type { StoreLevelOptions, SyncOption } from './options.ts';
export { StoreLevel, type ViewSource } from './store-level.ts';
