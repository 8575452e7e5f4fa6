import { Clock } from "@ds/clock";
import { KeyValueStore } from "@ds/storage";
interface IdempotentCallsOptions {
    readonly store: KeyValueStore;
    readonly prefix?: string | undefined;
    readonly retentionMs?: number | undefined;
    readonly keepMs?: number | undefined;
    readonly isUncertain?: ((error: unknown) => boolean) | undefined;
    readonly clock?: Clock | undefined;
}
interface IdempotentOptions<T> {
    readonly request?: string | undefined;
    readonly whenUncertain?: (() => T | PromiseLike<T>) | undefined;
    readonly isUncertain?: ((error: unknown) => boolean) | undefined;
}
declare class IdempotentCalls {
    #private;
    constructor(options: IdempotentCallsOptions);
    run<T>(key: string, operation: () => T | PromiseLike<T>, options?: IdempotentOptions<T>): Promise<T>;
}
interface IdempotencyStore {
    get(key: string): Promise<string | undefined>;
    compareAndSet(key: string, expected: string | undefined, next: string | undefined, ttlMs: number): Promise<boolean>;
}
interface SharedIdempotentCallsOptions {
    readonly store: IdempotencyStore;
    readonly prefix?: string | undefined;
    readonly retentionMs?: number | undefined;
    readonly leaseMs?: number | undefined;
    readonly isUncertain?: ((error: unknown) => boolean) | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface SharedIdempotentOptions<T> extends IdempotentOptions<T> {
    readonly signal?: AbortSignal | undefined;
}
declare class SharedIdempotentCalls {
    #private;
    constructor(options: SharedIdempotentCallsOptions);
    run<T>(key: string, operation: () => T | PromiseLike<T>, options?: SharedIdempotentOptions<T>): Promise<T>;
}
interface RedisIdempotencyStoreOptions {
    readonly redis: {
        eval(...args: never[]): Promise<unknown>;
    };
}
declare class RedisIdempotencyStore implements IdempotencyStore {
    #private;
    constructor(options: RedisIdempotencyStoreOptions);
    get(key: string): Promise<string | undefined>;
    compareAndSet(key: string, expected: string | undefined, next: string | undefined, ttlMs: number): Promise<boolean>;
}
export { type IdempotencyStore, IdempotentCalls, type IdempotentCallsOptions, type IdempotentOptions, RedisIdempotencyStore, type RedisIdempotencyStoreOptions, SharedIdempotentCalls, type SharedIdempotentCallsOptions, type SharedIdempotentOptions };
