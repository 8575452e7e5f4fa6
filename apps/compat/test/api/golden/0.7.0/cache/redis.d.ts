import { n as CacheErrorCode, t as CacheError } from "./errors-DuIyZ8JT.js";
import { n as instant, t as Lease } from "./lease-4lEASgA-.js";
import { f as Loader, i as CacheOptions, n as CacheStatus } from "./cache-BVtcD66u.js";
import { Clock } from "@ds/clock";
interface RedisClient {
    duplicate(...options: never[]): object;
    call?(...command: never[]): unknown;
    sendCommand?(...command: never[]): unknown;
}
interface Found {
    readonly text: string;
    readonly remainingMs: number;
    readonly lease: Lease;
    readonly tags?: readonly string[];
}
interface Stamp {
    readonly versions: readonly (readonly [
        tag: string,
        version: string
    ])[];
    readonly lease: Lease;
}
interface StoreOptions {
    readonly staleMs?: number;
    readonly stamp?: Stamp | undefined;
}
interface SetOptions extends Pick<StoreOptions, "staleMs"> {
    readonly tags?: readonly string[];
}
type Taken = ({
    readonly type: "value";
} & Found) | {
    readonly type: "load";
    readonly claim: string;
    readonly lease: Lease;
} | {
    readonly type: "busy";
};
interface Tier {
    get(key: string, staleMs?: number): Promise<Found | undefined>;
    take(key: string): Promise<Taken>;
    fill(key: string, claim: string, text: string, ttlMs: number, options?: StoreOptions): Promise<boolean>;
    release(key: string, claim: string): Promise<void>;
    delete(key: string): Promise<void>;
    clear(): Promise<void>;
    set?(key: string, text: string, ttlMs: number, options?: SetOptions): Promise<void>;
    stamp?(tags: readonly string[], ttlMs: number): Promise<Stamp>;
    deleteTag?(tag: string): Promise<void>;
    claimRefresh?(key: string): Promise<string | undefined>;
    readonly maxStaleMs: number;
    onChange(listener: (key: string | undefined) => void): void;
    readonly problem: Error | undefined;
    close(): void;
}
interface RedisTierOptions {
    readonly redis: RedisClient;
    readonly prefix?: string;
    readonly maxStaleMs?: number;
    readonly timeoutMs?: number;
    readonly claimMs?: number;
    readonly clock?: Clock;
    readonly random?: () => number;
}
declare class RedisTier implements Tier {
    #private;
    readonly maxStaleMs: number;
    constructor(options: RedisTierOptions);
    get problem(): Error | undefined;
    onChange(listener: (key: string | undefined) => void): void;
    get(key: string, staleMs?: number): Promise<Found | undefined>;
    take(key: string): Promise<Taken>;
    claimRefresh(key: string): Promise<string | undefined>;
    stamp(tags: readonly string[], ttlMs: number): Promise<Stamp>;
    fill(key: string, claim: string, value: string, ttlMs: number, options?: StoreOptions): Promise<boolean>;
    release(key: string, claim: string): Promise<void>;
    set(key: string, value: string, ttlMs: number, options?: SetOptions): Promise<void>;
    delete(key: string): Promise<void>;
    deleteTag(tag: string): Promise<void>;
    clear(): Promise<void>;
    close(): void;
}
interface Serializer<V> {
    serialize(value: V): string;
    deserialize(text: string): V;
}
interface TieredCacheOptions<V> extends Pick<CacheOptions<string, V>, "maxEntries" | "maxWeight" | "weigh" | "loadTimeoutMs" | "policy" | "clock" | "random"> {
    readonly tier: Tier;
    readonly ttlMs?: number;
    readonly staleWhileRevalidateMs?: number;
    readonly serializer?: Serializer<V>;
}
interface TieredSetOptions {
    readonly ttlMs?: number | undefined;
    readonly tags?: readonly string[] | undefined;
}
interface TieredFetchOptions extends TieredSetOptions {
    readonly signal?: AbortSignal | undefined;
}
interface TieredCacheStatus extends CacheStatus {
    readonly problem: Error | undefined;
    readonly loadsAlone: number;
}
declare class TieredCache<V> implements Disposable {
    #private;
    constructor(options: TieredCacheOptions<V>);
    get(key: string): V | undefined;
    fetch(key: string, load: Loader<string, V>, options?: TieredFetchOptions): Promise<V>;
    set(key: string, value: V, options?: TieredSetOptions): Promise<void>;
    delete(key: string): Promise<void>;
    deleteTag(tag: string): Promise<void>;
    clear(): Promise<void>;
    status(): TieredCacheStatus;
    close(): void;
    [Symbol.dispose](): void;
}
export { CacheError, type CacheErrorCode, type Found, Lease, type RedisClient, RedisTier, type RedisTierOptions, type Serializer, type SetOptions, type Stamp, type StoreOptions, type Taken, type Tier, TieredCache, type TieredCacheOptions, type TieredCacheStatus, type TieredFetchOptions, type TieredSetOptions, instant };
