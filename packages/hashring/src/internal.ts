/** What other `@ds` packages need from this one. It may change in any release. */

export { murmur3 } from './hash/murmur3.ts';
export { xxh32 } from './hash/xxh32.ts';
export { IncrementalXxh64, xxh64 } from './hash/xxh64.ts';
