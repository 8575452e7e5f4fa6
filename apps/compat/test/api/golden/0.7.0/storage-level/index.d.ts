import { CodedError } from "@ds/internal";
import { Bounds, Entry, KeyValueStore, Reader } from "@ds/storage";
import { Yielder, YielderClock } from "@ds/storage/engine";
import { AbstractBatchOperation, AbstractBatchOptions, AbstractChainedBatch, AbstractClearOptions, AbstractDatabaseOptions, AbstractDelOptions, AbstractIterator, AbstractKeyIterator, AbstractLevel, AbstractOpenOptions, AbstractPutOptions, AbstractSnapshot, AbstractValueIterator } from "abstract-level";
type StoreLevelErrorCode = "LEVEL_DATABASE_NOT_OPEN" | "LEVEL_LOCKED" | "LEVEL_CORRUPTION" | "LEVEL_IO_ERROR" | "LEVEL_INVALID_KEY" | "LEVEL_INVALID_VALUE" | "LEVEL_NOT_SUPPORTED" | "LEVEL_READONLY" | "LEVEL_ABORTED";
declare class StoreLevelError extends CodedError<StoreLevelErrorCode> {
    protected static override readonly codePrefix = "LEVEL_";
    override readonly name: string;
    constructor(code: StoreLevelErrorCode, message: string, options?: ErrorOptions);
}
interface SyncOption {
    readonly sync?: boolean | undefined;
}
interface StoreLevelOptions<K = string, V = string> extends AbstractDatabaseOptions<K, V> {
    readonly sync?: boolean | undefined;
    readonly exists?: (() => boolean | Promise<boolean>) | undefined;
    readonly permanence?: boolean | undefined;
    readonly clock?: YielderClock | undefined;
}
interface ReadOptions {
    readonly snapshot?: AbstractSnapshot | null | undefined;
}
interface RangeOptions extends ReadOptions {
    readonly gt?: Uint8Array;
    readonly gte?: Uint8Array;
    readonly lt?: Uint8Array;
    readonly lte?: Uint8Array;
    readonly reverse: boolean;
    readonly limit: number;
}
interface IteratorOptions extends RangeOptions {
    readonly keys?: boolean;
    readonly values?: boolean;
    readonly signal?: AbortSignal | null | undefined;
}
declare class RangeCursor {
    #private;
    constructor(reader: Reader, bounds: Bounds, release: () => void);
    next(): Entry | undefined;
    seek(target: Uint8Array): void;
    close(): void;
}
type EncodedEntry = [
    key: Uint8Array | undefined,
    value: Uint8Array | undefined
];
declare class StoreIterator<D, K, V> extends AbstractIterator<D, K, V> {
    #private;
    constructor(db: D, options: IteratorOptions, cursor: RangeCursor, yielder: Yielder);
    protected _next(): Promise<EncodedEntry | undefined>;
    protected _nextv(size: number): Promise<EncodedEntry[]>;
    protected _seek(target: Uint8Array): void;
    protected _close(): Promise<void>;
}
declare class StoreKeyIterator<D, K> extends AbstractKeyIterator<D, K> {
    #private;
    constructor(db: D, options: IteratorOptions, cursor: RangeCursor, yielder: Yielder);
    protected _next(): Promise<Uint8Array | undefined>;
    protected _nextv(size: number): Promise<Uint8Array[]>;
    protected _seek(target: Uint8Array): void;
    protected _close(): Promise<void>;
}
declare class StoreValueIterator<D, K, V> extends AbstractValueIterator<D, K, V> {
    #private;
    constructor(db: D, options: IteratorOptions, cursor: RangeCursor, yielder: Yielder);
    protected _next(): Promise<Uint8Array | undefined>;
    protected _nextv(size: number): Promise<Uint8Array[]>;
    protected _seek(target: Uint8Array): void;
    protected _close(): Promise<void>;
}
declare class StoreSnapshot extends AbstractSnapshot {
    #private;
    readonly store: KeyValueStore;
    readonly reader: Reader;
    constructor(store: KeyValueStore, options: object);
    protected _close(): Promise<void>;
}
type StoreSource = KeyValueStore | (() => KeyValueStore | Promise<KeyValueStore>);
interface LevelReader extends Reader {
    has?(key: Uint8Array): boolean;
    getMany?(keys: readonly Uint8Array[]): (Uint8Array | undefined)[];
}
type EncodedOperation = {
    readonly type: "put";
    readonly key: Uint8Array;
    readonly value: Uint8Array;
} | {
    readonly type: "del";
    readonly key: Uint8Array;
};
declare class StoreLevel<K = string, V = string> extends AbstractLevel<Uint8Array, K, V> {
    #private;
    constructor(source: StoreSource, options?: StoreLevelOptions<K, V>);
    get store(): KeyValueStore;
    override put(key: K, value: V): Promise<void>;
    override put<L = K, W = V>(key: L, value: W, options: AbstractPutOptions<L, W> & SyncOption): Promise<void>;
    override del(key: K): Promise<void>;
    override del<L = K>(key: L, options: AbstractDelOptions<L> & SyncOption): Promise<void>;
    override batch(): AbstractChainedBatch<this, K, V>;
    override batch(operations: AbstractBatchOperation<this, K, V>[]): Promise<void>;
    override batch<L = K, W = V>(operations: AbstractBatchOperation<this, L, W>[], options: AbstractBatchOptions<L, W> & SyncOption): Promise<void>;
    override clear(): Promise<void>;
    override clear<L = K>(options: AbstractClearOptions<L> & SyncOption): Promise<void>;
    protected _open(options: AbstractOpenOptions): Promise<void>;
    protected _close(): Promise<void>;
    protected _get(key: Uint8Array, options: ReadOptions): Promise<Uint8Array | undefined>;
    protected _getSync(key: Uint8Array, options: ReadOptions): Uint8Array | undefined;
    protected _getMany(keys: readonly Uint8Array[], options: ReadOptions): Promise<(Uint8Array | undefined)[]>;
    protected _has(key: Uint8Array, options: ReadOptions): Promise<boolean>;
    protected _hasMany(keys: readonly Uint8Array[], options: ReadOptions): Promise<boolean[]>;
    protected _put(key: Uint8Array, value: Uint8Array, options: SyncOption): Promise<void>;
    protected _del(key: Uint8Array, options: SyncOption): Promise<void>;
    protected _batch(operations: readonly EncodedOperation[], options: SyncOption): Promise<void>;
    protected _clear(options: RangeOptions & SyncOption): Promise<void>;
    protected _iterator(options: IteratorOptions): StoreIterator<this, K, V>;
    protected _keys(options: IteratorOptions): StoreKeyIterator<this, K>;
    protected _values(options: IteratorOptions): StoreValueIterator<this, K, V>;
    protected _snapshot(options: object): StoreSnapshot;
}
export { type LevelReader, StoreLevel, StoreLevelError, type StoreLevelErrorCode, type StoreLevelOptions, type StoreSource, type SyncOption };
