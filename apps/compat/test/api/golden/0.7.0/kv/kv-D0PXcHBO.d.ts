interface Position {
    readonly epoch: number;
    readonly position: number;
}
declare class Bookmark {
    #private;
    constructor(text?: string);
    toString(): string;
    toJSON(): string;
    merge(other: Bookmark): void;
    get store(): string | undefined;
    positions(store: string): ReadonlyMap<string, Position>;
    advance(store: string, source: string, at: Position): void;
    forget(store: string, source: string, at: Position): void;
}
type Input = string | Uint8Array;
type Version = string;
type Consistency = "linearizable" | "quorum" | "session" | "stale";
type Ack = "one" | "quorum" | "all";
type Condition = {
    readonly version: Version;
} | "exists" | "absent";
interface Guarantees {
    readonly reads: readonly Consistency[];
    readonly acks: readonly Ack[];
    readonly atomic: "store" | "shard" | "key";
    readonly conflicts: "none" | "last-wins" | "merge" | "siblings";
    readonly conditions: boolean;
    readonly watch: boolean;
    readonly maxKeyBytes: number;
    readonly maxBatchBytes: number;
    readonly maxBatchWrites: number;
    readonly lossyFailover?: boolean | undefined;
    readonly causalReads?: boolean | undefined;
    readonly consistentPrefix?: boolean | undefined;
    readonly putReplaces?: boolean | undefined;
}
interface KvHealth {
    readonly usedBytes?: number | undefined;
    readonly freeBytes?: number | undefined;
    readonly lossyFailover?: boolean | undefined;
}
interface HealthOptions {
    readonly signal?: AbortSignal | undefined;
}
interface SnapshotOptions {
    readonly signal?: AbortSignal | undefined;
}
interface KvSnapshot<V = Uint8Array, K = Uint8Array> extends AsyncDisposable {
    range(bounds?: Bounds): Promise<Page<V, K>>;
    close(): Promise<void>;
}
interface CallOptions {
    readonly bookmark?: Bookmark | undefined;
    readonly fence?: readonly {
        readonly key: Input;
        readonly version: Version;
    }[] | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface ReadOptions extends CallOptions {
    readonly consistency?: Consistency | undefined;
}
interface BatchOptions extends CallOptions {
    readonly ack?: Ack | undefined;
    readonly useReserve?: boolean | undefined;
}
interface WriteOptions extends BatchOptions {
    readonly if?: Condition | undefined;
    readonly replaces?: Version | undefined;
}
interface WatchOptions {
    readonly signal?: AbortSignal | undefined;
}
interface Bounds {
    readonly gt?: Input | undefined;
    readonly gte?: Input | undefined;
    readonly lt?: Input | undefined;
    readonly lte?: Input | undefined;
    readonly prefix?: Input | undefined;
    readonly limit?: number | undefined;
    readonly reverse?: boolean | undefined;
}
interface Entry<V = Uint8Array, K = Uint8Array> {
    readonly key: K;
    readonly value: V;
    readonly version: Version;
    readonly siblings?: readonly V[];
    readonly expiresAtMs?: number;
}
interface Page<V = Uint8Array, K = Uint8Array> {
    readonly entries: Entry<V, K>[];
    readonly more: boolean;
}
type Write<V = Input> = {
    readonly type: "put";
    readonly key: Input;
    readonly value: V;
    readonly if?: Condition | undefined;
    readonly replaces?: Version | undefined;
} | {
    readonly type: "delete";
    readonly key: Input;
    readonly if?: Condition | undefined;
    readonly replaces?: Version | undefined;
} | {
    readonly type: "check";
    readonly key: Input;
    readonly if: Condition;
};
type Change<V = Uint8Array, K = Uint8Array> = ({
    readonly type: "put";
} & Entry<V, K>) | {
    readonly type: "delete";
    readonly key: K;
} | {
    readonly type: "current";
} | {
    readonly type: "reset";
};
type Written<V> = [
    V
] extends [
    Uint8Array
] ? V | Input : V;
interface Kv<V = Uint8Array, K = Uint8Array> extends AsyncDisposable {
    readonly guarantees: Guarantees;
    get(key: Input, options?: ReadOptions): Promise<Entry<V, K> | undefined>;
    range(bounds?: Bounds, options?: ReadOptions): Promise<Page<V, K>>;
    put(key: Input, value: Written<V>, options?: WriteOptions): Promise<Version>;
    delete(key: Input, options?: WriteOptions): Promise<void>;
    batch(writes: readonly Write<Written<V>>[], options?: BatchOptions): Promise<Version>;
    watch(prefix: Input, options?: WatchOptions): AsyncIterable<Change<V, K>>;
    health?(options?: HealthOptions): Promise<KvHealth>;
    snapshot?(options?: SnapshotOptions): Promise<KvSnapshot<V, K>>;
    close(): Promise<void>;
}
export { Bookmark as C, Written as S, SnapshotOptions as _, Change as a, Write as b, Entry as c, Input as d, Kv as f, ReadOptions as g, Page as h, CallOptions as i, Guarantees as l, KvSnapshot as m, BatchOptions as n, Condition as o, KvHealth as p, Bounds as r, Consistency as s, Ack as t, HealthOptions as u, Version as v, Position as w, WriteOptions as x, WatchOptions as y };
