import { C as encodeDeleteRange, I as laterKey, L as successor, M as inPreallocatedSpace, O as StorageError, P as removeBestEffort, S as encodeBounds, c as TypedTransaction, j as ignoreResourceExhaustion, p as openTyped, r as TypedStore, w as HalfOpen } from "./store-D3SIA_rL.js";
import { a as OpenOptions, i as Lock, n as File, r as FileSystem, t as BasicFileSystem } from "./file-system-Dkmq-vU3.js";
import { c as Operation, n as Bounds, r as DeleteRange, s as KeyValueStore, t as Batch } from "./key-value-store-BSK7_9PG.js";
import { Clock } from "@ds/clock";
declare function completeFileSystem(basic: BasicFileSystem): FileSystem;
declare function takeLock(fileSystem: BasicFileSystem, path: string): Lock;
interface Cursor {
    readonly valid: boolean;
    readonly keyBytes: Uint8Array;
    readonly keyStart: number;
    readonly keyEnd: number;
    readonly sequence: number;
    readonly isTombstone: boolean;
    readonly valueBytes: Uint8Array;
    readonly valueStart: number;
    readonly valueEnd: number;
    readonly newest: number;
    first(): void;
    last(): void;
    seek(key: Uint8Array): void;
    seekBefore(key: Uint8Array): void;
    next(): void;
    previous(): void;
}
type CursorInput = Omit<Cursor, "newest"> & {
    readonly newest?: number;
};
declare const NO_BYTES: Uint8Array;
declare function compareRanges(a: Uint8Array, aStart: number, aEnd: number, b: Uint8Array, bStart: number, bEnd: number): number;
declare function compareEntries(a: CursorInput, b: CursorInput): number;
interface TombstoneFragment {
    readonly start: Uint8Array;
    readonly end: Uint8Array;
    readonly sequences: readonly number[];
}
declare const NO_FRAGMENTS: readonly TombstoneFragment[];
declare function startsBy({ start: first }: TombstoneFragment, bytes: Uint8Array, start: number, end: number): boolean;
declare function newestVisible(sequences: readonly number[], sequence: number): number;
declare function coveringSequence(fragments: readonly TombstoneFragment[], key: Uint8Array, sequence: number): number;
declare class RangeTombstones {
    #private;
    view(): readonly TombstoneFragment[];
    get isEmpty(): boolean;
    coveringSequence(key: Uint8Array, sequence: number): number;
    add(start: Uint8Array, end: Uint8Array, sequence: number, newestSnapshot: number): void;
}
declare class FragmentRun {
    readonly fragments: TombstoneFragment[];
    push(start: Uint8Array, end: Uint8Array, sequences: readonly number[]): void;
}
declare function mergeFragments(sources: readonly (readonly TombstoneFragment[])[]): readonly TombstoneFragment[];
declare const ABSENT = -1;
interface MemtableMemory {
    readonly data: Uint8Array;
    readonly nodes: Int32Array;
}
interface MemtableImage extends MemtableMemory {
    readonly firstSequence: number;
    readonly lastSequence: number;
    readonly entries: number;
    readonly maxEntryBytes: number;
}
declare class Memtable implements MemtableMemory {
    #private;
    readonly firstSequence: number;
    data: Uint8Array;
    nodes: Int32Array;
    readers: number;
    entries: number;
    maxEntryBytes: number;
    lastSequence: number;
    readonly tombstones: RangeTombstones;
    constructor(firstSequence: number, capacityBytes: number, memory?: MemtableMemory);
    static fromImage({ data, nodes, firstSequence, ...counts }: MemtableImage): Memtable;
    image(): MemtableImage;
    get isEmpty(): boolean;
    get bytes(): number;
    insert(sequence: number, key: Uint8Array, value: Uint8Array | undefined): void;
    prepareRead(): void;
    deleteRange(sequence: number, start: Uint8Array, end: Uint8Array, newestSnapshot: number): void;
    sequenceOf(node: number): number;
    find(key: Uint8Array, sequence: number): number;
    isTombstone(node: number): boolean;
    valueOf(node: number): Uint8Array;
    seekNode(key: Uint8Array, highest?: number): number;
    nodeBefore(key: Uint8Array): number;
    get firstNode(): number;
    get lastNode(): number;
    lastKey(): Uint8Array | undefined;
    cursor(): Cursor;
    cursorAt(sequence: number): Cursor;
    keyOf(node: number): Uint8Array;
    nodeAfter(node: number): number;
    previousNode(target: number): number;
}
interface BoundedRange {
    readonly type: "deleteRange";
    readonly gte: Uint8Array;
    readonly lt: Uint8Array;
}
type BoundedOperation = Exclude<Operation, DeleteRange> | BoundedRange;
type BoundedBatch = readonly BoundedOperation[];
declare const FIRST_KEY: Uint8Array;
declare function bounded(batch: Batch, endOfKeys: () => Uint8Array): BoundedBatch;
declare function insertBatch(memtable: Memtable, batch: BoundedBatch, firstSequence: number, newestSnapshot: number): void;
declare class ByteWriter {
    bytes: Uint8Array;
    length: number;
    constructor(capacity?: number);
    clear(): void;
    reserve(count: number): void;
    u8(value: number): void;
    u32(value: number): void;
    u64(value: number): void;
    varint(value: number): void;
    append(source: Uint8Array, start?: number, end?: number): void;
    prefixed(source: Uint8Array): void;
    view(): Uint8Array;
    copy(): Uint8Array;
}
declare function setU32(bytes: Uint8Array, at: number, value: number): void;
declare function getU32(bytes: Uint8Array, at: number): number;
declare function setU64(bytes: Uint8Array, at: number, value: number): void;
declare function getU64(bytes: Uint8Array, at: number): number;
declare function setVarint(bytes: Uint8Array, at: number, value: number): number;
declare function encodeBatch(out: ByteWriter, batch: BoundedBatch): void;
declare function replayBatch(bytes: Uint8Array, { start, end, path }: {
    start: number;
    end: number;
    path: string;
}, firstSequence: number, memtable: Pick<Memtable, "insert" | "deleteRange">): number;
declare class ByteReader {
    #private;
    readonly bytes: Uint8Array;
    readonly end: number;
    at: number;
    constructor(bytes: Uint8Array, path: string, origin?: number, start?: number, end?: number);
    get done(): boolean;
    u8(): number;
    u32(): number;
    u64(): number;
    varint(): number;
    take(count: number): Uint8Array;
    prefixed(): Uint8Array;
    corrupt(reason: string): StorageError;
}
declare function corrupt(path: string, offset: number, reason: string, cause?: unknown): StorageError;
declare function readWhileWriterActive<T>(directory: string, read: () => T): T;
declare function changed(directory: string, cause?: unknown): StorageError;
interface DeletedRange {
    readonly start: Uint8Array;
    readonly end: Uint8Array;
    readonly since: number;
    readonly worth: number;
}
declare class DeletedRangeCache {
    #private;
    lastSequence: number;
    constructor(lastSequence: number);
    get count(): number;
    written(batch: BoundedBatch, lastSequence: number): void;
    around(bytes: Uint8Array, length: number, sequence: number): Pick<DeletedRange, "start" | "end"> | undefined;
    add(gap: DeletedRange): void;
}
declare function isDeletion(batch: readonly {
    readonly type: string;
}[]): boolean;
declare function asDeletion<T>(batch: readonly T[]): readonly T[];
declare class FifoQueue<T> {
    #private;
    get length(): number;
    push(item: T): void;
    at(index: number): T | undefined;
    pop(): T | undefined;
    shift(): T | undefined;
    takeAll(): T[];
}
declare function assertNoForeignFiles(fileSystem: FileSystem, directory: string, code: "STORAGE_FORMAT" | "STORAGE_EXISTS", isOwn?: (name: string) => boolean): void;
interface LogDecisions {
    checksumMatches(stored: number, computed: number): boolean;
    isNextRecord(facts: RecordFacts): boolean;
}
interface RecordFacts {
    readonly logNumber: number;
    readonly recordNumber: number;
    readonly nextSequence: number;
    readonly firstSequence: number;
}
declare const SAFE_LOG_DECISIONS: LogDecisions;
declare const RECORD_HEADER_BYTES = 32;
interface RecordStart {
    readonly logNumber: number;
    readonly firstSequence: number;
    readonly syncedSequence: number;
}
declare function sealRecord(out: ByteWriter, start: number, offset: number, of: RecordStart): void;
interface LogRecord {
    readonly offset: number;
    readonly payloadStart: number;
    readonly payloadEnd: number;
    readonly firstSequence: number;
}
interface LogScan {
    readonly nextSequence: number;
    readonly endOffset: number;
    readonly syncedSequence: number;
}
declare function scanLog(bytes: Uint8Array, logNumber: number, nextSequence: number, decisions: LogDecisions, onRecord: (record: LogRecord) => number): LogScan;
declare function scanLogInSlices(bytes: Uint8Array, logNumber: number, nextSequence: number, decisions: LogDecisions, onRecord: (record: LogRecord) => number, sliceBytes: number): Generator<void, LogScan>;
declare function runToCompletion<T>(slices: Generator<void, T>): T;
declare function claimBehind(bytes: Uint8Array, start: number, logNumber: number, decisions: LogDecisions): number;
interface SpaceReserveOptions {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly bytes: number;
    readonly growth?: {
        storeBytes(): number;
        readonly logBytes: number;
        readonly fixedBytes: number;
    };
    newName(): string;
}
declare function isFull(error: unknown): error is StorageError;
declare class SpaceReserve {
    #private;
    isMissing: boolean;
    constructor(options: SpaceReserveOptions, isMissing: boolean);
    get isShort(): boolean;
    keepPace(): void;
    take(): Promise<void>;
    give(): boolean;
    close(): void;
}
declare class StoreState {
    #private;
    constructor(directory: string, onFailure: (error: StorageError) => void);
    get state(): "open" | "failed" | "closed";
    get failed(): boolean;
    beginClosing(): void;
    failure(): StorageError;
    fail(cause: unknown): StorageError;
    guard(write: () => void): void;
    checkReadable(): void;
    closed(): StorageError;
    checkWritable(): void;
    checkNotFailed(): void;
}
interface TombstoneProbe {
    newest(bytes: Uint8Array, start: number, end: number, sequence: number): number;
    readonly found: FoundRange | undefined;
}
interface FoundRange {
    readonly start: Uint8Array;
    readonly end: Uint8Array;
    readonly sequence: number;
}
declare function coverOf(probes: readonly TombstoneProbe[], bytes: Uint8Array, start: number, end: number, sequence: number, found: number): TombstoneProbe | undefined;
declare class FragmentProbe implements TombstoneProbe {
    #private;
    constructor(fragments: readonly TombstoneFragment[]);
    get found(): FoundRange | undefined;
    newest(bytes: Uint8Array, start: number, end: number, sequence: number): number;
}
type Key = Pick<Cursor, "keyBytes" | "keyStart" | "keyEnd">;
declare class LastKey {
    #private;
    bytes: Uint8Array;
    length: number;
    view(): Uint8Array;
    copy(): Uint8Array;
    is({ keyBytes, keyStart, keyEnd }: Key): boolean;
    set({ keyBytes, keyStart, keyEnd }: Key): void;
}
declare class MergeCursor {
    #private;
    constructor(sources: readonly Cursor[], reverse: boolean);
    get top(): Cursor | undefined;
    advance(): void;
    leap(key: Uint8Array, sequence: number): void;
}
declare class TombstoneSkipper {
    #private;
    constructor(gaps: DeletedRangeCache, sequence: number, isReverse: boolean);
    pass(merge: MergeCursor, last: LastKey, cover: TombstoneProbe | undefined): boolean;
    end(last: LastKey, isAlive: boolean): void;
}
type YielderClock = Pick<Clock, "monotonic" | "setTimer">;
declare class Yielder {
    #private;
    constructor(clock: YielderClock | undefined);
    due(pieces?: number): Promise<void> | undefined;
    get turn(): Promise<void> | undefined;
}
declare class YieldingIterator<T> implements AsyncIterableIterator<T> {
    #private;
    constructor(entries: Iterator<T>, pace: Yielder);
    [Symbol.asyncIterator](): this;
    next(): Promise<IteratorResult<T>>;
    return(): Promise<IteratorResult<T>>;
}
declare function halfOpen(bounds: Bounds): HalfOpen;
declare function logName(number: number): string;
declare function paddedNumber(number: number): string;
declare const checkUnoccupied: typeof assertNoForeignFiles;
declare const inOneGo: typeof runToCompletion;
declare const readBesideWriter: typeof readWhileWriterActive;
type PaceClock = YielderClock;
type ReserveOptions = SpaceReserveOptions;
declare const FILE_HEADER_BYTES = 40;
interface FileFormat {
    readonly magic: string;
    readonly version: number;
    readonly name: string;
}
type FileFormatInput = Omit<FileFormat, "name"> & {
    readonly name?: string;
};
interface FileHeader {
    readonly format: FileFormat;
    readonly number: number;
    readonly firstSequence: number;
    readonly storeId: number;
}
interface FileHeaderInput extends Omit<FileHeader, "format" | "storeId"> {
    readonly format: FileFormatInput;
    readonly storeId?: number | undefined;
}
interface ExpectedHeader<Format extends FileFormatInput = FileFormat> {
    readonly format: Format;
    readonly path: string;
    readonly number?: number | undefined;
    readonly storeId?: number | undefined;
}
declare function encodeFileHeader(header: FileHeaderInput): Uint8Array;
declare function decodeFileHeader<Format extends FileFormatInput = FileFormat>(bytes: Uint8Array, { format, number, path, storeId }: ExpectedHeader<Format>, decisions: Pick<LogDecisions, "checksumMatches">): Omit<FileHeader, "format"> & {
    readonly format: Format;
};
declare function isMadeByStore(fileSystem: FileSystem, path: string, format: FileFormat, storeId: number): boolean;
declare function isKnownToBeMadeByStore(...[fileSystem, path, format, storeId]: Parameters<typeof isMadeByStore>): boolean;
declare function checkMagic(bytes: Uint8Array, { magic }: FileFormatInput, path: string): void;
declare function checkVersion(version: number, format: FileFormatInput, path: string): void;
declare function fileName({ name }: FileFormatInput, number: number): string;
declare function numberIn(name: string, format: FileFormat): number | undefined;
interface LogReplayOptions {
    readonly fileSystem: BasicFileSystem;
    readonly directory: string;
    readonly format: FileFormatInput;
    readonly storeId?: number;
    readonly decisions: LogDecisions;
    readonly memtableBytes: number;
    take?(memtable: Memtable): void;
}
interface LogEnd {
    readonly number: number;
    readonly offset: number;
}
interface LogReplay {
    readonly memtables: readonly Memtable[];
    readonly lastSequence: number;
    readonly ends: readonly LogEnd[];
}
declare function replayLogs(numbers: readonly number[], { flushedSequence, syncedSequence }: {
    flushedSequence: number;
    syncedSequence: number;
}, options: LogReplayOptions): LogReplay;
interface LogSegment {
    readonly number: number;
    readonly path: string;
    readonly file: File;
    offset: number;
    allocated: number;
    headerSynced: boolean;
    dirty: boolean;
}
interface WriteAheadLogOptions {
    readonly fileSystem: BasicFileSystem;
    readonly directory: string;
    readonly format: FileFormatInput;
    readonly storeId?: number;
    readonly logPreallocateBytes: number;
    readonly logBufferBytes?: number;
}
declare class WriteAheadLog {
    #private;
    bytesWritten: number;
    reserve: {
        readonly isMissing: boolean;
    } | undefined;
    constructor(options: WriteAheadLogOptions, syncedSequence: number);
    get syncedSequence(): number;
    advance(sequence: number): void;
    resume(ends: readonly LogEnd[]): void;
    get current(): LogSegment;
    get segments(): readonly LogSegment[];
    get bytes(): number;
    rotate(number: number, firstSequence: number): LogSegment;
    append(batch: BoundedBatch, firstSequence: number): void;
    flushIfDue(): void;
    flush(): void;
    sync(): Promise<void>;
    trySyncBlocking(): boolean;
    syncHeader(segment: LogSegment): Promise<void>;
    syncBefore(segment: LogSegment): Promise<void>;
    segmentAfter(segment: LogSegment): LogSegment;
    release(segment: LogSegment): void;
    detach(segment: LogSegment): void;
    hold(): () => void;
    removeSpareSegments(): void;
    removeSpare(): void;
    close(): void;
    get deletionBytes(): number;
}
interface GroupCommitOptions {
    readonly log: WriteAheadLog;
    lastSequence(): number;
    onFailure(cause: unknown): StorageError;
    readonly blockingSync?: boolean | undefined;
    readonly clock?: Pick<YielderClock, "monotonic"> | undefined;
}
declare class GroupCommit {
    #private;
    constructor(options: GroupCommitOptions);
    get syncs(): number;
    request(mayBlock?: boolean): Promise<void>;
    reject(error: StorageError): void;
    idle(): Promise<void>;
    finish(): Promise<void>;
}
declare function hashKey(key: Uint8Array, start?: number, end?: number, seed?: number): number;
declare class RangeCopier {
    #private;
    copy(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number): void;
}
declare function copyOf(source: Uint8Array, start: number, end: number): Uint8Array;
declare function copyOfViewed(source: Uint8Array, view: DataView, start: number, end: number): Uint8Array;
declare function viewOf(source: Uint8Array, start: number, end: number): Uint8Array;
declare function readTarget(length: number): Uint8Array;
declare class VisibleCursor {
    #private;
    valid: boolean;
    isTombstone: boolean;
    readonly keyStart = 0;
    valueBytes: Uint8Array;
    valueStart: number;
    valueEnd: number;
    constructor(sources: readonly Cursor[], probes: readonly TombstoneProbe[], sequence: number, reverse: boolean);
    get keyBytes(): Uint8Array;
    get keyEnd(): number;
    keyView(): Uint8Array;
    next(): void;
    skipDead(run: TombstoneSkipper): void;
}
declare function readWholeFile(fileSystem: BasicFileSystem, path: string): Uint8Array;
declare function readFirstBytes(fileSystem: BasicFileSystem, path: string, length: number): Uint8Array;
declare function readStart(fileSystem: BasicFileSystem, path: string, length: number): Uint8Array | undefined;
declare class WriteLock {
    #private;
    acquire(): Promise<void> | undefined;
    release(): void;
}
declare function writeLockOf(store: KeyValueStore): WriteLock;
declare function checkPath(path: string): string;
declare function checkOpening(path: string, options: OpenOptions): OpenOptions;
declare function checkTransfer(position: number, data: Uint8Array): void;
interface Leaf<V = Uint8Array> {
    readonly edition: number;
    readonly keys: Uint8Array[];
    readonly values: V[];
    readonly children?: undefined;
}
interface Branch<V = Uint8Array> {
    readonly edition: number;
    readonly keys: Uint8Array[];
    readonly children: Node<V>[];
}
type Node<V = Uint8Array> = Leaf<V> | Branch<V>;
interface TreeEntry<V> {
    readonly key: Uint8Array;
    readonly value: V;
}
interface SortedEntries<V> {
    readonly length: number;
    keyAt(index: number): Uint8Array;
    valueAt(index: number): V;
}
declare class PersistentTree<V = Uint8Array> {
    #private;
    static fromSorted<V>(entries: SortedEntries<V>): PersistentTree<V>;
    freeze(): Node<V>;
    restore(frozen: Node<V>): void;
    get root(): Node<V>;
    get(key: Uint8Array): V | undefined;
    set(key: Uint8Array, value: V): V | undefined;
    delete(key: Uint8Array): V | undefined;
}
declare function lookUp<V>(root: Node<V>, key: Uint8Array): V | undefined;
declare function walk<V>(root: Node<V>, bounds: Bounds): Generator<TreeEntry<V>, void, undefined>;
export { ABSENT, type BoundedBatch, type BoundedOperation, type BoundedRange, ByteReader, ByteWriter, type Cursor, type CursorInput, TombstoneSkipper as DeadRun, TombstoneSkipper, DeletedRangeCache, DeletedRangeCache as Gaps, type ExpectedHeader, FILE_HEADER_BYTES, FIRST_KEY, FifoQueue, FifoQueue as WaitingLine, type FileFormat, type FileFormatInput, type FileHeader, type FileHeaderInput, type FoundRange, FragmentProbe, FragmentRun, GroupCommit, type GroupCommitOptions, StoreState as Health, StoreState, LastKey, type LogDecisions, type LogEnd, type LogRecord, type LogReplay, type LogReplayOptions, type LogScan, type LogSegment, Memtable, type MemtableImage, type MemtableMemory, MergeCursor, NO_BYTES, NO_FRAGMENTS, Yielder as Pace, Yielder, type PaceClock, YieldingIterator as PacedIterator, YieldingIterator, PersistentTree, RECORD_HEADER_BYTES, RangeCopier, RangeTombstones, type RecordFacts, type RecordStart, SpaceReserve as Reserve, SpaceReserve, type ReserveOptions, SAFE_LOG_DECISIONS, type SortedEntries, type SpaceReserveOptions, type TombstoneFragment, type TombstoneProbe, type Node as TreeNode, TypedStore, TypedTransaction, VisibleCursor, WriteAheadLog, type WriteAheadLogOptions, type WriteLock, type YielderClock, asDeletion, assertNoForeignFiles, bounded, changed, checkMagic, checkOpening, checkPath, checkTransfer, checkUnoccupied, checkVersion, claimBehind, compareEntries, compareRanges, completeFileSystem, copyOf, copyOfViewed, corrupt, coverOf, coveringSequence, decodeFileHeader, encodeBatch, encodeBounds, encodeDeleteRange, encodeFileHeader, fileName, getU32, getU64, halfOpen, hashKey, ignoreResourceExhaustion, inOneGo, inPreallocatedSpace, insertBatch, isDeletion, isFull, isKnownToBeMadeByStore, isMadeByStore, laterKey, logName, lookUp, mergeFragments, newestVisible, numberIn, openTyped, paddedNumber, readBesideWriter, readFirstBytes, readStart, readTarget, readWhileWriterActive, readWholeFile, removeBestEffort, replayBatch, replayLogs, runToCompletion, scanLog, scanLogInSlices, sealRecord, setU32, setU64, setVarint, startsBy, successor, takeLock, viewOf, walk, writeLockOf };
