import { LogDecisions, TombstoneFragment } from "@ds/storage/engine";
import { File, FileSystem } from "@ds/storage";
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
    readonly bytes: Uint8Array;
    readonly words: DataView;
    readonly start: number;
    readonly capacity: number;
    readonly slab: Slab | undefined;
    length: number;
    used: boolean;
    owner: BlockOwner | undefined;
    index: number;
    place: number;
    constructor({ bytes, words }: Words, start: number, capacity: number, slab?: Slab);
}
interface BlockOwner {
    readonly blocks: (CachedBlock | undefined)[];
    readonly blockCount: number;
    cachedBlocks: number;
}
interface Slab {
    readonly frames: CachedBlock[];
}
declare class BlockCache {
    #private;
    bytes: number;
    constructor(budgetBytes: number, frameBytes: number);
    take(length: number): CachedBlock;
    giveBack(block: CachedBlock): void;
    wrap(bytes: Uint8Array): CachedBlock;
    add(block: CachedBlock, owner: BlockOwner, index: number): void;
    drop(owner: BlockOwner): void;
    close(): void;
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
declare class BlockSpace {
    #private;
    constructor(keepsBlocks: boolean);
    take(length: number): BlockBytes & Words;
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
}
declare class Table implements BlockOwner {
    #private;
    readonly file: File;
    readonly blocks: (CachedBlock | undefined)[];
    readonly blockCount: number;
    cachedBlocks: number;
    used: boolean;
    constructor(file: File, facts: {
        number: number;
        bytes: number;
    }, { storeId, cache, codecs, decisions, statistics }: TableContext);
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
    readonly blockBytes: number;
    readonly compression: BlockCodec | undefined;
    readonly codecs: readonly BlockCodec[];
    readonly decisions: LogDecisions;
}
declare class TableSet {
    #private;
    readonly statistics: ReadStatistics;
    constructor(options: TableSetOptions);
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
    run(job: CompactionJob): void;
    cancel(jobId: number): void;
    readonly clock: Pick<Clock, "setTimer">;
    close(): Promise<void>;
}
export { Written as a, TableFacts as c, KeyExtent as d, BlockCodec as f, JobShape as i, TableFile as l, CompactorEvent as n, RetentionDecisions as o, snappyCodec as p, CompactionJob as r, TableSet as s, Compactor as t, ReadStatistics as u };
