import { HashRing } from "@ds/hashring";
import { ReplicatedJournal } from "@ds/journal/machine";
import { Kv, KvProblem } from "@ds/kv";
import { ReplicatedObjects } from "@ds/objects";
import { RaftRole, RaftStatus } from "@ds/raft";
import { Transport } from "@ds/transport";
import { DistributedTransaction, Encoding, KeyOf, RunOptions, ValueOf } from "@ds/txn";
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
}
type MergeFunction = (a: Uint8Array, b: Uint8Array) => Uint8Array;
interface OpenStoreOptions<E extends Encoding = "bytes"> extends WaitOptions {
    readonly encoding?: E | undefined;
}
interface Store<E extends Encoding = "bytes"> extends Kv<ValueOf<E>, KeyOf<E>> {
    readonly name: string;
    readonly definition: StoreDefinition;
    transaction<T>(body: (tx: DistributedTransaction<E>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    resolveTransaction(id: string, options?: WaitOptions): Promise<"committed" | "aborted">;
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
interface StoreInfo {
    readonly name: string;
    readonly id: string;
    readonly definition: StoreDefinition;
    readonly state: "creating" | "ready" | "moving";
    readonly shards: readonly ShardInfo[];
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
interface WriteOptions extends WaitOptions, FenceOptions {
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
interface BatchOptions extends WaitOptions, Pick<FenceOptions, "fence"> {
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
    get(key: string, options?: WaitOptions): Promise<unknown>;
    entry(key: string, options?: WaitOptions): Promise<Entry | undefined>;
    entries(prefix: string, options?: WaitOptions): Promise<readonly Entry[]>;
    put(key: string, value: unknown, options?: PutOptions): Promise<number>;
    delete(key: string, options?: WriteOptions): Promise<void>;
    batch(operations: readonly BatchOperation[], options?: BatchOptions): Promise<number>;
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
export { StoreDefinition as A, OpenStoreOptions as C, ShardInfo as D, ReplicaStatus as E, Stores as F, StoresStatus as I, StoreLostWrite as M, StoreStatus as N, ShardOptions as O, StoreTopology as P, MoveOptions as S, RepairStoreOptions as T, TryLockResult as _, Cluster as a, MemberStatus as b, ClusterStatus as c, LeadOptions as d, LockHandle as f, PutOptions as g, ObjectsOptions as h, Change as i, StoreInfo as j, Store as k, Entry as l, Members as m, BatchOperation as n, ClusterClient as o, LockHolder as p, BatchOptions as r, ClusterJournal as s, AddMemberOptions as t, FenceOptions as u, WaitOptions as v, PromoteStoreOptions as w, MergeFunction as x, WriteOptions as y };
