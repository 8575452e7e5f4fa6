import { t as Cache } from "./cache-BVtcD66u.js";
declare class KeyvStore {
    #private;
    readonly opts: Record<string, unknown>;
    constructor(cache: Cache<string, unknown>);
    get namespace(): string | undefined;
    set namespace(namespace: string | undefined);
    get<Value>(key: string): Promise<Value | undefined>;
    getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]>;
    set(key: string, value: unknown, ttlMs?: number): Promise<boolean>;
    has(key: string): Promise<boolean>;
    delete(key: string): Promise<boolean>;
    deleteMany(keys: readonly string[]): Promise<boolean>;
    clear(): Promise<void>;
    iterator<Value>(): AsyncGenerator<[
        string,
        Value
    ], void, undefined>;
    on(): this;
}
export { KeyvStore };
