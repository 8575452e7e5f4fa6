import { BasicFileSystem, Batch, Bounds, Encoding, Entry, EntryRange, FileSystem, Key, KeyValueStore, Lock, OpenerOptions, Snapshot, StoreStatus, ValueOf, WriteOptions } from "@ds/storage";
import { LogDecisions, TreeNode, TypedStore, WriteAheadLog } from "@ds/storage/engine";
interface Location {
    readonly file: number;
    readonly offset: number;
    readonly length: number;
    readonly checksum: number;
}
interface SafetyDecisions extends LogDecisions {
    isLive(found: Location, current: Location | undefined): boolean;
    nextToMerge<File>(sealed: readonly File[]): File | undefined;
    mayRead(file: number, oldestAtStart: number): boolean;
}
interface HashStoreOptions {
    readonly directory: string;
    readonly fileSystem: BasicFileSystem;
    readonly maxKeyBytes?: number;
    readonly maxValueBytes?: number;
    readonly fileBytes?: number;
    readonly maxDeadRatio?: number;
    readonly mergeSliceBytes?: number;
    readonly maxOpenFiles?: number;
    readonly logPreallocateBytes?: number;
    readonly blockingSync?: boolean;
}
interface ResolvedOptions extends Required<HashStoreOptions> {
    readonly fileSystem: FileSystem;
    readonly decisions: SafetyDecisions;
    readonly storeId: number;
}
interface HintVisitor {
    put(key: Uint8Array, location: Location): void;
    delete(key: Uint8Array): void;
    deleteRange(gte: Uint8Array, lt: Uint8Array): void;
}
interface DataFile {
    readonly number: number;
    readonly firstSequence: number;
    readonly nextSequence: number;
    readonly bytes: number;
}
interface HintedFile {
    readonly file: DataFile;
    readonly hints: Uint8Array;
}
declare class KeyDirectory implements HintVisitor {
    #private;
    liveBytes: number;
    constructor(seed: number);
    get size(): number;
    get isSorted(): boolean;
    get memoryBytes(): number;
    get(key: Uint8Array): Location | undefined;
    anyKey(): Uint8Array | undefined;
    put(key: Uint8Array, location: Location): void;
    delete(key: Uint8Array): void;
    deleteRange(gte: Uint8Array, lt: Uint8Array): void;
    replayer(): HintVisitor;
    freeze(): TreeNode<Location>;
    endOfKeys(): Uint8Array;
    close(): void;
}
interface ManifestState {
    readonly firstFile: number;
    readonly lastFile: number;
    readonly nextFile: number;
    readonly syncedSequence: number;
}
interface ManifestCopy extends ManifestState {
    readonly storeId: number;
    readonly generation: number;
    readonly offset: number;
}
declare class Manifest {
    #private;
    constructor(fileSystem: FileSystem, directory: string, newest: ManifestCopy);
    update(state: ManifestState): Promise<void>;
    close(): void;
}
interface Recovered {
    readonly keys: KeyDirectory;
    readonly manifest: Manifest;
    readonly log: WriteAheadLog;
    readonly sealed: readonly DataFile[];
    readonly active: HintedFile;
    readonly nextFile: number;
}
interface HashStatus extends StoreStatus {
    readonly keys: number;
    readonly deadBytes: number;
    readonly memoryBytes: number;
    readonly isSorted: boolean;
    readonly dataFiles: number;
    readonly isMerging: boolean;
    readonly mergedFiles: number;
    readonly bytesWritten: number;
    readonly syncs: number;
}
declare class HashStore implements KeyValueStore {
    #private;
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    constructor(options: ResolvedOptions, recovered: Recovered, lock: Lock);
    write(given: Batch, options?: WriteOptions): Promise<void>;
    get(key: Uint8Array): Uint8Array | undefined;
    anyEntry(): Entry | undefined;
    has(key: Uint8Array): boolean;
    getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
    range(bounds?: Bounds): EntryRange;
    snapshot(): Snapshot;
    sync(): Promise<void>;
    compact(options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<void>;
    verify(options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<void>;
    status(): HashStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare function openHashStore(options: HashStoreOptions): Promise<HashStore>;
interface HashOptions<E extends Encoding = Encoding> extends OpenerOptions<E>, Omit<HashStoreOptions, "directory" | "fileSystem"> {
}
declare function openHash<V = unknown, K extends Key = Key, E extends Encoding = "json">(directory: string, options?: HashOptions<E>): Promise<TypedStore<ValueOf<E, V>, K, HashStore>>;
export { type HashOptions, type HashStatus, type HashStore, type HashStoreOptions, openHash, openHashStore };
