import { a as CopyOptions, c as ListOptions, d as ObjectPage, f as ObjectStore, g as VersionCondition, h as StoredObject, i as Condition, l as ObjectContent, m as PutOptions, n as CallOptions, o as DeleteOptions, p as ObjectSummary, r as ChunkLocation, s as GetOptions, t as Body, u as ObjectInfo } from "./object-store-VsVGnduX.js";
import { n as ObjectsErrorCode, r as ObjectsErrorOptions, t as ObjectsError } from "./errors-DFdZWBxA.js";
import { Clock } from "@ds/clock";
import { FileSystem } from "@ds/storage";
import { View } from "@ds/hashring";
import { Kv } from "@ds/kv";
import { Transport } from "@ds/transport";
interface DirectoryObjectsOptions {
    readonly directory: string;
    readonly readOnly?: boolean | undefined;
    readonly fileSystem?: FileSystem | undefined;
    readonly clock?: Clock | undefined;
}
declare function openDirectoryObjects(options: DirectoryObjectsOptions): Promise<ObjectStore>;
type ListAllOptions = Pick<ListOptions, "prefix" | "after" | "signal">;
declare function listAll(store: ObjectStore, options?: ListAllOptions): AsyncGenerator<ObjectSummary, void, undefined>;
interface ReplicatedObjectsOptions {
    readonly kv: Kv;
    readonly transport: Transport;
    readonly view: View | (() => View);
    readonly directory?: string | undefined;
    readonly fileSystem?: FileSystem | undefined;
    readonly name?: string | undefined;
    readonly prefix?: string | undefined;
    readonly replicas?: number | undefined;
    readonly minReplicas?: number | (() => number) | undefined;
    readonly chunkBytes?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly repairIntervalMs?: number | undefined;
    readonly scrubIntervalMs?: number | undefined;
    readonly lostAfterMs?: number | undefined;
    readonly retentionMs?: number | undefined;
    readonly uploadTimeoutMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface RepairReport {
    readonly chunks: number;
    readonly damagedCopies: number;
    readonly createdCopies: number;
    readonly adoptedCopies?: number;
    readonly removedCopies: number;
    readonly underReplicated: number;
    readonly drainingCopies: number;
    readonly lost: readonly string[];
    readonly expiredUploads: number;
    readonly pendingGarbage: number;
    readonly orphans: number;
    readonly unreachable: readonly string[];
}
interface RepairOptions extends CallOptions {
    readonly scrub?: boolean | undefined;
    readonly retentionMs?: number | undefined;
    readonly removeOrphans?: boolean | undefined;
}
interface ReplicatedObjectsStatus {
    readonly self: string;
    readonly store: string;
    readonly lastRepair: RepairReport | undefined;
    readonly repairError: unknown;
}
interface ReplicatedObjects extends ObjectStore {
    locate(key: string, options?: CallOptions): Promise<ChunkLocation[] | undefined>;
    repair(options?: RepairOptions): Promise<RepairReport>;
    status(): ReplicatedObjectsStatus;
    readonly stale?: Pick<ReplicatedObjects, "get" | "list" | "locate">;
}
declare function openReplicatedObjects(options: ReplicatedObjectsOptions): Promise<ReplicatedObjects>;
export { type Body, type CallOptions, type ChunkLocation, type Condition, type CopyOptions, type DeleteOptions, type DirectoryObjectsOptions, type GetOptions, type ListAllOptions, type ListOptions, type ObjectContent, type ObjectInfo, type ObjectPage, type ObjectStore, type ObjectSummary, ObjectsError, type ObjectsErrorCode, type ObjectsErrorOptions, type PutOptions, type RepairOptions, type RepairReport, type ReplicatedObjects, type ReplicatedObjectsOptions, type ReplicatedObjectsStatus, type StoredObject, type VersionCondition, listAll, openDirectoryObjects, openReplicatedObjects };
