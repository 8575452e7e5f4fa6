import { a as RemovalCause, c as BatchLoader, d as LoadContext, f as Loader, i as CacheOptions, l as EntryOptions, n as CacheStatus, o as RemovalListener, r as CacheBounds, s as DumpedEntry, t as Cache, u as FetchOptions } from "./cache-BVtcD66u.js";
import { n as CacheErrorCode, t as CacheError } from "./errors-DuIyZ8JT.js";
import { t as PolicyName } from "./create-DFl3N27E.js";
interface MemoizeOptions<Args extends readonly unknown[], V> extends CacheOptions<unknown, V> {
    readonly key?: (...args: Args) => unknown;
}
type Memoized<Args extends readonly unknown[], V> = ((...args: Args) => Promise<V>) & {
    readonly cache: Cache<unknown, V>;
};
declare function memoize<Args extends readonly unknown[], V>(work: (...args: Args) => V | Promise<V>, options: MemoizeOptions<Args, V>): Memoized<Args, V>;
type Write<K, V> = (key: K, value: V | undefined) => Promise<unknown>;
interface Writer<K, V> {
    set(key: K, value: V, options?: EntryOptions): Promise<void>;
    delete(key: K): Promise<void>;
}
declare function writeThrough<K, V>(cache: Cache<K, V>, write: Write<K, V>): Writer<K, V>;
declare function writeAround<K, V>(cache: Cache<K, V>, write: Write<K, V>): Writer<K, V>;
export { type BatchLoader, Cache, type CacheBounds, CacheError, type CacheErrorCode, type CacheOptions, type CacheStatus, type DumpedEntry, type EntryOptions, type FetchOptions, type LoadContext, type Loader, type MemoizeOptions, type Memoized, type PolicyName, type RemovalCause, type RemovalListener, type Write, type Writer, memoize, writeAround, writeThrough };
