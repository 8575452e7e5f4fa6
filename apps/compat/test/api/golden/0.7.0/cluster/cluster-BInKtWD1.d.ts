import { HashRing } from "@ds/hashring";
import { ReplicatedJournal } from "@ds/journal/machine";
import { Kv, KvProblem, KvSnapshot, SnapshotOptions } from "@ds/kv";
import { ReplicatedObjects } from "@ds/objects";
import { RaftRole, RaftStatus } from "@ds/raft";
import { Transport } from "@ds/transport";
import { DistributedTransaction, Encoding, KeyOf, RunOptions, ValueOf } from "@ds/txn";
import { ChangesOptions, IncrementOptions, IndexReport, QueryPage, RaftStoreHandle, StoreCallOptions, StoreChange, StoreIndex, StoreIndex as StoreIndex$1, StoreSnapshot, StoreSnapshot as StoreSnapshot$1, StoreSnapshotOptions, StoreTransaction, TtlOptions } from "@ds/raft-store";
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
type MergeFunction = (a: Uint8Array, b: Uint8Array) => Uint8Array;
interface OpenStoreOptions<E extends Encoding = "bytes"> extends CallOptions {
    readonly encoding?: E | undefined;
    readonly buildIndexes?: boolean | undefined;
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
    snapshot?(options?: SnapshotOptions): Promise<KvSnapshot<ValueOf<E>, KeyOf<E>> & Partial<Omit<StoreSnapshot<ValueOf<E>, KeyOf<E>>, keyof KvSnapshot>>>;
    transaction<T>(body: (tx: DistributedTransaction<E>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    resolveTransaction(id: string, options?: WaitOptions): Promise<"committed" | "aborted">;
}
interface StoreHandle<V, K = string> extends RaftStoreHandle<V, K>, Pick<Store, "definition"> {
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
    readonly outbox?: {
        readonly entries: number;
        readonly stalledMs: number;
    };
}
interface DropOptions extends WaitOptions {
    readonly onProgress?: ((progress: {
        readonly undelivered: readonly string[];
    }) => void) | undefined;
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
interface CheckIndexesOptions extends WaitOptions {
    readonly repair?: boolean | undefined;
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
    checkIndexes?: StoresHandle["checkIndexes"];
    drop(store: string, options?: DropOptions): Promise<void>;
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
    checkIndexes(store: string, options?: CheckIndexesOptions): Promise<IndexReport>;
}
interface LockHandle {
    readonly name: string;
    readonly signal: AbortSignal;
    readonly token: number;
}
interface Entry {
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
interface WriteOptions extends CallOptions, FenceOptions {
    readonly if?: KeyCondition;
    readonly ifVersion?: number;
}
interface PutOptions extends WriteOptions {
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
interface BatchOptions extends CallOptions, Pick<FenceOptions, "fence"> {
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
    readonly problems?: readonly ClusterProblem[];
    readonly raft: RaftStatus;
}
interface ClusterProblem {
    readonly kind: "broken-link" | "clock-skew" | "stalling" | "mixed-settings" | "cut-off";
    readonly node?: string | undefined;
    readonly message: string;
    readonly remedy: string;
}
interface ClusterClient extends AsyncDisposable {
    readonly self: string;
    lead(name: string, work: (held: LockHandle) => unknown, options?: LeadOptions): Promise<void>;
    lock<T>(name: string, work: (held: LockHandle) => T | PromiseLike<T>, options?: WaitOptions): Promise<T>;
    tryLock<T>(name: string, work: (held: LockHandle) => T | PromiseLike<T>, options?: WaitOptions): Promise<TryLockResult<T>>;
    lockHolder(name: string, options?: WaitOptions): Promise<LockHolder | undefined>;
    get(key: string, options?: CallOptions): Promise<unknown>;
    entry(key: string, options?: CallOptions): Promise<Entry | undefined>;
    entries(prefix: string, options?: CallOptions): Promise<readonly Entry[]>;
    put(key: string, value: unknown, options?: PutOptions): Promise<number>;
    delete(key: string, options?: WriteOptions): Promise<void>;
    batch(operations: readonly (BatchOperation | BatchWrite)[], options?: BatchOptions): Promise<number>;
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
export { StoreStatus as $, DropOptions as A, ShardInfo as B, TryLockResult as C, AlterationInfo as D, AlterOptions as E, OpenStoreOptions as F, StoreChanges as G, Store as H, PromoteStoreOptions as I, StoreIndex$1 as J, StoreDefinition as K, QueryPage as L, MemberStatus as M, MergeFunction as N, ChangesOptions as O, MoveOptions as P, StoreSnapshotOptions as Q, RepairStoreOptions as R, PutOptions as S, WriteOptions as T, StoreCallOptions as U, ShardOptions as V, StoreChange as W, StoreLostWrite as X, StoreInfo as Y, StoreSnapshot$1 as Z, LockHandle as _, CallOptions as a, TtlOptions as at, Members as b, ClusterClient as c, SchemaResult as ct, ClusterProblem as d, StoreTopology as et, ClusterStatus as f, LeadOptions as g, KeyCondition as h, BatchWrite as i, StoresStatus as it, IncrementOptions as j, CheckIndexesOptions as k, ClusterHandle as l, StandardSchema as lt, FenceOptions as m, BatchOperation as n, Stores as nt, Change as o, TypedStoreOptions as ot, Entry as p, StoreHandle as q, BatchOptions as r, StoresHandle as rt, Cluster as s, SchemaIssue as st, AddMemberOptions as t, StoreTransaction as tt, ClusterJournal as u, LockHolder as v, WaitOptions as w, ObjectsOptions as x, MemberHandle as y, ReplicaStatus as z };
