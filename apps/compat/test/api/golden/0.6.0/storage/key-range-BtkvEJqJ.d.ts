import { n as Bounds, o as KeyRange } from "./key-value-store-BSK7_9PG.js";
import { CodedError } from "@ds/internal";
declare function compareBytes(a: Uint8Array, b: Uint8Array): number;
declare function laterKey(a: Uint8Array, b: Uint8Array): Uint8Array;
declare function successor(key: Uint8Array): Uint8Array;
type StorageErrorCode = "STORAGE_NOT_FOUND" | "STORAGE_EXISTS" | "STORAGE_NOT_A_DIRECTORY" | "STORAGE_NOT_A_FILE" | "STORAGE_LOCKED" | "STORAGE_BUSY" | "STORAGE_FULL" | "STORAGE_TOO_MANY_FILES" | "STORAGE_IO" | "STORAGE_FAILED" | "STORAGE_CORRUPT" | "STORAGE_FORMAT" | "STORAGE_CLOSED" | "STORAGE_READ_ONLY" | "STORAGE_CHANGED" | "STORAGE_INVALID_KEY" | "STORAGE_INVALID_VALUE" | "STORAGE_INVALID_RANGE" | "STORAGE_INVALID_ARGUMENT";
interface StorageErrorOptions extends ErrorOptions {
    readonly path?: string | undefined;
    readonly offset?: number | undefined;
}
declare class StorageError extends CodedError<StorageErrorCode> {
    protected static override readonly codePrefix = "STORAGE_";
    override readonly name = "StorageError";
    readonly path: string | undefined;
    readonly offset: number | undefined;
    constructor(code: StorageErrorCode, message: string, options?: StorageErrorOptions);
}
declare function isResourceExhausted(error: unknown): error is StorageError;
declare function ignoreResourceExhaustion(error: unknown): void;
declare function inPreallocatedSpace<T>(path: string, change: () => T): T;
declare function removeBestEffort(remove: () => void): void;
interface HalfOpen {
    readonly lower: Uint8Array | undefined;
    readonly upper: Uint8Array | undefined;
}
declare function halfOpen({ gt, gte, lt, lte, prefix }: KeyRange): HalfOpen;
declare function prefixBounds(prefix: Uint8Array): KeyRange;
declare function withinBounds(key: Uint8Array, { gt, gte, lt, lte, prefix }: Bounds): boolean;
export { StorageError as a, ignoreResourceExhaustion as c, removeBestEffort as d, compareBytes as f, withinBounds as i, inPreallocatedSpace as l, successor as m, halfOpen as n, StorageErrorCode as o, laterKey as p, prefixBounds as r, StorageErrorOptions as s, HalfOpen as t, isResourceExhausted as u };
