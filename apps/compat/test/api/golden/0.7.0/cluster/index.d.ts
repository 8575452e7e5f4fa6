import { $ as StoreStatus, A as DropOptions, B as ShardInfo, C as TryLockResult, D as AlterationInfo, E as AlterOptions, F as OpenStoreOptions, G as StoreChanges, H as Store, I as PromoteStoreOptions, J as StoreIndex, K as StoreDefinition, L as QueryPage, M as MemberStatus, N as MergeFunction, O as ChangesOptions, P as MoveOptions, Q as StoreSnapshotOptions, R as RepairStoreOptions, S as PutOptions, T as WriteOptions, U as StoreCallOptions, V as ShardOptions, W as StoreChange, X as StoreLostWrite, Y as StoreInfo, Z as StoreSnapshot, _ as LockHandle, a as CallOptions, at as TtlOptions, b as Members, c as ClusterClient, ct as SchemaResult, d as ClusterProblem, et as StoreTopology, f as ClusterStatus, g as LeadOptions, h as KeyCondition, i as BatchWrite, it as StoresStatus, j as IncrementOptions, k as CheckIndexesOptions, l as ClusterHandle, lt as StandardSchema, m as FenceOptions, n as BatchOperation, nt as Stores, o as Change, ot as TypedStoreOptions, p as Entry, q as StoreHandle, r as BatchOptions, rt as StoresHandle, s as Cluster, st as SchemaIssue, t as AddMemberOptions, tt as StoreTransaction, u as ClusterJournal, v as LockHolder, w as WaitOptions, x as ObjectsOptions, y as MemberHandle, z as ReplicaStatus } from "./cluster-BInKtWD1.js";
import { n as OpenClusterOptions, r as OpenClusterWithTransportOptions, t as ClusterTls } from "./default-stack-CAMzi4TY.js";
import { i as AuditEntry, n as ClusterErrorCode, r as ClusterErrorOptions, t as ClusterError } from "./errors-BWbpFK9j.js";
import { t as BackupKeyOptions } from "./envelope-D3CfeODS.js";
import { Clock } from "@ds/clock";
import { Condition } from "@ds/kv";
import { RunOptions } from "@ds/txn";
import { FileSystem } from "@ds/storage";
interface ConnectClusterOptions {
    readonly members: Readonly<Record<string, string>>;
    readonly token: string;
    readonly tls?: Pick<ClusterTls, "ca"> | undefined;
    readonly zone?: string | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly leaseMs?: number | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
}
declare function connectCluster(options: ConnectClusterOptions): Promise<ClusterHandle>;
declare function connectCluster(options: ConnectClusterOptions): Promise<ClusterClient>;
declare function openCluster(options: OpenClusterOptions | OpenClusterWithTransportOptions): Promise<MemberHandle>;
declare function openCluster(options: Omit<OpenClusterWithTransportOptions, "transport" | "merges"> & {
    readonly thread: {
        readonly module: string | URL;
    };
}): Promise<MemberHandle>;
declare function openCluster(options: OpenClusterOptions | OpenClusterWithTransportOptions): Promise<Cluster>;
interface ForceNewClusterOptions {
    readonly name: string;
    readonly directory: string;
    readonly self?: string | undefined;
}
interface ForceNewClusterResult {
    readonly keptVersion: number;
    readonly lostChanges: number;
}
declare function forceNewCluster(options: ForceNewClusterOptions): Promise<ForceNewClusterResult>;
type Held = LockHandle;
type ContinueAloneOptions = ForceNewClusterOptions;
type ContinuedAlone = ForceNewClusterResult;
declare const continueAlone: typeof forceNewCluster;
interface RestoreClusterOptions extends BackupKeyOptions {
    readonly file: string;
    readonly name: string;
    readonly directory: string;
    readonly self?: string | undefined;
    readonly skipVersions?: number | undefined;
}
interface RestoreClusterResult {
    readonly keptVersion: number;
}
declare function restoreCluster(options: RestoreClusterOptions): Promise<RestoreClusterResult>;
type Scalar = string | number | boolean;
type Element<T> = T extends readonly (infer Item)[] ? NonNullable<Item> : NonNullable<T>;
type FieldPath<V, Depth extends unknown[] = [
]> = unknown extends V ? string : Depth["length"] extends 5 ? never : V extends object ? {
    [Name in keyof V & string]-?: Element<V[Name]> extends Scalar ? Name : `${Name}.${FieldPath<Element<V[Name]>, [
        ...Depth,
        unknown
    ]>}`;
}[keyof V & string] : never;
type FieldAt<V, Path> = unknown extends V ? Scalar : Path extends keyof V ? Element<V[Path]> : Path extends `${infer Name extends keyof V & string}.${infer Rest}` ? FieldAt<Element<V[Name]>, Rest> : V extends unknown ? Path extends keyof V ? Element<V[Path]> : never : never;
type IndexKeyOf<V, Paths> = Paths extends readonly [
    infer First,
    ...infer Others
] ? [
    FieldAt<V, First>,
    ...{
        [At in keyof Others]: FieldAt<V, Others[At]> | null;
    }
] : [
    FieldAt<V, Paths>
];
interface IndexShape {
    readonly key: readonly unknown[];
    readonly unique: boolean;
}
type WholeKey<Key extends readonly unknown[]> = Key extends readonly [
    infer Only
] ? Only | Readonly<Key> : Readonly<Key>;
type LeadingKey<Key extends readonly unknown[]> = Key[0] | Readonly<Partial<Key>>;
interface CollectionQuery<Key extends readonly unknown[]> {
    readonly eq?: WholeKey<Key>;
    readonly prefix?: LeadingKey<Key>;
    readonly gt?: LeadingKey<Key> | undefined;
    readonly gte?: LeadingKey<Key> | undefined;
    readonly lt?: LeadingKey<Key> | undefined;
    readonly lte?: LeadingKey<Key> | undefined;
    readonly limit?: number | undefined;
    readonly reverse?: boolean | undefined;
    readonly cursor?: string | undefined;
}
interface CollectionOptions<V, Input = unknown> {
    readonly prefix?: string | undefined;
    readonly schema?: StandardSchema<Input, V> | undefined;
    readonly ttlMs?: number | undefined;
}
interface CollectionIndexOptions<Unique extends boolean = boolean> extends Pick<StoreIndex, "scope"> {
    readonly unique?: Unique | undefined;
}
interface CollectionDefinition<V = unknown, Indexes extends Record<string, IndexShape> = Record<never, never>, Input = V> {
    readonly input?: Input;
    readonly options: CollectionOptions<V>;
    readonly indexes: {
        readonly [Name in keyof Indexes]: StoreIndex & {
            readonly shape?: Indexes[Name];
        };
    };
    index<const Name extends string, const Paths extends FieldPath<V> | readonly FieldPath<V>[], const Unique extends boolean = false>(name: Name, fields: Paths, options?: CollectionIndexOptions<Unique>): CollectionDefinition<V, Indexes & Record<Name, {
        key: IndexKeyOf<V, Paths>;
        unique: Unique;
    }>, Input>;
}
declare function collection<Input, V>(options: CollectionOptions<V, Input> & {
    readonly schema: StandardSchema<Input, V>;
}): CollectionDefinition<V, Record<never, never>, Input>;
declare function collection<V = unknown>(options?: CollectionOptions<V>): CollectionDefinition<V>;
interface CollectionRecord<V> {
    readonly id: string;
    readonly value: V;
}
interface CollectionPage<V> {
    readonly records: CollectionRecord<V>[];
    readonly cursor?: string;
}
interface CollectionListOptions {
    readonly prefix?: string | undefined;
    readonly gt?: string | undefined;
    readonly gte?: string | undefined;
    readonly lt?: string | undefined;
    readonly lte?: string | undefined;
    readonly limit?: number | undefined;
    readonly reverse?: boolean | undefined;
    readonly cursor?: string | undefined;
}
interface CollectionCallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface CollectionWriteOptions extends CollectionCallOptions {
    readonly if?: Condition | undefined;
}
interface CollectionPutOptions extends CollectionWriteOptions {
    readonly ttlMs?: TtlOptions["ttlMs"] | null;
    readonly keepTtl?: boolean | undefined;
}
type UniqueName<Indexes> = {
    [Name in keyof Indexes]: Indexes[Name] extends {
        unique: true;
    } ? Name : never;
}[keyof Indexes];
interface CollectionReader<V, Indexes extends Record<string, IndexShape>> {
    get(id: string, options?: CollectionCallOptions | number): Promise<V | undefined>;
    find<Name extends UniqueName<Indexes>>(index: Name, key: WholeKey<Indexes[Name]["key"]>, options?: CollectionCallOptions): Promise<CollectionRecord<V> | undefined>;
    query<Name extends keyof Indexes>(index: Name, query?: CollectionQuery<Indexes[Name]["key"]>, options?: CollectionCallOptions): Promise<CollectionPage<V>>;
    list(bounds?: CollectionListOptions, options?: CollectionCallOptions): Promise<CollectionPage<V>>;
    scan(bounds?: Omit<CollectionListOptions, "limit" | "cursor">, options?: CollectionCallOptions): AsyncIterable<CollectionRecord<V>>;
    scan<Name extends keyof Indexes>(index: Name, query?: Omit<CollectionQuery<Indexes[Name]["key"]>, "limit" | "cursor">, options?: CollectionCallOptions): AsyncIterable<CollectionRecord<V>>;
    count(): Promise<number>;
    count<Name extends keyof Indexes>(index: Name, query?: Omit<CollectionQuery<Indexes[Name]["key"]>, "limit" | "cursor" | "reverse">, options?: CollectionCallOptions): Promise<number>;
}
interface Collection<V, Indexes extends Record<string, IndexShape>, Input = V> extends CollectionReader<V, Indexes> {
    put(id: string, value: Input | V, options?: CollectionPutOptions): Promise<void>;
    delete(id: string, options?: CollectionWriteOptions | number): Promise<void>;
}
type CollectionDefinitions = Readonly<Record<string, {
    readonly options: object;
    readonly indexes: object;
}>>;
type CollectionsOf<Definitions, Writes extends boolean = true> = {
    readonly [Name in keyof Definitions]: Definitions[Name] extends CollectionDefinition<infer V, infer Indexes, infer Input> ? Writes extends true ? Collection<V, Indexes, Input> : CollectionReader<V, Indexes> : never;
};
type Collections<Definitions> = CollectionsOf<Definitions> & {
    readonly store: StoreHandle<unknown>;
    transaction<T>(body: (tx: CollectionsOf<Definitions> & {
        readonly attempt: number;
        readonly signal: AbortSignal;
    }) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    snapshot(options?: StoreSnapshotOptions): Promise<CollectionsOf<Definitions, false> & AsyncDisposable & {
        close(): Promise<void>;
    }>;
};
interface OpenCollectionsOptions extends Pick<StoreDefinition, "replicas" | "shards" | "splitAt" | "partitionDelimiter" | "engine" | "changes">, CallOptions {
    readonly topology?: "raft" | "single" | undefined;
    readonly buildIndexes?: boolean | undefined;
}
declare function openCollections<const Definitions extends CollectionDefinitions>(cluster: Pick<ClusterHandle, "store">, name: string, definitions: Definitions, options?: OpenCollectionsOptions): Promise<Collections<Definitions>>;
export { type AddMemberOptions, type AlterOptions, type AlterationInfo, type AuditEntry, type BatchOperation, type BatchOptions, type BatchWrite, type CallOptions, type Change, type ChangesOptions, type CheckIndexesOptions, type Cluster, type ClusterClient, ClusterError, type ClusterErrorCode, type ClusterErrorOptions, type ClusterHandle, type ClusterJournal, type ClusterProblem, type ClusterStatus, type ClusterTls, Collection, CollectionCallOptions, type CollectionDefinition, CollectionDefinitions, type CollectionIndexOptions, CollectionListOptions, type CollectionOptions, CollectionPage, CollectionPutOptions, type CollectionQuery, CollectionReader, CollectionRecord, CollectionWriteOptions, Collections, CollectionsOf, type ConnectClusterOptions, type ContinueAloneOptions, type ContinuedAlone, type DropOptions, type Entry, type FenceOptions, type FieldPath, type ForceNewClusterOptions, type ForceNewClusterResult, type Held, type IncrementOptions, type IndexKeyOf, type IndexShape, type KeyCondition, type LeadOptions, type LeadingKey, type LockHandle, type LockHolder, type MemberHandle, type MemberStatus, type Members, type MergeFunction, type MoveOptions, type ObjectsOptions, type OpenClusterOptions, type OpenClusterWithTransportOptions, OpenCollectionsOptions, type OpenStoreOptions, type PromoteStoreOptions, type PutOptions, type QueryPage, type RepairStoreOptions, type ReplicaStatus, type RestoreClusterOptions, type RestoreClusterResult, type SchemaIssue, type SchemaResult, type ShardInfo, type ShardOptions, type StandardSchema, type Store, type StoreCallOptions, type StoreChange, type StoreChanges, type StoreDefinition, type StoreHandle, type StoreIndex, type StoreInfo, type StoreLostWrite, type StoreSnapshot, type StoreSnapshotOptions, type StoreStatus, type StoreTopology, type StoreTransaction, type Stores, type StoresHandle, type StoresStatus, type TryLockResult, type TtlOptions, type TypedStoreOptions, type WaitOptions, type WholeKey, type WriteOptions, collection, connectCluster, continueAlone, forceNewCluster, openCluster, openCollections, restoreCluster };
