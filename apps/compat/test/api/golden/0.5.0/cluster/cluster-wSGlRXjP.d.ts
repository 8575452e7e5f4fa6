import { HashRing } from "@ds/hashring";
import { ReplicatedJournal } from "@ds/journal/machine";
import { BatchOptions, Bounds, Entry, Input, Kv, KvProblem, Page, ReadOptions, Version, Write, WriteOptions, Written } from "@ds/kv";
import { ReplicatedObjects } from "@ds/objects";
import { RaftRole, RaftStatus } from "@ds/raft";
import { Transport } from "@ds/transport";
import { DistributedTransaction, Encoding, IndexQuery, KeyOf, RangeOptions, RunOptions, ValueOf } from "@ds/txn";
import { IndexPart, IndexQuery as IndexQuery$1 } from "@ds/shard";
interface StandardSchema<Input = unknown, Output = Input> {
    readonly "~standard": {
        readonly version: 1;
        readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
        readonly types?: {
            readonly input: Input;
            readonly output: Output;
        } | undefined;
    };
}
type SchemaResult<Output> = {
    readonly value: Output;
    readonly issues?: undefined;
} | {
    readonly issues: readonly SchemaIssue[];
};
interface SchemaIssue {
    readonly message: string;
    readonly path?: readonly (PropertyKey | {
        readonly key: PropertyKey;
    })[] | undefined;
}
type StoreTopology = "single" | "raft" | "single-leader" | "chain" | "multi-leader" | "leaderless";
interface StoreIndex {
    readonly fields: string | readonly string[];
    readonly unique?: boolean | undefined;
    readonly scope?: "local" | "global" | undefined;
    readonly prefix?: string | undefined;
}
interface StoreDefinition {
    readonly topology: StoreTopology;
    readonly replicas?: number | "all" | undefined;
    readonly shards?: number | undefined;
    readonly splitAt?: readonly string[] | undefined;
    readonly partitionDelimiter?: string | undefined;
    readonly engine?: "lsm" | "btree" | undefined;
    readonly mode?: "semi-synchronous" | "synchronous" | "asynchronous" | undefined;
    readonly conflicts?: "siblings" | "last-wins" | {
        readonly merge: string;
    } | undefined;
    readonly indexes?: Readonly<Record<string, StoreIndex>> | undefined;
    readonly changes?: boolean | {
        readonly retentionMs: number;
    } | undefined;
}
interface StoreChanges extends Pick<StoreDefinition, "shards" | "replicas" | "changes"> {
    readonly convert?: true | undefined;
    readonly splitAt?: readonly string[] | null | undefined;
    readonly indexes?: Readonly<Record<string, StoreIndex | null>> | undefined;
}
interface TtlOptions {
    readonly ttlMs?: number | undefined;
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
type MergeFunction = (a: Uint8Array, b: Uint8Array) => Uint8Array;
interface OpenStoreOptions<E extends Encoding = "bytes"> extends CallOptions {
    readonly encoding?: E | undefined;
}
type TypedStoreOptions<V, Accepted = unknown> = OpenStoreOptions<"json"> & ({
    readonly encoding: "json";
    readonly schema?: undefined;
} | {
    readonly schema: StandardSchema<Accepted, V>;
});
interface Store<E extends Encoding = "bytes"> extends Kv<ValueOf<E>, KeyOf<E>> {
    readonly name: string;
    readonly definition: StoreDefinition;
    increment?: StoreHandle<ValueOf<E>, KeyOf<E>>["increment"];
    query?: StoreHandle<ValueOf<E>, KeyOf<E>>["query"];
    changes?: StoreHandle<ValueOf<E>, KeyOf<E>>["changes"];
    transaction<T>(body: (tx: DistributedTransaction<E>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    resolveTransaction(id: string, options?: WaitOptions): Promise<"committed" | "aborted">;
}
interface StoreTransaction<V, K = string> extends Pick<DistributedTransaction, "attempt" | "signal" | "delete"> {
    get(key: Input): Promise<V | undefined>;
    range(options?: RangeOptions): Promise<Pick<Entry<V, K>, "key" | "value">[]>;
    put(key: Input, value: V, options?: TtlOptions): Promise<void>;
    query(index: string, query?: IndexQuery): Promise<Pick<QueryPage<V, K>["entries"][number], "key" | "value" | "indexKey">[]>;
}
interface StoreHandle<V, K = string> extends Kv<V, K>, Pick<Store, "name" | "definition" | "resolveTransaction"> {
    get(key: Input, options?: ReadOptions & StoreCallOptions): Promise<Entry<V, K> | undefined>;
    range(bounds?: Bounds, options?: ReadOptions & StoreCallOptions): Promise<Page<V, K>>;
    put(key: Input, value: Written<V>, options?: WriteOptions & TtlOptions & StoreCallOptions): Promise<Version>;
    delete(key: Input, options?: WriteOptions & StoreCallOptions): Promise<void>;
    batch(writes: readonly (Write<Written<V>> & TtlOptions)[], options?: BatchOptions & StoreCallOptions): Promise<Version>;
    increment(key: Input, amount?: number, options?: IncrementOptions): Promise<number>;
    query(index: string, query?: IndexQuery$1, options?: StoreCallOptions): Promise<QueryPage<V, K>>;
    changes(options?: ChangesOptions): AsyncIterable<StoreChange<V, K>>;
    transaction<T>(body: (tx: StoreTransaction<V, K>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
}
interface ReplicaStatus {
    readonly store: string;
    readonly shard: number;
    readonly member: string;
    readonly role: string;
    readonly isServing: boolean;
    readonly bytes: number;
    readonly problems: readonly KvProblem[];
    readonly error: string | undefined;
}
interface ShardInfo {
    readonly shard: number;
    readonly members: readonly string[];
    readonly joining: readonly string[];
    readonly leaving: readonly string[];
}
interface AlterationInfo {
    readonly target: StoreDefinition;
    readonly phase: "starting" | "replicating" | "converting" | "indexing" | "copying" | "cleaning";
    readonly keys: number;
    readonly waitingFor: string | undefined;
    readonly isCommitted: boolean;
    readonly isCancelled: boolean;
}
interface AlterOptions extends WaitOptions {
    readonly onProgress?: ((progress: AlterationInfo) => void) | undefined;
}
interface StoreInfo {
    readonly name: string;
    readonly id: string;
    readonly definition: StoreDefinition;
    readonly state: "creating" | "ready" | "moving";
    readonly shards: readonly ShardInfo[];
    readonly alteration?: AlterationInfo;
}
interface StoreStatus extends StoreInfo {
    readonly replicas: readonly ReplicaStatus[];
    readonly problems: readonly string[];
}
interface MemberStatus {
    readonly name: string;
    readonly address: string;
    readonly zone: string | undefined;
    readonly isVoter: boolean;
    readonly hostsStores: boolean;
    readonly isDraining: boolean;
    readonly isReachable: boolean;
    readonly replicas: number;
    readonly setAside: readonly string[];
}
interface StoresStatus {
    readonly members: readonly MemberStatus[];
    readonly stores: readonly StoreStatus[];
}
interface MoveOptions extends WaitOptions {
    readonly onProgress?: ((progress: {
        readonly remaining: number;
    }) => void) | undefined;
}
interface ShardOptions extends WaitOptions {
    readonly shard?: number | undefined;
}
interface PromoteStoreOptions extends ShardOptions {
    readonly force?: boolean | undefined;
}
interface RepairStoreOptions extends WaitOptions {
    readonly acceptDataLoss?: boolean | undefined;
}
interface StoreLostWrite {
    readonly shard: number;
    readonly key: Uint8Array;
    readonly value: Uint8Array | undefined;
    readonly transaction?: string;
}
interface Stores {
    list(options?: WaitOptions): Promise<readonly StoreInfo[]>;
    status(options?: WaitOptions): Promise<StoresStatus>;
    localStatus(): readonly ReplicaStatus[];
    alter?: StoresHandle["alter"];
    cancelAlteration?: StoresHandle["cancelAlteration"];
    drop(store: string, options?: WaitOptions): Promise<void>;
    drain(member: string, options?: MoveOptions): Promise<void>;
    undrain(member: string, options?: WaitOptions): Promise<void>;
    settle(options?: MoveOptions): Promise<void>;
    promote(store: string, member: string, options?: PromoteStoreOptions): Promise<void>;
    repair(store: string, options?: RepairStoreOptions): Promise<void>;
    rebuild(store: string, member: string, options?: ShardOptions): Promise<void>;
    lostWrites(store: string, options?: WaitOptions): AsyncIterable<StoreLostWrite>;
    clearLostWrites(store: string): Promise<void>;
    handOver(options?: WaitOptions): Promise<void>;
}
interface StoresHandle extends Stores {
    alter(store: string, changes: StoreChanges, options?: AlterOptions): Promise<void>;
    cancelAlteration(store: string, options?: WaitOptions): Promise<void>;
}
interface LockHandle {
    readonly name: string;
    readonly signal: AbortSignal;
    readonly token: number;
}
interface Entry$1 {
    readonly key: string;
    readonly value: unknown;
    readonly version: number;
}
interface Change {
    readonly key: string;
    readonly value: unknown;
    readonly version: number;
}
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
}
interface CallOptions extends WaitOptions {
    readonly timeoutMs?: number | undefined;
}
type KeyCondition = {
    readonly version: number | string;
} | "exists" | "absent";
interface AddMemberOptions extends WaitOptions {
    readonly voter?: boolean | undefined;
}
interface ObjectsOptions extends WaitOptions {
    readonly replicas?: number | undefined;
}
interface FenceOptions {
    readonly fence?: LockHandle;
    readonly ifHeld?: LockHandle;
}
interface WriteOptions$1 extends CallOptions, FenceOptions {
    readonly if?: KeyCondition;
    readonly ifVersion?: number;
}
interface PutOptions extends WriteOptions$1 {
    readonly ttlMs?: number | undefined;
}
type BatchOperation = {
    readonly type: "put";
    readonly key: string;
    readonly value: unknown;
    readonly ifVersion?: number;
} | {
    readonly type: "delete";
    readonly key: string;
    readonly ifVersion?: number;
} | {
    readonly type: "check";
    readonly key: string;
    readonly ifVersion: number;
};
type BatchWrite = {
    readonly key: string;
    readonly if: KeyCondition;
    readonly ifVersion?: never;
} & ({
    readonly type: "put";
    readonly value: unknown;
} | {
    readonly type: "delete";
} | {
    readonly type: "check";
});
interface BatchOptions$1 extends CallOptions, Pick<FenceOptions, "fence"> {
}
interface LeadOptions extends WaitOptions {
    readonly holdUntilAborted?: boolean | undefined;
}
type TryLockResult<T> = {
    readonly acquired: true;
    readonly value: T;
} | {
    readonly acquired: false;
};
interface LockHolder {
    readonly owner: string;
    readonly token: number;
}
type ClusterJournal = ReplicatedJournal<FenceOptions>;
interface Members {
    readonly epoch: number;
    readonly nodes: readonly string[];
}
interface ClusterStatus {
    readonly self: string;
    readonly isHealthy: boolean;
    readonly role: RaftRole;
    readonly leader: string | undefined;
    readonly version: number;
    readonly leases: number;
    readonly storeBytes: number;
    readonly problem: string | undefined;
    readonly raft: RaftStatus;
}
interface ClusterClient extends AsyncDisposable {
    readonly self: string;
    lead(name: string, work: (held: LockHandle) => unknown, options?: LeadOptions): Promise<void>;
    lock<T>(name: string, work: (held: LockHandle) => T | PromiseLike<T>, options?: WaitOptions): Promise<T>;
    tryLock<T>(name: string, work: (held: LockHandle) => T | PromiseLike<T>, options?: WaitOptions): Promise<TryLockResult<T>>;
    lockHolder(name: string, options?: WaitOptions): Promise<LockHolder | undefined>;
    get(key: string, options?: CallOptions): Promise<unknown>;
    entry(key: string, options?: CallOptions): Promise<Entry$1 | undefined>;
    entries(prefix: string, options?: CallOptions): Promise<readonly Entry$1[]>;
    put(key: string, value: unknown, options?: PutOptions): Promise<number>;
    delete(key: string, options?: WriteOptions$1): Promise<void>;
    batch(operations: readonly (BatchOperation | BatchWrite)[], options?: BatchOptions$1): Promise<number>;
    watch(prefix: string, options?: WaitOptions): AsyncIterable<Change>;
    readonly journal: ClusterJournal;
    readonly kv: Kv;
    store<E extends Encoding = "bytes">(name: string, definition?: StoreDefinition, options?: OpenStoreOptions<E>): Promise<Store<E>>;
    close(): Promise<void>;
}
interface Cluster extends ClusterClient {
    readonly transport: Transport;
    members(): Members;
    status(): ClusterStatus;
    backup(options?: WaitOptions): AsyncIterable<Uint8Array>;
    ring(): HashRing | undefined;
    readonly stores: Stores;
    objects(name: string, options?: ObjectsOptions): Promise<ReplicatedObjects>;
    add(node: string, options?: AddMemberOptions): Promise<void>;
    remove(node: string, options?: WaitOptions): Promise<void>;
}
interface ClusterHandle extends ClusterClient {
    store<E extends Encoding = "bytes">(name: string, definition?: StoreDefinition, options?: OpenStoreOptions<E>): Promise<StoreHandle<ValueOf<E>, KeyOf<E>>>;
    store<V extends Accepted, Accepted = unknown>(name: string, definition: StoreDefinition | undefined, options: TypedStoreOptions<V, Accepted>): Promise<StoreHandle<V>>;
    store<E extends Encoding = "bytes">(name: string, definition?: StoreDefinition, options?: OpenStoreOptions<E>): Promise<Store<E>>;
}
interface MemberHandle extends Cluster, ClusterHandle {
    store: ClusterHandle["store"];
    readonly stores: StoresHandle;
}
export { StoresStatus as $, MergeFunction as A, StoreCallOptions as B, WaitOptions as C, ChangesOptions as D, AlterationInfo as E, RepairStoreOptions as F, StoreIndex as G, StoreChanges as H, ReplicaStatus as I, StoreStatus as J, StoreInfo as K, ShardInfo as L, OpenStoreOptions as M, PromoteStoreOptions as N, IncrementOptions as O, QueryPage as P, StoresHandle as Q, ShardOptions as R, TryLockResult as S, AlterOptions as T, StoreDefinition as U, StoreChange as V, StoreHandle as W, StoreTransaction as X, StoreTopology as Y, Stores as Z, LockHolder as _, CallOptions as a, ObjectsOptions as b, ClusterClient as c, ClusterStatus as d, TtlOptions as et, Entry$1 as f, LockHandle as g, LeadOptions as h, BatchWrite as i, StandardSchema as it, MoveOptions as j, MemberStatus as k, ClusterHandle as l, KeyCondition as m, BatchOperation as n, SchemaIssue as nt, Change as o, FenceOptions as p, StoreLostWrite as q, BatchOptions$1 as r, SchemaResult as rt, Cluster as s, AddMemberOptions as t, TypedStoreOptions as tt, ClusterJournal as u, MemberHandle as v, WriteOptions$1 as w, PutOptions as x, Members as y, Store as z };
