import { A as StoreDefinition, C as OpenStoreOptions, D as ShardInfo, E as ReplicaStatus, F as Stores, I as StoresStatus, M as StoreLostWrite, N as StoreStatus, O as ShardOptions, P as StoreTopology, S as MoveOptions, T as RepairStoreOptions, _ as TryLockResult, a as Cluster, b as MemberStatus, c as ClusterStatus, d as LeadOptions, f as LockHandle, g as PutOptions, h as ObjectsOptions, i as Change, j as StoreInfo, k as Store, l as Entry, m as Members, n as BatchOperation, o as ClusterClient, p as LockHolder, r as BatchOptions, s as ClusterJournal, t as AddMemberOptions, u as FenceOptions, v as WaitOptions, w as PromoteStoreOptions, x as MergeFunction, y as WriteOptions } from "./cluster-B4h1joz6.js";
import { n as ClusterErrorCode, r as ClusterErrorOptions, t as ClusterError } from "./errors-B5cpsH8v.js";
import { Transport } from "@ds/transport";
import { Clock } from "@ds/clock";
interface ClusterTls {
    readonly cert: string;
    readonly key: string;
    readonly ca?: string | undefined;
}
interface OpenClusterOptions {
    readonly name: string;
    readonly directory: string;
    readonly self?: string | undefined;
    readonly members?: Readonly<Record<string, string>> | undefined;
    readonly key?: Uint8Array | string | undefined;
    readonly token?: string | readonly string[] | undefined;
    readonly tls?: ClusterTls | undefined;
    readonly listen?: {
        readonly host?: string;
        readonly port: number;
    } | undefined;
    readonly leaseMs?: number | undefined;
    readonly nonVoters?: readonly string[] | undefined;
    readonly zone?: string | undefined;
    readonly merges?: Readonly<Record<string, MergeFunction>> | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
}
interface OpenClusterWithTransportOptions extends Pick<OpenClusterOptions, "name" | "directory" | "leaseMs" | "nonVoters" | "zone" | "merges" | "onProblem"> {
    readonly transport: Transport;
    readonly members: readonly string[];
    readonly self?: string | undefined;
}
declare function openCluster(options: OpenClusterOptions | OpenClusterWithTransportOptions): Promise<Cluster>;
interface ConnectClusterOptions {
    readonly members: Readonly<Record<string, string>>;
    readonly token: string;
    readonly tls?: Pick<ClusterTls, "ca"> | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly leaseMs?: number | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
}
declare function connectCluster(options: ConnectClusterOptions): Promise<ClusterClient>;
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
export { type AddMemberOptions, type BatchOperation, type BatchOptions, type Change, type Cluster, type ClusterClient, ClusterError, type ClusterErrorCode, type ClusterErrorOptions, type ClusterJournal, type ClusterStatus, type ClusterTls, type ConnectClusterOptions, type ContinueAloneOptions, type ContinuedAlone, type Entry, type FenceOptions, type ForceNewClusterOptions, type ForceNewClusterResult, type Held, type LeadOptions, type LockHandle, type LockHolder, type MemberStatus, type Members, type MergeFunction, type MoveOptions, type ObjectsOptions, type OpenClusterOptions, type OpenClusterWithTransportOptions, type OpenStoreOptions, type PromoteStoreOptions, type PutOptions, type RepairStoreOptions, type ReplicaStatus, type RestoreClusterOptions, type RestoreClusterResult, type ShardInfo, type ShardOptions, type Store, type StoreDefinition, type StoreInfo, type StoreLostWrite, type StoreStatus, type StoreTopology, type Stores, type StoresStatus, type TryLockResult, type WaitOptions, type WriteOptions, connectCluster, continueAlone, forceNewCluster, openCluster, restoreCluster };
