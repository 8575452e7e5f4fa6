type Operation = {
    readonly type: "put";
    readonly key: Uint8Array;
    readonly value: Uint8Array;
} | {
    readonly type: "delete";
    readonly key: Uint8Array;
} | DeleteRange;
interface KeyRange {
    readonly gt?: Uint8Array | undefined;
    readonly gte?: Uint8Array | undefined;
    readonly lt?: Uint8Array | undefined;
    readonly lte?: Uint8Array | undefined;
    readonly prefix?: Uint8Array | undefined;
}
interface DeleteRange extends KeyRange {
    readonly type: "deleteRange";
    readonly all?: true | undefined;
}
type Batch = readonly Operation[];
interface WriteOptions {
    readonly durable?: boolean;
    readonly useReserve?: boolean;
    readonly blockingSync?: boolean;
}
interface Bounds extends KeyRange {
    readonly reverse?: boolean | undefined;
    readonly limit?: number | undefined;
    readonly views?: boolean | undefined;
}
interface Entry {
    readonly key: Uint8Array;
    readonly value: Uint8Array;
}
interface EntryRange extends Iterable<Entry>, AsyncIterable<Entry> {
}
interface Reader {
    get(key: Uint8Array): Uint8Array | undefined;
    range(bounds?: Bounds): Iterable<Entry>;
}
interface Snapshot extends Reader, Disposable {
    release(): void;
}
interface StoreStatus {
    readonly state: "open" | "failed" | "closed";
    readonly bytes: number;
    readonly freeBytes?: number | undefined;
    readonly snapshots: number;
}
interface KeyValueStore extends Reader, AsyncDisposable {
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    write(batch: Batch, options?: WriteOptions): Promise<void>;
    snapshot(): Snapshot;
    status(): StoreStatus;
    sync(): Promise<void>;
    close(): Promise<void>;
}
export { EntryRange as a, Operation as c, StoreStatus as d, WriteOptions as f, Entry as i, Reader as l, Bounds as n, KeyRange as o, DeleteRange as r, KeyValueStore as s, Batch as t, Snapshot as u };
