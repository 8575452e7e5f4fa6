import { t as PolicyName } from "./create-DFl3N27E.js";
import { Clock } from "@ds/clock";
interface EntryOptions {
    readonly ttlMs?: number | undefined;
    readonly tags?: readonly string[] | undefined;
}
interface FetchOptions extends EntryOptions {
    readonly signal?: AbortSignal | undefined;
}
interface LoadContext<V> {
    readonly signal: AbortSignal;
    readonly previous: V | undefined;
    keep(options: EntryOptions): void;
}
type Loader<K, V> = (key: K, context: LoadContext<V>) => V | Promise<V>;
type BatchLoader<K, V> = (keys: readonly K[], signal: AbortSignal) => Promise<ReadonlyMap<K, V>>;
interface DumpedEntry<V> {
    readonly value: V;
    readonly expiresAtMs?: number;
    readonly ttlMs?: number;
    readonly tags?: readonly string[];
}
type RemovalCause = "evicted" | "expired" | "deleted" | "replaced";
type RemovalListener<K, V> = (value: V, key: K, cause: RemovalCause) => void;
interface CacheOptions<K, V> {
    readonly maxEntries?: number;
    readonly maxWeight?: number;
    readonly weigh?: (value: V, key: K) => number;
    readonly ttlMs?: number;
    readonly sliding?: boolean;
    readonly ttlJitter?: number;
    readonly staleWhileRevalidateMs?: number;
    readonly staleIfErrorMs?: number;
    readonly refreshAheadMs?: number;
    readonly earlyRefresh?: number;
    readonly missingTtlMs?: number;
    readonly loadTimeoutMs?: number;
    readonly finishAbandonedLoads?: boolean;
    readonly freeze?: boolean;
    readonly policy?: PolicyName;
    readonly onRemove?: RemovalListener<K, V>;
    readonly clock?: Clock;
    readonly random?: () => number;
}
type CacheBounds = Pick<CacheOptions<never, never>, "maxEntries" | "maxWeight">;
interface CacheStatus {
    readonly entries: number;
    readonly weight: number;
    readonly hits: number;
    readonly misses: number;
    readonly staleHits: number;
    readonly loads: number;
    readonly failedLoads: number;
    readonly loading: number;
    readonly meanLoadMs: number;
    readonly p50LoadMs: number;
    readonly p99LoadMs: number;
    readonly removals: Readonly<Record<RemovalCause, number>>;
}
declare class Cache<K, V> {
    #private;
    constructor(options: CacheOptions<K, V>);
    get size(): number;
    get(key: K): V | undefined;
    set(key: K, value: V, options?: EntryOptions): boolean;
    has(key: K): boolean;
    peek(key: K): V | undefined;
    remainingMs(key: K): number;
    delete(key: K): boolean;
    expire(key: K): boolean;
    deleteTag(tag: string): number;
    expireTag(tag: string): number;
    clear(): void;
    removeExpired(): number;
    resize(bounds: CacheBounds): void;
    entries(): Generator<[
        K,
        V
    ], void, undefined>;
    [Symbol.iterator](): Generator<[
        K,
        V
    ], void, undefined>;
    keys(): Generator<K, void, undefined>;
    values(): Generator<V, void, undefined>;
    forEach(visit: (value: V, key: K, cache: this) => void, thisArg?: unknown): void;
    entriesInEvictionOrder(): Generator<[
        K,
        V
    ], void, undefined>;
    dump(): [
        K,
        DumpedEntry<V>
    ][];
    load(dump: Iterable<readonly [
        K,
        DumpedEntry<V>
    ]>): void;
    fetch(key: K, load: Loader<K, V>, options?: FetchOptions): Promise<V>;
    fetchMany(keys: Iterable<K>, load: BatchLoader<K, V>, options?: FetchOptions): Promise<Map<K, V>>;
    status(): CacheStatus;
}
export { RemovalCause as a, BatchLoader as c, LoadContext as d, Loader as f, CacheOptions as i, EntryOptions as l, CacheStatus as n, RemovalListener as o, CacheBounds as r, DumpedEntry as s, Cache as t, FetchOptions as u };
