import { $ as StoresStatus, A as MergeFunction, B as StoreCallOptions, C as WaitOptions, D as ChangesOptions, E as AlterationInfo, F as RepairStoreOptions, G as StoreIndex, H as StoreChanges, I as ReplicaStatus, J as StoreStatus, K as StoreInfo, L as ShardInfo, M as OpenStoreOptions, N as PromoteStoreOptions, O as IncrementOptions, P as QueryPage, Q as StoresHandle, R as ShardOptions, S as TryLockResult, T as AlterOptions, U as StoreDefinition, V as StoreChange, W as StoreHandle, X as StoreTransaction, Y as StoreTopology, Z as Stores, _ as LockHolder, a as CallOptions, b as ObjectsOptions, c as ClusterClient, d as ClusterStatus, et as TtlOptions, f as Entry, g as LockHandle, h as LeadOptions, i as BatchWrite, it as StandardSchema, j as MoveOptions, k as MemberStatus, l as ClusterHandle, m as KeyCondition, n as BatchOperation, nt as SchemaIssue, o as Change, p as FenceOptions, q as StoreLostWrite, r as BatchOptions, rt as SchemaResult, s as Cluster, t as AddMemberOptions, tt as TypedStoreOptions, u as ClusterJournal, v as MemberHandle, w as WriteOptions, x as PutOptions, y as Members, z as Store } from "./cluster-wSGlRXjP.js";
import { i as openCluster, n as OpenClusterOptions, r as OpenClusterWithTransportOptions, t as ClusterTls } from "./open-cluster-C2WpJRv5.js";
import { n as ClusterErrorCode, r as ClusterErrorOptions, t as ClusterError } from "./errors-CCXxEZdY.js";
import { Clock } from "@ds/clock";
import { FileSystem } from "@ds/storage";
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
interface RestoreClusterOptions {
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
interface ConnectClusterOptions {
    readonly members: Readonly<Record<string, string>>;
    readonly token: string;
    readonly tls?: Pick<ClusterTls, "ca"> | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly leaseMs?: number | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
}
declare function connectCluster(options: ConnectClusterOptions): Promise<ClusterHandle>;
declare function connectCluster(options: ConnectClusterOptions): Promise<ClusterClient>;
type Held = LockHandle;
type ContinueAloneOptions = ForceNewClusterOptions;
type ContinuedAlone = ForceNewClusterResult;
declare const continueAlone: typeof forceNewCluster;
export { type AddMemberOptions, type AlterOptions, type AlterationInfo, type BatchOperation, type BatchOptions, type BatchWrite, type CallOptions, type Change, type ChangesOptions, type Cluster, type ClusterClient, ClusterError, type ClusterErrorCode, type ClusterErrorOptions, type ClusterHandle, type ClusterJournal, type ClusterStatus, type ClusterTls, type ConnectClusterOptions, type ContinueAloneOptions, type ContinuedAlone, type Entry, type FenceOptions, type ForceNewClusterOptions, type ForceNewClusterResult, type Held, type IncrementOptions, type KeyCondition, type LeadOptions, type LockHandle, type LockHolder, type MemberHandle, type MemberStatus, type Members, type MergeFunction, type MoveOptions, type ObjectsOptions, type OpenClusterOptions, type OpenClusterWithTransportOptions, type OpenStoreOptions, type PromoteStoreOptions, type PutOptions, type QueryPage, type RepairStoreOptions, type ReplicaStatus, type RestoreClusterOptions, type RestoreClusterResult, type SchemaIssue, type SchemaResult, type ShardInfo, type ShardOptions, type StandardSchema, type Store, type StoreCallOptions, type StoreChange, type StoreChanges, type StoreDefinition, type StoreHandle, type StoreIndex, type StoreInfo, type StoreLostWrite, type StoreStatus, type StoreTopology, type StoreTransaction, type Stores, type StoresHandle, type StoresStatus, type TryLockResult, type TtlOptions, type TypedStoreOptions, type WaitOptions, type WriteOptions, connectCluster, continueAlone, forceNewCluster, openCluster, restoreCluster };
