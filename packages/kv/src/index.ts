export {
  type CheckedWrite,
  type Fence,
  type KvBackend,
  MAX_PAGE_BYTES,
  type PageRequest,
  type ReadCall,
  type WriteCall,
} from './backend.ts';
export { Bookmark, type Position } from './bookmark.ts';
export { createKv } from './create-kv.ts';
export { KvError, type KvErrorCode, type KvErrorOptions } from './errors.ts';
export type {
  Ack,
  BatchOptions,
  Bounds,
  CallOptions,
  Change,
  Condition,
  Consistency,
  Entry,
  Guarantees,
  Input,
  Kv,
  Page,
  ReadOptions,
  Version,
  WatchOptions,
  Write,
  WriteOptions,
  Written,
} from './kv.ts';
