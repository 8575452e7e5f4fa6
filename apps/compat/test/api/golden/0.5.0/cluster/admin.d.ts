import { C as WaitOptions, U as StoreDefinition, s as Cluster } from "./cluster-wSGlRXjP.js";
import { IncomingMessage, ServerResponse } from "node:http";
import { Entry } from "@ds/kv";
import { Clock } from "@ds/clock";
interface AdminHandlerOptions {
    readonly token?: string | readonly string[] | undefined;
}
interface AdminHandler extends Disposable {
    (request: IncomingMessage, response: ServerResponse): void;
    close(): void;
}
declare function createAdminHandler(cluster: Cluster, options?: AdminHandlerOptions): AdminHandler;
interface BackupStoresOptions extends WaitOptions {
    readonly stores?: readonly string[] | undefined;
    readonly objects?: boolean | undefined;
    readonly allowStale?: boolean | undefined;
}
declare function backupStores(cluster: Cluster, options?: BackupStoresOptions): AsyncIterable<Uint8Array>;
interface Manifest {
    readonly cluster: string;
    readonly createdAtMs: number;
}
interface StoreTrailer {
    readonly records: number;
    readonly bytes: number;
    readonly pausedMs: number;
    readonly warnings: readonly string[];
}
interface ObjectStoreHeader {
    readonly name: string;
    readonly replicas: number;
}
interface ObjectStoreTrailer {
    readonly objects: number;
    readonly bytes: number;
    readonly warnings: readonly string[];
}
type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
interface BackedUpStore extends StoreTrailer {
    readonly name: string;
    readonly definition: StoreDefinition;
    readonly formerDefinitions?: readonly StoreDefinition[];
}
interface BackedUpObjectStore extends ObjectStoreHeader, ObjectStoreTrailer {
}
interface BackupSummary extends Manifest {
    readonly digest: string;
    readonly hasClusterState: boolean;
    readonly stores: readonly BackedUpStore[];
    readonly objectStores?: readonly BackedUpObjectStore[];
}
declare function verifyBackup(backup: Bytes): Promise<BackupSummary>;
declare function extractClusterState(backup: Bytes): AsyncIterable<Uint8Array>;
interface RestoredObjectStore {
    readonly name: string;
    readonly replicas: number;
    readonly objects: number;
}
type SiblingMerge = (values: readonly Uint8Array[], record: {
    readonly store: string;
    readonly key: Uint8Array;
}) => Uint8Array;
interface RestoreProgress {
    readonly phase: "verifying" | "writing";
    readonly store: string;
    readonly records: number;
    readonly bytes: number;
    readonly totalBytes: number | undefined;
}
interface RestoreStoresOptions extends WaitOptions {
    readonly read: () => Bytes;
    readonly stores?: readonly string[] | undefined;
    readonly definitions?: Readonly<Record<string, StoreDefinition>> | undefined;
    readonly objects?: boolean | undefined;
    readonly rename?: Readonly<Record<string, string>> | undefined;
    readonly merge?: SiblingMerge | undefined;
    readonly onProgress?: ((progress: RestoreProgress) => void) | undefined;
}
interface RestoredStore {
    readonly name: string;
    readonly definition: StoreDefinition;
    readonly records: number;
    readonly merged: number;
}
interface RestoreStoresResult {
    readonly backup: BackupSummary;
    readonly stores: readonly RestoredStore[];
    readonly objectStores?: readonly RestoredObjectStore[];
}
declare function restoreStores(cluster: Cluster, options: RestoreStoresOptions): Promise<RestoreStoresResult>;
export { type AdminHandler, type AdminHandlerOptions, type BackedUpObjectStore, type BackedUpStore, type BackupStoresOptions, type BackupSummary, type RestoreProgress, type RestoreStoresOptions, type RestoreStoresResult, type RestoredObjectStore, type RestoredStore, type SiblingMerge, backupStores, createAdminHandler, extractClusterState, restoreStores, verifyBackup };
