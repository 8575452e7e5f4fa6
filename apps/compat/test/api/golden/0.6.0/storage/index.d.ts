import { a as StorageError, c as ignoreResourceExhaustion, d as removeBestEffort, f as compareBytes, i as withinBounds, l as inPreallocatedSpace, n as halfOpen, o as StorageErrorCode, r as prefixBounds, s as StorageErrorOptions, t as HalfOpen, u as isResourceExhausted } from "./key-range-BtkvEJqJ.js";
import { a as OpenOptions, i as Lock, n as File, r as FileSystem, t as BasicFileSystem } from "./file-system-T8_4WciB.js";
import { a as EntryRange, c as Operation, d as StoreStatus, f as WriteOptions, i as Entry, l as Reader, n as Bounds, o as KeyRange, r as DeleteRange, s as KeyValueStore, t as Batch, u as Snapshot } from "./key-value-store-BSK7_9PG.js";
import { n as Limits, r as checkLimits, t as DEFAULT_LIMITS } from "./limits-BghZ5u-S.js";
declare function crc32(bytes: Uint8Array, start?: number, end?: number, seed?: number): number;
declare const isShortage: typeof isResourceExhausted;
declare const unlessShortage: typeof ignoreResourceExhaustion;
declare const inTakenRoom: typeof inPreallocatedSpace;
declare const clearAway: typeof removeBestEffort;
declare function openDirectory(fileSystem: BasicFileSystem, directory: string): Promise<string>;
interface Transaction {
    get(key: Uint8Array): Uint8Array | undefined;
    put(key: Uint8Array, value: Uint8Array): void;
    delete(key: Uint8Array): void;
    range(bounds?: Bounds): Iterable<Entry>;
}
declare function checkKey(key: Uint8Array, { maxKeyBytes }: Limits): void;
declare function checkKeys(keys: readonly Uint8Array[], limits: Limits): void;
declare function checkValue(value: Uint8Array, { maxValueBytes }: Limits): void;
declare function checkBatch(batch: Batch, limits: Limits): void;
declare function isDurable(options: WriteOptions | undefined): boolean;
declare function checkBounds(bounds: Bounds): void;
declare class WriteSet implements Transaction {
    #private;
    constructor(reader: Reader, copy?: (source: Uint8Array) => Uint8Array);
    get size(): number;
    has(key: Uint8Array): boolean;
    get(key: Uint8Array): Uint8Array | undefined;
    range(bounds?: Bounds): Iterable<Entry>;
    put(key: Uint8Array, value: Uint8Array): void;
    delete(key: Uint8Array): void;
    set(key: Uint8Array, value: Uint8Array | undefined): void;
    savepoint(): void;
    rollBack(): void;
    operations(): Exclude<Operation, DeleteRange>[];
}
export { type BasicFileSystem, type Batch, type Bounds, DEFAULT_LIMITS, type DeleteRange, type Entry, type EntryRange, type File, type FileSystem, type HalfOpen, type KeyRange, type KeyValueStore, type Limits, type Lock, type OpenOptions, type Operation, type Reader, type Snapshot, StorageError, type StorageErrorCode, type StorageErrorOptions, type StoreStatus, type Transaction, type WriteOptions, WriteSet, checkBatch, checkBounds, checkKey, checkKeys, checkLimits, checkValue, clearAway, compareBytes, crc32, halfOpen, inTakenRoom, isDurable, isResourceExhausted, isShortage, openDirectory, prefixBounds, unlessShortage, withinBounds };
