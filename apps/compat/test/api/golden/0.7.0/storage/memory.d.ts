import { a as OpenOptions, i as Lock, n as File, r as FileSystem } from "./file-system-Dkmq-vU3.js";
import { a as EntryRange, d as StoreStatus, f as WriteOptions, n as Bounds, s as KeyValueStore, t as Batch, u as Snapshot } from "./key-value-store-BSK7_9PG.js";
import { n as Limits } from "./limits-BghZ5u-S.js";
import { Clock } from "@ds/clock";
interface MemoryFileSystemOptions {
    readonly maxBytes?: number;
}
declare class MemoryFileSystem implements FileSystem {
    #private;
    constructor(options?: MemoryFileSystemOptions);
    resolve(path: string): string;
    open(path: string, options: OpenOptions): File;
    rename(from: string, to: string): void;
    link(existing: string, added: string): void;
    remove(path: string): void;
    freeBytes(): number;
    volumeBytes(): number;
    list(directory: string): string[];
    mkdir(directory: string): void;
    lock(path: string): Lock;
    syncDirectory(directory: string): Promise<void>;
}
interface MemoryStoreOptions extends Partial<Limits> {
    readonly maxKeyBytes?: number;
    readonly maxValueBytes?: number;
    readonly maxBytes?: number;
    readonly clock?: Pick<Clock, "monotonic" | "setTimer">;
}
declare class MemoryStore implements KeyValueStore {
    #private;
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    constructor(options?: MemoryStoreOptions);
    get(key: Uint8Array): Uint8Array | undefined;
    range(bounds?: Bounds): EntryRange;
    write(batch: Batch, options?: WriteOptions): Promise<void>;
    snapshot(): Snapshot;
    status(): StoreStatus;
    sync(): Promise<void>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
export { MemoryFileSystem, type MemoryFileSystemOptions, MemoryStore, type MemoryStoreOptions };
