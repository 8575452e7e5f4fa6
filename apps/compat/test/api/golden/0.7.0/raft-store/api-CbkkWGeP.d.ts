import { t as RaftStore } from "./raft-store-CwfiZtJF.js";
import { BatchOptions, Bounds, Entry, Input, Kv, Page, ReadOptions, Version, Write, WriteOptions, Written } from "@ds/kv";
import { IndexPart, IndexQuery } from "@ds/shard";
import { DistributedTransaction, IndexQuery as IndexQuery$1, RangeOptions, RunOptions } from "@ds/txn";
interface IndexProblem {
    readonly index: string;
    readonly kind: "orphan" | "missing" | "duplicate";
    readonly key: Uint8Array;
    readonly indexKey: IndexPart[];
    readonly isRepaired: boolean;
}
interface IndexReport {
    readonly entries: number;
    readonly found: number;
    readonly repaired: number;
    readonly problems: readonly IndexProblem[];
}
declare function auditIndexes(store: RaftStore, repairs: boolean, signal: AbortSignal | undefined): Promise<IndexReport>;
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface TtlOptions {
    readonly ttlMs?: number | undefined;
    readonly keepTtl?: boolean | undefined;
}
interface StoreCallOptions extends WaitOptions {
    readonly timeoutMs?: number | undefined;
}
interface IncrementOptions extends StoreCallOptions {
    readonly ttlMs?: number | undefined;
}
interface QueryPage<V, K> {
    readonly entries: (Entry<V, K> & {
        readonly indexKey: IndexPart[];
    })[];
    readonly cursor?: string;
}
interface ChangesOptions extends WaitOptions {
    readonly after?: string | undefined;
    readonly from?: "start" | "now" | undefined;
    readonly prefix?: Input | undefined;
    readonly reportCurrent?: boolean | undefined;
}
type StoreChange<V, K> = {
    readonly position: string;
} & (({
    readonly type: "put";
} & Entry<V, K>) | {
    readonly type: "delete";
    readonly key: K;
} | {
    readonly type: "current";
});
interface StoreTransaction<V, K = string> extends Pick<DistributedTransaction, "attempt" | "signal" | "delete"> {
    get(key: Input): Promise<V | undefined>;
    range(options?: RangeOptions): Promise<Pick<Entry<V, K>, "key" | "value" | "expiresAtMs">[]>;
    put(key: Input, value: V, options?: TtlOptions): Promise<void>;
    query(index: string, query?: IndexQuery$1): Promise<Pick<QueryPage<V, K>["entries"][number], "key" | "value" | "indexKey" | "expiresAtMs">[]>;
}
interface RaftStoreHandle<V, K = string> extends Kv<V, K> {
    readonly name: string;
    get(key: Input, options?: ReadOptions & StoreCallOptions): Promise<Entry<V, K> | undefined>;
    range(bounds?: Bounds, options?: ReadOptions & StoreCallOptions): Promise<Page<V, K>>;
    put(key: Input, value: Written<V>, options?: WriteOptions & TtlOptions & StoreCallOptions): Promise<Version>;
    delete(key: Input, options?: WriteOptions & StoreCallOptions): Promise<void>;
    batch(writes: readonly (Write<Written<V>> & TtlOptions)[], options?: BatchOptions & StoreCallOptions): Promise<Version>;
    increment(key: Input, amount?: number, options?: IncrementOptions): Promise<number>;
    query(index: string, query?: IndexQuery, options?: StoreCallOptions): Promise<QueryPage<V, K>>;
    changes(options?: ChangesOptions): AsyncIterable<StoreChange<V, K>>;
    snapshot(options?: StoreSnapshotOptions): Promise<StoreSnapshot<V, K>>;
    transaction<T>(body: (tx: StoreTransaction<V, K>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    resolveTransaction(id: string, options?: WaitOptions): Promise<"committed" | "aborted">;
}
interface StoreSnapshotOptions extends WaitOptions {
    readonly lifetimeMs?: number | undefined;
}
interface StoreSnapshot<V, K = string> extends AsyncDisposable {
    readonly takenAtMs: number;
    readonly expiresAtMs: number;
    get(key: Input, options?: WaitOptions): Promise<Entry<V, K> | undefined>;
    range(bounds?: Bounds, options?: WaitOptions): Promise<Page<V, K>>;
    scan(bounds?: Bounds, options?: WaitOptions): AsyncIterable<Entry<V, K>>;
    query(index: string, query?: IndexQuery, options?: WaitOptions): Promise<QueryPage<V, K>>;
    close(): Promise<void>;
}
export { StoreCallOptions as a, StoreSnapshotOptions as c, WaitOptions as d, IndexProblem as f, RaftStoreHandle as i, StoreTransaction as l, auditIndexes as m, IncrementOptions as n, StoreChange as o, IndexReport as p, QueryPage as r, StoreSnapshot as s, ChangesOptions as t, TtlOptions as u };
