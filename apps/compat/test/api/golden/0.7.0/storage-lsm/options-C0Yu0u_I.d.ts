import { a as Written, c as RetentionDecisions, g as Kernel, l as TableSet, m as BlockCodec, o as TableScratch, r as CompactionJob, s as TableShape, t as Compactor, u as TableFacts } from "./compactor-KbpSZ5Z0.js";
import { BasicFileSystem, FileSystem } from "@ds/storage";
import { LogDecisions, Memtable } from "@ds/storage/engine";
interface JobDecisions {
    isOfJob(number: number, job: CompactionJob): boolean;
    checkResult(job: CompactionJob, written: Written, tables: TableSet): Promise<readonly TableFacts[]>;
}
interface SafetyDecisions extends LogDecisions, RetentionDecisions, JobDecisions {
    firstSequenceAfterRecovery(lastSequence: number): number;
}
interface FlushContext {
    readonly options: TableShape & Pick<ResolvedOptions, "fileSystem" | "directory" | "mergeSliceBytes" | "decisions">;
    readonly snapshots: readonly number[];
    readonly scratch?: TableScratch;
    newFileNumber(): number;
    onSlice?(): void;
}
interface Flusher {
    accepts(memtable: Memtable, shape: TableShape): boolean;
    flush(memtable: Memtable, number: number, context: Pick<FlushContext, "snapshots" | "onSlice"> & {
        readonly options: ResolvedOptions;
    }): Promise<TableFacts | undefined>;
}
interface LsmStoreOptions {
    readonly directory: string;
    readonly fileSystem: BasicFileSystem;
    readonly readOnly?: false;
    readonly maxKeyBytes?: number;
    readonly maxValueBytes?: number;
    readonly memtableBytes?: number;
    readonly maxImmutableMemtables?: number;
    readonly blockCacheBytes?: number;
    readonly sharedCache?: boolean;
    readonly maxOpenTables?: number;
    readonly blockBytes?: number;
    readonly bloomBitsPerKey?: number;
    readonly compression?: BlockCodec | undefined;
    readonly codecs?: readonly BlockCodec[];
    readonly tableBytes?: number;
    readonly logPreallocateBytes?: number;
    readonly logBufferBytes?: number;
    readonly blockingSync?: boolean;
    readonly manifestGrowthBytes?: number;
    readonly compaction?: "leveled" | "tiered";
    readonly levelZeroTrigger?: number;
    readonly levelZeroSlowdown?: number;
    readonly levelZeroStop?: number;
    readonly levelOneBytes?: number;
    readonly slowdownDebtBytes?: number;
    readonly stopDebtBytes?: number;
    readonly mergeSliceBytes?: number;
    readonly compactor?: Compactor | undefined;
    readonly compactorTimeoutMs?: number;
    readonly compactorPatienceMs?: number;
}
interface ReadOnlyLsmStoreOptions extends Omit<LsmStoreOptions, "readOnly"> {
    readonly readOnly: true;
}
type CurrentOptions = Omit<LsmStoreOptions, "compactorPatienceMs">;
interface Settings extends Required<Omit<CurrentOptions, "readOnly" | "compression" | "compactor">> {
    readonly fileSystem: FileSystem;
    readonly compression: BlockCodec | undefined;
    readonly compactor: Compactor | undefined;
    readonly decisions: SafetyDecisions;
    readonly kernel: Kernel;
    readonly flusher?: Flusher | undefined;
}
interface ResolvedOptions extends Settings {
    readonly storeId: number;
}
export { Flusher as i, ReadOnlyLsmStoreOptions as n, ResolvedOptions as r, LsmStoreOptions as t };
