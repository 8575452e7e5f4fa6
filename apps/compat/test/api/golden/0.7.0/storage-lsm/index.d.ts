import { a as Written, d as TableFile, f as ReadStatistics, h as snappyCodec, i as JobShape, l as TableSet, m as BlockCodec, n as CompactorEvent, p as KeyExtent, r as CompactionJob, t as Compactor, u as TableFacts } from "./compactor-KbpSZ5Z0.js";
import { n as ReadOnlyLsmStoreOptions, r as ResolvedOptions, t as LsmStoreOptions } from "./options-C0Yu0u_I.js";
import { BasicFileSystem, Batch, Bounds, Encoding, EntryRange, File, FileSystem, Key, KeyValueStore, Lock, OpenerOptions, Snapshot, StoreStatus, TypedKeyRange, ValueOf, WriteOptions } from "@ds/storage";
import { Cursor, LogDecisions, LogReplay, Memtable, TombstoneFragment, TypedStore, WriteAheadLog } from "@ds/storage/engine";
interface VersionEdit {
    readonly added?: readonly {
        readonly level: number;
        readonly facts: TableFacts;
    }[];
    readonly removed?: readonly {
        readonly level: number;
        readonly number: number;
    }[];
    readonly logNumber?: number;
    readonly flushedSequence?: number;
    readonly syncedSequence?: number;
    readonly nextFileNumber?: number;
}
declare class Version {
    #private;
    readonly levels: readonly (readonly TableFile[])[];
    readonly levelBytes: readonly number[];
    readonly bytes: number;
    readonly hasRangeTombstones: readonly boolean[];
    constructor(levels: readonly (readonly TableFile[])[]);
    static empty(): Version;
    apply(edit: VersionEdit): Version;
    hold(): void;
    release(): TableFile[];
    indexFor(level: number, key: Uint8Array): number;
    overlapping(level: number, extent: KeyExtent): TableFile[];
}
interface CompactRangeProgress {
    readonly tablesDone: number;
    readonly tablesLeft: number;
}
interface CompactRangeOptions {
    readonly rewrite?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly onProgress?: ((progress: CompactRangeProgress) => void) | undefined;
}
interface CompactRangeBounds {
    readonly gte?: Uint8Array | undefined;
    readonly lt?: Uint8Array | undefined;
}
interface RunJobOptions {
    readonly fileSystem: FileSystem;
    readonly codecs?: readonly BlockCodec[];
    readonly sliceBytes?: number;
    report(event: CompactorEvent): void;
    goesOn?(): boolean;
}
declare function runJob(job: CompactionJob, options: RunJobOptions): Promise<void>;
interface VersionSetOptions {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly storeId: number;
    readonly tables: TableSet;
    readonly version: Version;
    readonly nextFileNumber: number;
    readonly logNumber: number;
    readonly flushedSequence: number;
    readonly manifestGrowthBytes: number;
    syncedSequence(): number;
}
declare class VersionSet {
    #private;
    tableBytesWritten: number;
    constructor(options: VersionSetOptions);
    get current(): Version;
    get flushedSequence(): number;
    get manifestNumber(): number;
    get manifestNumbers(): readonly number[];
    get manifestBytes(): number;
    get hasObsoleteTables(): boolean;
    newFileNumber(): number;
    skipFileNumbers(count: number): void;
    writeManifest(): Promise<void>;
    resumeManifest(number: number, decisions: LogDecisions): void;
    apply(edit: VersionEdit): Promise<void>;
    applyNew(tables: readonly TableFacts[], edit: VersionEdit): Promise<void>;
    release(version: Version): void;
    removeObsoleteTables(onSlice?: () => void): Promise<void>;
    close(): void;
    base(): VersionEdit;
}
interface Recovered {
    readonly versions: VersionSet;
    readonly tables: TableSet;
    readonly log: WriteAheadLog;
    readonly lastSequence: number;
    readonly memtable?: Memtable | undefined;
}
interface DirectoryState {
    readonly version: Version;
    readonly flushedSequence: number;
    readonly manifestNumber: number | undefined;
    readonly logs: readonly number[];
    readonly replay: LogReplay;
    readonly freeNumber: number;
}
type PressureDegree = "low" | "raised" | "high";
interface Pressure {
    readonly memtables: PressureDegree;
    readonly levelZero: PressureDegree;
    readonly debt: PressureDegree;
}
interface CompactionStatus {
    readonly level: number;
    readonly entries: number;
    readonly entriesRead: number;
    readonly isElsewhere: boolean;
}
interface LsmStatus extends StoreStatus, Readonly<ReadStatistics> {
    readonly writers: "flowing" | "slowed" | "held";
    readonly heldBatches: number;
    readonly pressure: Pressure;
    readonly lastSequence: number;
    readonly syncedSequence: number;
    readonly memtableBytes: number;
    readonly immutableMemtables: number;
    readonly levels: readonly {
        readonly tables: number;
        readonly bytes: number;
    }[];
    readonly debtBytes: number;
    readonly openTables: number;
    readonly cachedBytes: number;
    readonly logBytesWritten: number;
    readonly tableBytesWritten: number;
    readonly writeAmplification: number;
    readonly syncs: number;
    readonly task: "idle" | "flush" | "merge";
    readonly merge: CompactionStatus | undefined;
    readonly flushes: number;
    readonly merges: number;
    readonly moves: number;
    readonly failedJobs: number;
    readonly lastJobFailure: string | undefined;
}
declare const answerJob: typeof runJob;
type JobAnswerOptions = RunJobOptions;
type MergeStatus = CompactionStatus;
interface InspectOptions {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly entries?: boolean;
    readonly codecs?: readonly BlockCodec[];
}
declare function inspect({ fileSystem, directory, entries, codecs }: InspectOptions): Generator<string>;
interface LostRange {
    readonly gte: Uint8Array | undefined;
    readonly lte: Uint8Array | undefined;
    readonly path: string;
    readonly reason: string;
}
interface SalvageOptions {
    readonly directory: string;
    readonly target: string;
    readonly fileSystem?: BasicFileSystem | undefined;
    readonly compression?: BlockCodec | undefined;
    readonly codecs?: readonly BlockCodec[];
    readonly signal?: AbortSignal | undefined;
}
interface SalvageReport {
    readonly entries: number;
    readonly lost: readonly (LostRange & {
        readonly typed: TypedKeyRange;
    })[];
}
declare function salvageLsmStore(options: SalvageOptions): Promise<SalvageReport>;
interface VerifyProgress {
    readonly path: string;
    readonly files: number;
    readonly bytes: number;
}
interface VerifyOptions {
    onProgress?(progress: VerifyProgress): void;
    readonly signal?: AbortSignal | undefined;
}
interface VerifyReport {
    readonly files: number;
    readonly bytes: number;
}
declare class TableFiles implements Pick<FileSystem, "open"> {
    #private;
    constructor({ fileSystem, directory }: ResolvedOptions, { version }: DirectoryState);
    open(path: string): File;
    close(): void;
}
declare class ReadOnlyLsmStore implements KeyValueStore {
    #private;
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    constructor(options: ResolvedOptions, state: DirectoryState, files: TableFiles);
    get(key: Uint8Array): Uint8Array | undefined;
    has(key: Uint8Array): boolean;
    getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
    range(bounds?: Bounds): EntryRange;
    snapshot(): Snapshot;
    write(batch: Batch, options?: WriteOptions): Promise<void>;
    sync(): Promise<void>;
    approximateSize(bounds?: Bounds): number;
    verify(options?: VerifyOptions): Promise<VerifyReport>;
    status(): StoreStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare class LsmStore implements KeyValueStore {
    #private;
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    constructor(options: ResolvedOptions, recovered: Recovered, lock: Lock);
    write(given: Batch, options?: WriteOptions): Promise<void>;
    get(key: Uint8Array): Uint8Array | undefined;
    has(key: Uint8Array): boolean;
    getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
    range(bounds?: Bounds): EntryRange;
    snapshot(): Snapshot;
    sync(): Promise<void>;
    compactRange(bounds?: CompactRangeBounds, options?: CompactRangeOptions): Promise<void>;
    checkpoint(directory: string): Promise<void>;
    approximateSize(bounds?: Bounds): number;
    verify(options?: VerifyOptions): Promise<VerifyReport>;
    status(): LsmStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare function openLsmStore(options: ReadOnlyLsmStoreOptions): Promise<ReadOnlyLsmStore>;
declare function openLsmStore(options: LsmStoreOptions): Promise<LsmStore>;
interface LsmOptions<E extends Encoding = Encoding> extends OpenerOptions<E>, Omit<LsmStoreOptions, "directory" | "fileSystem" | "readOnly" | "compactorPatienceMs" | Fast> {
    readonly compression?: BlockCodec | false | undefined;
    readonly compactor?: Compactor | false | undefined;
    readonly sharedCache?: boolean;
    readonly memtableBytes?: number;
}
type Fast = "compression" | "compactor" | "sharedCache" | "memtableBytes";
declare function openLsm<V = unknown, K extends Key = Key, E extends Encoding = "json">(directory: string, options?: LsmOptions<E>): Promise<TypedStore<ValueOf<E, V>, K, LsmStore>>;
export { type BlockCodec, type CompactRangeBounds, type CompactRangeOptions, type CompactRangeProgress, type CompactionJob, type CompactionStatus, type Compactor, type CompactorEvent, type InspectOptions, type JobAnswerOptions, type JobShape, type LostRange, type LsmOptions, type LsmStatus, type LsmStore, type LsmStoreOptions, type MergeStatus, type Pressure, type PressureDegree, type ReadOnlyLsmStore, type ReadOnlyLsmStoreOptions, type ReadStatistics, type RunJobOptions, type SalvageOptions, type SalvageReport, type TableFacts, type VerifyOptions, type VerifyProgress, type VerifyReport, type Written, answerJob, inspect, openLsm, openLsmStore, runJob, salvageLsmStore, snappyCodec };
