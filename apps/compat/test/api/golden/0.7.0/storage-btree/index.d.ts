import { BasicFileSystem, Batch, Bounds, DeleteRange, Encoding, Entry, EntryRange, File, FileSystem, Key, KeyRange, KeyValueStore, Limits, Lock, OpenerOptions, Operation, Reader, Snapshot, StoreStatus, TypedBounds, TypedDeleteRange, ValueOf, WriteOptions } from "@ds/storage";
import { BoundedOperation, DeletedRangeCache, LogDecisions, Memtable, SpaceReserve, TypedStore, TypedTransaction, WriteAheadLog, Yielder } from "@ds/storage/engine";
interface SafetyDecisions extends LogDecisions {
    readonly syncsPagesFirst: boolean;
    readonly syncsLogFirst: boolean;
    reusableUpTo(facts: ReuseFacts): number;
    readonly readsSpaceMap: boolean;
    readonly announcesSplits: boolean;
}
interface ReuseFacts {
    readonly settledVersion: number;
    readonly oldestReader: number;
}
interface BtreeStoreOptions {
    readonly directory: string;
    readonly fileSystem: BasicFileSystem;
    readonly readOnly?: false;
    readonly maxValueBytes?: number;
    readonly pageBytes?: number;
    readonly cacheBytes?: number;
    readonly extentBytes?: number;
    readonly bufferBytes?: number;
    readonly logPreallocateBytes?: number;
    readonly logBufferBytes?: number;
    readonly blockingSync?: boolean;
}
interface ReadOnlyBtreeStoreOptions extends Omit<BtreeStoreOptions, "readOnly"> {
    readonly readOnly: true;
}
interface ResolvedOptions extends Required<Omit<BtreeStoreOptions, "readOnly">> {
    readonly fileSystem: FileSystem;
    readonly decisions: SafetyDecisions;
    readonly isForest: boolean;
}
declare class SpaceMap {
    #private;
    readonly chunkSpan: number;
    readonly dirtyChunks: Set<number>;
    constructor(chunkSpan: number);
    get end(): number;
    get usedPages(): number;
    get waitingPages(): number;
    waitingAfter(version: number): number;
    allocate(): number;
    allocateRun(count: number): number;
    hasRunBelow(limit: number, count: number): boolean;
    usedAbove(limit: number): number;
    free(first: number, count?: number): void;
    endVersion(version: number): void;
    release(version: number): void;
    dropFreeEnd(): void;
    isUsed(id: number): boolean;
    encodeChunk(chunk: number, target: Uint8Array): void;
    decodeChunk(chunk: number, bytes: Uint8Array): void;
    loaded(end: number): void;
}
interface TreeReference {
    readonly page: number;
    readonly checksum: number;
    readonly level: number;
    readonly entries: number;
    readonly hasOverflow: boolean;
}
declare class Page {
    #private;
    id: number;
    readonly bytes: Uint8Array;
    readonly frame: number;
    level: number;
    count: number;
    prefixLength: number;
    contentEnd: number;
    entries: number;
    hasOverflow: boolean;
    checksum: number;
    referenced: boolean;
    pins: number;
    recycler: {
        recycle(page: Page): void;
    } | undefined;
    isIndexed: boolean;
    searches: number;
    tag: number;
    keyStart: number;
    valueStart: number;
    valueEnd: number;
    constructor(bytes: Uint8Array, frame?: number);
    reset(): void;
    fault(): string | undefined;
    cellStart(index: number): number;
    readCell(index: number): void;
    key(index: number): Uint8Array;
    search(key: Uint8Array, start: number, end: number, low?: number): number;
    comparePrefix(key: Uint8Array, start: number, end: number): number;
    searchSuffix(key: Uint8Array, from: number, end: number, low: number, high: number): number;
    childFor(key: Uint8Array, start: number, end: number): number;
    route(key: Uint8Array): number;
    childPage(index: number): number;
    childChecksum(index: number): number;
    entriesBefore(index: number): number;
    linkedChild(index: number): Page | undefined;
    link(index: number, child: Page): void;
    childFrame(index: number): number;
    linkFrame(): void;
    unlink(): void;
    child(index: number): TreeReference;
    childHasOverflow(index: number): boolean;
}
declare class PageArena {
    #private;
    constructor(pageBytes: number, maxFrames: number);
    allocate(): Page | undefined;
    index(leaf: Page): void;
    search(leaf: Page, key: Uint8Array): number;
    find(frame: number, key: Uint8Array): boolean;
    get isOverflow(): boolean;
    value(frame: number): Uint8Array;
    takeReference(frame: number): boolean;
    close(): void;
}
declare class TreeFile {
    #private;
    readonly file: File;
    readonly path: string;
    readonly pageBytes: number;
    reserve: SpaceReserve | undefined;
    constructor(file: File, pageBytes: number, extentBytes: number);
    get size(): number;
    offsetOf(id: number): number;
    write(id: number, bytes: Uint8Array): void;
    read(id: number, target: Uint8Array): number;
    isWaiting(id: number): boolean;
    waitingPages(isNeeded: (id: number) => boolean): readonly number[];
    writeWaiting(ids: readonly number[]): void;
    cut(lastId: number, isFinal: boolean): void;
    noteFreeBytes(freeBytes: number): void;
}
declare class Pager {
    #private;
    readonly file: TreeFile;
    readonly arena: PageArena;
    constructor(file: TreeFile, cacheBytes: number, decisions: SafetyDecisions, classify?: (corruption: Error) => Error);
    get cachedBytes(): number;
    get reads(): number;
    load(id: number, checksum: number): Page;
    loadChild(branch: Page, index: number): Page;
    index(leaf: Page): boolean;
    searchLeaf(leaf: Page, key: Uint8Array): number;
    take(id: number, checksum: number): {
        page: Page;
        wasCached: boolean;
    };
    recycle(page: Page): void;
    read(id: number, checksum: number): Uint8Array;
    wrote(id: number, bytes: Uint8Array | undefined): void;
    close(): void;
    corruption(id: number, reason: string): Error;
}
declare class PageWriter {
    #private;
    readonly space: SpaceMap;
    readonly pager: Pager;
    readonly pageBytes: number;
    constructor(pager: Pager, space: SpaceMap);
    get written(): number;
    begin(): {
        id: number;
        bytes: Uint8Array;
    };
    finish(id: number, bytes: Uint8Array, keep: boolean): number;
    writeSpace(id: number, bytes: Uint8Array): number;
    writeOverflow(bytes: Uint8Array): number;
    flush(): void;
}
interface Reader$1 {
    readonly version: number;
    readonly sequence: number;
}
declare class Readers {
    #private;
    get count(): number;
    get oldest(): number;
    get newestSequence(): number;
    take(version: number, sequence: number): Reader$1;
    release(reader: Reader$1): void;
    releaseAll(): void;
}
interface SpaceChunk {
    readonly page: number;
    readonly checksum: number;
}
interface LogPosition {
    readonly logNumber: number;
    readonly appliedSequence: number;
    readonly syncedSequence: number;
}
interface Meta {
    readonly storeId: number;
    readonly isForest: boolean;
    readonly pageBytes: number;
    readonly version: number;
    readonly end: number;
    readonly root: TreeReference;
    readonly chunks: readonly SpaceChunk[];
    readonly log: LogPosition;
}
declare class Checkpoints {
    #private;
    constructor(writer: PageWriter, readers: Readers, decisions: SafetyDecisions, last: Meta);
    get last(): Meta;
    get lastComplete(): Meta;
    get durableVersion(): number;
    get count(): number;
    spacePages(): SpaceChunk[];
    moveChunksAbove(limit: number): void;
    write(root: TreeReference, version: number, log: LogPosition, logIsReady: () => Promise<void>): Promise<void>;
    settle(): Promise<void>;
    endLog(): Promise<void>;
    cutEnd(): void;
    reuse(): void;
}
interface OpenedData {
    readonly meta: Meta;
    readonly pager: Pager;
    readonly writer: PageWriter;
    readonly readers: Readers;
    readonly checkpoints: Checkpoints;
}
interface BackupOptions {
    readonly signal?: AbortSignal;
}
interface ChangeCursor {
    readonly valid: boolean;
    readonly bytes: Uint8Array;
    readonly keyStart: number;
    readonly keyEnd: number;
    readonly isTombstone: boolean;
    readonly valueEnd: number;
    next(): void;
}
interface DeletedRange {
    readonly gte: Uint8Array;
    readonly lt: Uint8Array;
}
declare class Changes {
    #private;
    readonly cursor: ChangeCursor;
    constructor(cursor: ChangeCursor, ranges?: readonly DeletedRange[]);
    get isDone(): boolean;
    get range(): DeletedRange | undefined;
    nextKey(): Uint8Array;
    nextPoint(): Uint8Array;
    hasPointBefore(bound: Uint8Array | undefined): boolean;
    hasRangeBefore(bound: Uint8Array | undefined): boolean;
    rangeDoneUpTo(bound: Uint8Array | undefined): void;
}
interface TreeListener {
    onChange(): void;
    onFailure(cause: unknown): void;
}
declare class WorkingTree {
    #private;
    constructor(data: OpenedData, decisions: SafetyDecisions);
    listen(listener: TreeListener): void;
    get tree(): TreeReference;
    get version(): number;
    get isDurable(): boolean;
    apply(changes: Changes, maxPages?: number): void;
    replace(make: (old: TreeReference) => TreeReference): void;
    nextVersion(): number;
}
interface Recovered {
    readonly data: OpenedData;
    readonly working: WorkingTree;
    readonly log: WriteAheadLog;
    readonly logNumber: number;
    readonly lastSequence: number;
    readonly isResumed: boolean;
}
interface PageSource {
    readonly pager: Pager;
    readonly decisions: SafetyDecisions;
}
interface View {
    readonly tree: TreeReference;
    readonly memtables: readonly Memtable[];
    readonly sequence: number;
    readonly gaps: DeletedRangeCache;
}
interface Counting {
    countRange(bounds?: Bounds): number;
    rank(key: Uint8Array): number;
    at(position: number): Entry | undefined;
}
interface BtreeReader extends Reader, Counting {
    range(bounds?: Bounds): EntryRange;
    has(key: Uint8Array): boolean;
    getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
}
interface ViewSource {
    readonly limits: Limits;
    readonly pages: PageSource;
    readonly yielder: Yielder;
    check(): void;
    view(): View;
    countableView(): View;
    open(): {
        readonly view: View;
        release(): void;
    };
}
declare class ViewReader implements BtreeReader {
    #private;
    constructor(source: ViewSource);
    get hasCounted(): boolean;
    get(key: Uint8Array): Uint8Array | undefined;
    has(key: Uint8Array): boolean;
    getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
    range(bounds?: Bounds): EntryRange;
    countRange(bounds?: Bounds): number;
    rank(key: Uint8Array): number;
    at(position: number): Entry | undefined;
}
declare abstract class ForwardingReader implements BtreeReader {
    protected abstract readonly reader: BtreeReader;
    get(key: Uint8Array): Uint8Array | undefined;
    has(key: Uint8Array): boolean;
    getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
    range(bounds?: Bounds): EntryRange;
    countRange(bounds?: Bounds): number;
    rank(key: Uint8Array): number;
    at(position: number): Entry | undefined;
}
type BtreeSnapshot = Snapshot & BtreeReader;
interface TreeReport {
    readonly entries: number;
    readonly leaves: number;
    readonly branches: number;
    readonly outsidePages: number;
    readonly leafFill: number;
}
interface BtreeStatus extends StoreStatus {
    readonly entriesInTree: number;
    readonly bufferBytes: number;
    readonly logBytes: number;
    readonly pageBytes: number;
    readonly usedPages: number;
    readonly waitingPages: number;
    readonly heldByOldestReaderBytes: number;
    readonly readers: number;
    readonly levels: number;
    readonly cachedBytes: number;
    readonly pagesRead: number;
    readonly pagesWritten: number;
    readonly checkpoints: number;
    readonly logBytesWritten: number;
    readonly syncs: number;
    readonly lastSequence: number;
    readonly syncedSequence: number;
}
interface Savepoint {
    readonly operations: number;
}
interface TransactionOptions {
    readonly limits: Limits;
    readonly pages: PageSource;
    readonly yielder: Yielder;
    readonly lastSequence: number;
    check(): void;
    view(isForCounting: boolean): View;
    hold(): () => void;
    endOfKeys(): Uint8Array;
    commit(batch: readonly BoundedOperation[], durable: boolean, mayBlock?: boolean): Promise<void>;
    end(): void;
}
declare class Transaction extends ForwardingReader implements Disposable {
    #private;
    protected readonly reader: ViewReader;
    uses: number;
    constructor(options: TransactionOptions);
    put(key: Uint8Array, value: Uint8Array): void;
    delete(key: Uint8Array): void;
    deleteRange(range: Omit<DeleteRange, "type">): void;
    savepoint(): Savepoint;
    rollbackTo({ operations }: Savepoint): void;
    commit(options?: WriteOptions): Promise<void>;
    rollback(): void;
    [Symbol.dispose](): void;
}
interface BulkLoadOptions {
    readonly signal?: AbortSignal;
}
type Entries = Iterable<Entry> | AsyncIterable<Entry>;
declare class BtreeStore extends ForwardingReader implements KeyValueStore {
    #private;
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    protected readonly reader: ViewReader;
    constructor(options: ResolvedOptions, recovered: Recovered, lock: Lock);
    write(given: Batch, options?: WriteOptions): Promise<void>;
    snapshot(): BtreeSnapshot;
    sync(): Promise<void>;
    begin({ signal }?: {
        readonly signal?: AbortSignal;
    }): Promise<Transaction>;
    transact<T>(work: (transaction: Transaction) => T | Promise<T>, options?: WriteOptions): Promise<T>;
    bulkLoad(entries: Entries, { signal }?: BulkLoadOptions): Promise<number>;
    checkpoint(): Promise<void>;
    backup(directory: string, options?: BackupOptions): Promise<void>;
    compact({ signal }?: {
        readonly signal?: AbortSignal;
    }): Promise<void>;
    verify(): Promise<TreeReport>;
    status(): BtreeStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare class Prefix {
    readonly bytes: Uint8Array;
    readonly end: Uint8Array;
    constructor(bytes: Uint8Array);
    before(key: Uint8Array): Uint8Array;
    range(range: KeyRange): {
        readonly gte: Uint8Array;
        readonly lt: Uint8Array;
    };
    bounds({ reverse, limit, views, ...range }: Bounds): Bounds;
    batch(batch: Batch): Operation[];
    entry({ key, value }: Entry): Entry;
}
declare class PrefixedReader implements BtreeReader {
    #private;
    constructor(reader: BtreeReader, prefix: Prefix, limits: Limits, check: () => void);
    get(key: Uint8Array): Uint8Array | undefined;
    has(key: Uint8Array): boolean;
    getMany(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
    range(bounds?: Bounds): EntryRange;
    countRange(bounds?: Bounds): number;
    rank(key: Uint8Array): number;
    at(position: number): Entry | undefined;
}
declare class NamedTree extends ForwardingReader implements KeyValueStore {
    #private;
    readonly name: string;
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    protected readonly reader: PrefixedReader;
    constructor(name: string, store: BtreeStore, prefix: Prefix, limits: Limits);
    onClose(listener: () => void): void;
    isIn(store: BtreeStore): boolean;
    prefixed(batch: Batch): Operation[];
    readerOf(reader: BtreeReader): PrefixedReader;
    write(batch: Batch, options?: WriteOptions): Promise<void>;
    snapshot(): BtreeSnapshot;
    status(): StoreStatus;
    sync(): Promise<void>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare class TreeInTransaction extends ForwardingReader {
    #private;
    protected readonly reader: BtreeReader;
    constructor(transaction: Transaction, tree: NamedTree);
    put(key: Uint8Array, value: Uint8Array): void;
    delete(key: Uint8Array): void;
    deleteRange(range: Omit<DeleteRange, "type">): void;
}
declare class ForestTransaction implements Disposable {
    #private;
    constructor(transaction: Transaction, store: BtreeStore);
    tree(tree: NamedTree): TreeInTransaction;
    savepoint(): Savepoint;
    rollbackTo(savepoint: Savepoint): void;
    commit(options?: WriteOptions): Promise<void>;
    rollback(): void;
    [Symbol.dispose](): void;
}
type ForestOperation = Operation & {
    readonly tree: NamedTree;
};
declare function openBtreeForest(options: BtreeStoreOptions): Promise<BtreeForest>;
declare class BtreeForest implements AsyncDisposable {
    #private;
    readonly store: BtreeStore;
    constructor(store: BtreeStore);
    names(): string[];
    tree(name: string): Promise<NamedTree>;
    drop(name: string, options?: WriteOptions): Promise<void>;
    write(batch: readonly ForestOperation[], options?: WriteOptions): Promise<void>;
    begin(options?: {
        readonly signal?: AbortSignal;
    }): Promise<ForestTransaction>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare class ReadOnlyBtreeStore extends ForwardingReader implements KeyValueStore {
    #private;
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    protected readonly reader: ViewReader;
    constructor(options: ResolvedOptions, data: OpenedData, view: View);
    snapshot(): BtreeSnapshot;
    write(batch: Batch, options?: WriteOptions): Promise<void>;
    sync(): Promise<void>;
    verify(): Promise<TreeReport>;
    status(): StoreStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare function openBtreeStore(options: ReadOnlyBtreeStoreOptions): Promise<ReadOnlyBtreeStore>;
declare function openBtreeStore(options: BtreeStoreOptions): Promise<BtreeStore>;
declare class TypedBtreeTransaction<V = unknown, K extends Key = Key> extends TypedTransaction<V, K> {
    #private;
    constructor(transaction: Transaction, encoding: Encoding);
    deleteRange(range: TypedDeleteRange): void;
    countRange(bounds?: TypedBounds): number;
    savepoint(): Savepoint;
    rollbackTo(savepoint: Savepoint): void;
}
declare class TypedBtree<V = unknown, K extends Key = Key> extends TypedStore<V, K, BtreeStore> {
    countRange(bounds?: TypedBounds): number;
    transact<T>(work: (transaction: TypedBtreeTransaction<V, K>) => T | Promise<T>, options?: WriteOptions): Promise<T>;
}
interface BtreeOptions<E extends Encoding = Encoding> extends OpenerOptions<E>, Omit<BtreeStoreOptions, "directory" | "fileSystem" | "readOnly"> {
}
declare function openBtree<V = unknown, K extends Key = Key, E extends Encoding = "json">(directory: string, options?: BtreeOptions<E>): Promise<TypedBtree<ValueOf<E, V>, K>>;
export { type BackupOptions, type BtreeForest, type BtreeOptions, type BtreeReader, type BtreeSnapshot, type BtreeStatus, type BtreeStore, type BtreeStoreOptions, type BulkLoadOptions, type Counting, type ForestOperation, type ForestTransaction, type NamedTree, type ReadOnlyBtreeStore, type ReadOnlyBtreeStoreOptions, type Savepoint, type Transaction, type TreeInTransaction, type TreeReport, type TypedBtree, type TypedBtreeTransaction, openBtree, openBtreeForest, openBtreeStore };
