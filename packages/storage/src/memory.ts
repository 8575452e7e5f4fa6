/**
 * In-memory implementations of `FileSystem` and `KeyValueStore`, for diskless programs and tests.
 */
export { MemoryFileSystem, type MemoryFileSystemOptions } from './memory-file-system.ts';
export { MemoryStore, type MemoryStoreOptions } from './memory-store.ts';
