import { t as BasicFileSystem } from "./file-system-Dkmq-vU3.js";
import { f as WriteOptions, i as Entry, l as Reader, n as Bounds, o as KeyRange, r as DeleteRange, s as KeyValueStore, u as Snapshot } from "./key-value-store-BSK7_9PG.js";
import { t as OpenPlatformFileSystem } from "./platform-file-system-BAPNeHI3.js";
import { CodedError, Validator } from "@ds/internal";
declare function compareBytes(a: Uint8Array, b: Uint8Array): number;
declare function laterKey(a: Uint8Array, b: Uint8Array): Uint8Array;
declare function successor(key: Uint8Array): Uint8Array;
type StorageErrorCode = "STORAGE_NOT_FOUND" | "STORAGE_EXISTS" | "STORAGE_NOT_A_DIRECTORY" | "STORAGE_NOT_A_FILE" | "STORAGE_LOCKED" | "STORAGE_BUSY" | "STORAGE_FULL" | "STORAGE_TOO_MANY_FILES" | "STORAGE_UNSUPPORTED" | "STORAGE_IO" | "STORAGE_FAILED" | "STORAGE_CORRUPT" | "STORAGE_FORMAT" | "STORAGE_WRONG_ENCODING" | "STORAGE_CLOSED" | "STORAGE_READ_ONLY" | "STORAGE_CHANGED" | "STORAGE_INVALID_KEY" | "STORAGE_INVALID_VALUE" | "STORAGE_INVALID_RANGE" | "STORAGE_INVALID_ARGUMENT";
interface StorageErrorOptions extends ErrorOptions {
    readonly path?: string | undefined;
    readonly offset?: number | undefined;
}
declare class StorageError extends CodedError<StorageErrorCode> {
    protected static override readonly codePrefix = "STORAGE_";
    override readonly name = "StorageError";
    readonly path: string | undefined;
    readonly offset: number | undefined;
    constructor(code: StorageErrorCode, message: string, options?: StorageErrorOptions);
}
declare function isResourceExhausted(error: unknown): error is StorageError;
declare function ignoreResourceExhaustion(error: unknown): void;
declare function inPreallocatedSpace<T>(path: string, change: () => T): T;
declare function removeBestEffort(remove: () => void): void;
interface HalfOpen {
    readonly lower: Uint8Array | undefined;
    readonly upper: Uint8Array | undefined;
}
declare function halfOpen({ gt, gte, lt, lte, prefix }: KeyRange): HalfOpen;
declare function prefixBounds(prefix: Uint8Array): KeyRange;
declare function withinBounds(key: Uint8Array, { gt, gte, lt, lte, prefix }: Bounds): boolean;
type KeyPart = null | boolean | number | bigint | string | Date | Uint8Array;
type Key = KeyPart | readonly KeyPart[];
interface TypedKeyRange {
    readonly gt?: Key | undefined;
    readonly gte?: Key | undefined;
    readonly lt?: Key | undefined;
    readonly lte?: Key | undefined;
    readonly prefix?: Key;
}
interface TypedBounds extends TypedKeyRange {
    readonly reverse?: boolean | undefined;
    readonly limit?: number | undefined;
}
interface TypedDeleteRange extends TypedKeyRange {
    readonly all?: true | undefined;
}
declare function encodeBounds(bounds?: TypedBounds): Bounds;
declare function encodeDeleteRange(range: TypedDeleteRange): DeleteRange;
type Encoding = "json" | "text" | "bytes";
type ValueOf<E extends Encoding, V> = E extends "text" ? string : E extends "bytes" ? Uint8Array : V;
interface TypedOptions<E extends Encoding = Encoding> {
    readonly encoding?: E | undefined;
}
interface OpenerOptions<E extends Encoding = Encoding> extends TypedOptions<E> {
    readonly fileSystem?: BasicFileSystem | undefined;
}
interface TypedEngine<Options, Store extends KeyValueStore, View> {
    readonly who: string;
    readonly fields: Readonly<Record<string, Validator>> & {
        readonly fileSystem: Validator;
    };
    readonly openPlatformFileSystem: OpenPlatformFileSystem;
    open(options: Options): Promise<Store>;
    readonly View: new (store: Store, encoding: Encoding, afterClose?: () => Promise<void>) => View;
}
declare function openTyped<Options, Store extends KeyValueStore, View>(directory: string, options: OpenerOptions | undefined, engine: TypedEngine<Options, Store, View>): Promise<View>;
interface Transaction {
    get(key: Uint8Array): Uint8Array | undefined;
    put(key: Uint8Array, value: Uint8Array): void;
    delete(key: Uint8Array): void;
    range(bounds?: Bounds): Iterable<Entry>;
}
interface TypedEntry<V = unknown, K extends Key = Key> {
    readonly key: K;
    readonly value: V;
}
interface TypedRange<V = unknown, K extends Key = Key> extends Iterable<TypedEntry<V, K>>, AsyncIterable<TypedEntry<V, K>> {
}
declare class TypedReader<V = unknown, K extends Key = Key> {
    #private;
    readonly encoding: Encoding;
    constructor(reader: Reader, encoding: Encoding);
    get(key: K): V | undefined;
    range(bounds?: TypedBounds): TypedRange<V, K>;
}
declare class TypedTransaction<V = unknown, K extends Key = Key> extends TypedReader<V, K> {
    #private;
    constructor(transaction: Transaction, encoding: Encoding);
    put(key: K, value: V): void;
    delete(key: K): void;
}
declare function typedReader<V = unknown, K extends Key = Key, E extends Encoding = "json">(reader: Reader, options?: TypedOptions<E>): TypedReader<ValueOf<E, V>, K>;
declare function typedTransaction<V = unknown, K extends Key = Key, E extends Encoding = "json">(transaction: Transaction, options?: TypedOptions<E>): TypedTransaction<ValueOf<E, V>, K>;
type TypedOperation<V = unknown, K extends Key = Key> = {
    readonly type: "put";
    readonly key: K;
    readonly value: V;
} | {
    readonly type: "delete";
    readonly key: K;
} | ({
    readonly type: "deleteRange";
} & TypedDeleteRange);
declare class TypedSnapshot<V = unknown, K extends Key = Key> extends TypedReader<V, K> implements Disposable {
    #private;
    constructor(snapshot: Snapshot, encoding: Encoding);
    release(): void;
    [Symbol.dispose](): void;
}
declare class TypedStore<V = unknown, K extends Key = Key, Store extends KeyValueStore = KeyValueStore> extends TypedReader<V, K> implements AsyncDisposable {
    #private;
    readonly store: Store;
    constructor(store: Store, encoding: Encoding, afterClose?: () => Promise<void>);
    put(key: K, value: V, options?: WriteOptions): Promise<void>;
    delete(key: K, options?: WriteOptions): Promise<void>;
    deleteRange(range: TypedDeleteRange, options?: WriteOptions): Promise<void>;
    write(batch: readonly TypedOperation<V, K>[], options?: WriteOptions): Promise<void>;
    snapshot(): TypedSnapshot<V, K>;
    sync(): Promise<void>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
declare function typedStore<V = unknown, K extends Key = Key, E extends Encoding = "json">(store: KeyValueStore, options?: TypedOptions<E>): TypedStore<ValueOf<E, V>, K>;
export { StorageErrorOptions as A, encodeDeleteRange as C, withinBounds as D, prefixBounds as E, compareBytes as F, laterKey as I, successor as L, inPreallocatedSpace as M, isResourceExhausted as N, StorageError as O, removeBestEffort as P, encodeBounds as S, halfOpen as T, Key as _, TypedEntry as a, TypedDeleteRange as b, TypedTransaction as c, Transaction as d, OpenerOptions as f, ValueOf as g, TypedOptions as h, typedStore as i, ignoreResourceExhaustion as j, StorageErrorCode as k, typedReader as l, Encoding as m, TypedSnapshot as n, TypedRange as o, openTyped as p, TypedStore as r, TypedReader as s, TypedOperation as t, typedTransaction as u, KeyPart as v, HalfOpen as w, TypedKeyRange as x, TypedBounds as y };
