import { f as Loader, l as EntryOptions, t as Cache, u as FetchOptions } from "./cache-BVtcD66u.js";
import { n as CacheErrorCode, t as CacheError } from "./errors-DuIyZ8JT.js";
import { Clock } from "@ds/clock";
interface Change<K, V> {
    readonly key: K;
    readonly value: V | undefined;
}
interface ChangeStore {
    range(bounds: {
        readonly prefix: Uint8Array;
    }): Iterable<{
        readonly key: Uint8Array;
        readonly value: Uint8Array;
    }>;
    write(batch: readonly ({
        readonly type: "put";
        readonly key: Uint8Array;
        readonly value: Uint8Array;
    } | {
        readonly type: "delete";
        readonly key: Uint8Array;
    })[], options?: {
        readonly durable?: boolean;
    }): Promise<void>;
}
interface WriteBehindOptions<K, V> {
    readonly cache: Cache<K, V>;
    readonly write: (changes: readonly Change<K, V>[], signal: AbortSignal) => Promise<unknown>;
    readonly store?: ChangeStore;
    readonly name?: string;
    readonly delayMs?: number;
    readonly maxBatch?: number;
    readonly maxWaiting?: number;
    readonly onError?: (error: unknown, changes: readonly Change<K, V>[]) => void;
    readonly clock?: Clock;
    readonly random?: () => number;
}
interface WriteBehindStatus {
    readonly unwritten: number;
    readonly written: number;
    readonly failures: number;
    readonly lastError: unknown;
}
type WriteBehind<K, V> = WriteBehindQueue<K, V>;
declare function openWriteBehind<K, V>(options: WriteBehindOptions<K, V>): Promise<WriteBehind<K, V>>;
declare class WriteBehindQueue<K, V> {
    #private;
    constructor(options: WriteBehindOptions<K, V>);
    set(key: K, value: V, options?: EntryOptions): Promise<void>;
    delete(key: K): Promise<void>;
    get(key: K): V | undefined;
    fetch(key: K, load: Loader<K, V>, options?: FetchOptions): Promise<V | undefined>;
    flush(options?: {
        readonly signal?: AbortSignal;
    }): Promise<void>;
    close(options?: {
        readonly timeoutMs?: number;
    }): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
    status(): WriteBehindStatus;
}
export { CacheError, type CacheErrorCode, type Change, type ChangeStore, WriteBehind, WriteBehindOptions, WriteBehindStatus, openWriteBehind };
