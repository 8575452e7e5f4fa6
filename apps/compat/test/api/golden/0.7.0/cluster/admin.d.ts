import { K as StoreDefinition, s as Cluster, w as WaitOptions } from "./cluster-BInKtWD1.js";
import { a as tokensOf, i as Tokens, n as backupStores, r as TokenInfo, t as BackupStoresOptions } from "./operated-member-BSvLQque.js";
import { n as Bytes, t as BackupKeyOptions } from "./envelope-D3CfeODS.js";
import { IncomingMessage, ServerResponse } from "node:http";
import { Clock } from "@ds/clock";
interface AdminHandlerOptions {
    readonly token?: string | readonly string[] | undefined;
}
interface AdminHandler extends Disposable {
    (request: IncomingMessage, response: ServerResponse): void;
    close(): void;
}
declare function createAdminHandler(cluster: Cluster, options?: AdminHandlerOptions): AdminHandler;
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
declare function verifyBackup(backup: Bytes, options?: BackupKeyOptions): Promise<BackupSummary>;
declare function extractClusterState(backup: Bytes, options?: BackupKeyOptions): AsyncIterable<Uint8Array>;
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
interface RestoreStoresOptions extends WaitOptions, BackupKeyOptions {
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
    readonly skippedObjectStores?: readonly string[];
}
declare function restoreStores(cluster: Cluster, options: RestoreStoresOptions): Promise<RestoreStoresResult>;
export { type AdminHandler, type AdminHandlerOptions, type BackedUpObjectStore, type BackedUpStore, type BackupKeyOptions, type BackupStoresOptions, type BackupSummary, type RestoreProgress, type RestoreStoresOptions, type RestoreStoresResult, type RestoredObjectStore, type RestoredStore, type SiblingMerge, type TokenInfo, type Tokens, backupStores, createAdminHandler, extractClusterState, restoreStores, tokensOf, verifyBackup };
