import { File, FileSystem } from "@ds/storage";
import { ByteWriter, Cursor, LogDecisions, TombstoneFragment } from "@ds/storage/engine";
import { Clock } from "@ds/clock";
interface Words {
    readonly bytes: Uint8Array;
    readonly words: DataView;
}
interface BlockBytes {
    readonly bytes: Uint8Array;
    readonly start: number;
    readonly length: number;
}
declare class CachedBlock implements BlockBytes, Words {
    bytes: Uint8Array;
    words: DataView;
    start: number;
    length: number;
    isCompressed: boolean;
    set({ bytes, words }: Words, start: number, length: number, isCompressed: boolean): void;
}
declare class BlockOwner {
    readonly blockCount: number;
    places: Uint32Array;
    cachedBlocks: number;
    bytes: number;
    constructor(blockCount: number);
    has(index: number): boolean;
}
declare class BlockCache {
    #private;
    bytes: number;
    constructor(budgetBytes: number);
    get(owner: BlockOwner, index: number): CachedBlock | undefined;
    hasRoomFor(bytes: number): boolean;
    offer(owner: BlockOwner, index: number, block: CachedBlock): void;
    drop(owner: BlockOwner): void;
}
interface Kernel {
    checksum(memory: Words, start: number, end: number, seed: number): number;
    compress(input: Words, length: number, output: Words, start: number): number;
    decompress(input: Words, inputStart: number, inputEnd: number, output: Words, start: number, end: number): boolean;
    search(block: BlockBytes & Words, key: Uint8Array, newest: number, match: Match): SearchResult;
    readonly minLoopBytes: number;
    tableLoop(job: LoopJob): TableLoop | undefined;
}
declare const FOUND = 0;
declare const ABSENT = 1;
declare const EXHAUSTED = 2;
declare const DAMAGED = 3;
type SearchResult = typeof FOUND | typeof ABSENT | typeof EXHAUSTED | typeof DAMAGED;
interface Match {
    sequence: number;
    isTombstone: boolean;
    valueBytes: Uint8Array;
    valueWords: DataView;
    valueStart: number;
    valueEnd: number;
}
interface BlockSource {
    next(target: Uint8Array, start: number): number;
    corruption(): Error;
}
interface LoopJob {
    readonly sources: readonly BlockSource[];
    readonly maxBlockBytes: number;
    readonly snapshots: readonly number[];
    readonly blockBytes: number;
    readonly compresses: boolean;
    mayDropTombstone(key: Uint8Array, seenByAllSnapshots: boolean): boolean;
}
interface EncodedBlocks {
    readonly blocks: Uint8Array;
    readonly index: Uint8Array;
    readonly hashes: Uint32Array;
}
interface EntrySummary {
    readonly smallest: Uint8Array;
    readonly largest: Uint8Array;
    readonly tombstones: number;
    readonly keyBytes: number;
    readonly valueBytes: number;
    readonly minSequence: number;
    readonly maxSequence: number;
}
interface TableLoop {
    readonly isDone: boolean;
    readonly entriesRead: number;
    readonly entriesDropped: number;
    run(sliceBytes: number, fullBytes: number, add: (encoded: EncodedBlocks) => void): boolean;
    finishTable(add: (encoded: EncodedBlocks) => void): EntrySummary | undefined;
    release(): void;
}
declare class BlockSpace {
    #private;
    constructor(keepsBlocks: boolean);
    take(length: number): BlockBytes & Words;
}
interface BlockCodec {
    readonly id: number;
    readonly maxExpansion: number;
    compress(block: Uint8Array): Uint8Array;
    decompress(compressed: Uint8Array, length: number): Uint8Array;
}
declare function snappyCodec(): BlockCodec;
interface KeyExtent {
    readonly smallest: Uint8Array;
    readonly largest: Uint8Array;
    readonly openEnd: boolean;
}
interface ReadStatistics {
    cacheHits: number;
    cacheMisses: number;
    filterPasses: number;
    filterRejections: number;
    tableBytesRead: number;
}
interface RunMemory {
    memory: Words | undefined;
}
interface StoredBlock extends BlockBytes, Words {
    readonly codec: number;
    readonly offset: number;
}
interface TableContext {
    readonly storeId?: number | undefined;
    readonly cache: BlockCache;
    readonly codecs: ReadonlyMap<number, BlockCodec>;
    readonly decisions: LogDecisions;
    readonly statistics: ReadStatistics;
    readonly kernel: Kernel;
}
declare class Table {
    #private;
    readonly file: File;
    readonly blockCount: number;
    readonly maxBlockBytes: number;
    readonly kernel: Kernel;
    used: boolean;
    constructor(file: File, facts: {
        number: number;
        bytes: number;
    }, context: TableContext);
    get cachedBytes(): number;
    mayContain(keyHash: number): boolean;
    blockFor(key: Uint8Array): number;
    tombstones(): readonly TombstoneFragment[];
    blockOffset(index: number): number;
    block(index: number): CachedBlock;
    sharedBlock(index: number): BlockBytes;
    readRun(index: number, maxBytes: number, reused?: RunMemory): StoredBlock[];
    contentsOf(stored: StoredBlock, space: BlockSpace): BlockBytes;
    close(): void;
}
interface TableFacts extends KeyExtent {
    readonly number: number;
    readonly bytes: number;
    readonly entries: number;
    readonly tombstones: number;
    readonly rangeTombstones: number;
    readonly minSequence: number;
    readonly maxSequence: number;
}
interface TableFile {
    readonly facts: TableFacts;
    versions: number;
    open: Table | undefined;
}
interface TableSetOptions {
    readonly fileSystem: Pick<FileSystem, "open">;
    readonly directory: string;
    readonly storeId?: number | undefined;
    readonly maxOpenTables: number;
    readonly blockCacheBytes: number;
    readonly sharedCache?: boolean;
    readonly kernel?: Kernel;
    readonly compression: BlockCodec | undefined;
    readonly codecs: readonly BlockCodec[];
    readonly decisions: LogDecisions;
}
declare class TableSet {
    #private;
    readonly statistics: ReadStatistics;
    readonly kernel: Kernel;
    constructor(options: TableSetOptions, memoryBytes?: number);
    get openTables(): number;
    get cachedBytes(): number;
    openOnce(facts: TableFacts): Table;
    reader(table: TableFile): Table;
    close(table: TableFile): void;
    closeAll(): void;
    releaseDescriptors(): boolean;
}
interface RetentionDecisions {
    mayDropTombstone(facts: TombstoneFacts): boolean;
    mayDropRangeTombstone(facts: TombstoneFacts): boolean;
}
interface TombstoneFacts {
    readonly seenByAllSnapshots: boolean;
    readonly nothingBelow: boolean;
}
declare class BlockBuilder {
    #private;
    readonly out: ByteWriter;
    get empty(): boolean;
    get bytes(): number;
    add(entry: Cursor, limit: number): boolean;
    lastKey(): Uint8Array;
    releaseSource(): void;
    finish(zeros: number): Uint8Array;
    reset(): void;
}
interface Extent {
    readonly offset: number;
    readonly length: number;
}
declare class BlockWriter {
    #private;
    lastCodec: number;
    get bytes(): number;
    clear(kernel: Kernel): void;
    get offset(): number;
    appendPlain(bytes: Uint8Array): void;
    append(part: Uint8Array, codec?: BlockCodec): Extent;
    flush(file: File, all: boolean): void;
}
interface TableShape {
    readonly storeId: number;
    readonly blockBytes: number;
    readonly bloomBitsPerKey: number;
    readonly compression?: BlockCodec | undefined;
    readonly kernel: Kernel;
}
declare class TableScratch {
    readonly parts: BlockWriter;
    readonly block: BlockBuilder;
    readonly index: ByteWriter;
    hashes: Uint32Array;
    get isLarge(): boolean;
    clear(kernel: Kernel): void;
}
interface Written {
    readonly tables: readonly TableFacts[];
    readonly entriesDropped: number;
}
interface JobShape {
    readonly storeId: number;
    readonly blockBytes: number;
    readonly bloomBitsPerKey: number;
    readonly codec: number;
}
interface CompactionJob {
    readonly id: number;
    readonly directory: string;
    readonly level: number;
    readonly inputs: readonly TableFacts[];
    readonly below: readonly TableFacts[];
    readonly beneath: readonly KeyExtent[];
    readonly snapshots: readonly number[];
    readonly maxTables: number;
    readonly shape: JobShape;
    readonly codecIds?: readonly number[];
    readonly tableBytes: number;
}
type CompactorEvent = {
    readonly type: "progress";
    readonly job: number;
    readonly entriesRead: number;
} | ({
    readonly type: "done";
    readonly job: number;
} & Written) | {
    readonly type: "failed";
    readonly job: number;
    readonly reason: string;
};
interface Compactor {
    listen(listener: (event: CompactorEvent) => void): void;
    accepts?(job: CompactionJob, fileSystem: FileSystem): boolean;
    run(job: CompactionJob): void;
    cancel(jobId: number): void;
    readonly clock: Pick<Clock, "setTimer">;
    close(): Promise<void>;
}
export { Written as a, RetentionDecisions as c, TableFile as d, ReadStatistics as f, Kernel as g, snappyCodec as h, JobShape as i, TableSet as l, BlockCodec as m, CompactorEvent as n, TableScratch as o, KeyExtent as p, CompactionJob as r, TableShape as s, Compactor as t, TableFacts as u };
