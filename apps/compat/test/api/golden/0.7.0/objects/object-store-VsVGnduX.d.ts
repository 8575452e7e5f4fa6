type Body = string | Uint8Array | Iterable<string | Uint8Array> | AsyncIterable<string | Uint8Array>;
interface VersionCondition {
    readonly version: string;
}
type Condition = "absent" | VersionCondition;
interface StoredObject {
    readonly key: string;
    readonly size: number;
    readonly version: string;
}
interface ObjectSummary extends StoredObject {
    readonly modifiedMs: number;
}
interface ObjectInfo extends ObjectSummary {
    readonly contentType: string;
    readonly metadata: Readonly<Record<string, string>>;
    readonly annotation?: string | undefined;
}
interface ObjectContent extends ObjectInfo {
    readonly start: number;
    readonly end: number;
    readonly body: AsyncIterableIterator<Uint8Array>;
    bytes(): Promise<Uint8Array>;
    text(): Promise<string>;
}
interface CallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface PutOptions extends CallOptions {
    readonly if?: Condition | undefined;
    readonly contentType?: string | undefined;
    readonly metadata?: Readonly<Record<string, string>> | undefined;
    readonly annotation?: string | (() => string | undefined) | undefined;
    readonly size?: number | undefined;
    readonly md5?: string | undefined;
}
interface GetOptions extends CallOptions {
    readonly start?: number | undefined;
    readonly end?: number | undefined;
    readonly if?: VersionCondition | undefined;
}
interface CopyOptions extends CallOptions {
    readonly if?: Condition | undefined;
}
interface DeleteOptions extends CallOptions {
    readonly if?: VersionCondition | undefined;
}
interface ListOptions extends CallOptions {
    readonly prefix?: string | undefined;
    readonly delimiter?: string | undefined;
    readonly after?: string | undefined;
    readonly cursor?: string | undefined;
    readonly limit?: number | undefined;
}
interface ObjectPage {
    readonly objects: ObjectSummary[];
    readonly prefixes: string[];
    readonly cursor: string | undefined;
}
interface ChunkLocation {
    readonly start: number;
    readonly end: number;
    readonly nodes: string[];
}
interface ObjectStore extends AsyncDisposable {
    put(key: string, body: Body, options?: PutOptions): Promise<StoredObject>;
    get(key: string, options?: GetOptions): Promise<ObjectContent | undefined>;
    head(key: string, options?: CallOptions): Promise<ObjectInfo | undefined>;
    list(options?: ListOptions): Promise<ObjectPage>;
    copy(from: string, to: string, options?: CopyOptions): Promise<StoredObject>;
    delete(key: string, options?: DeleteOptions): Promise<void>;
    locate?(key: string, options?: CallOptions): Promise<ChunkLocation[] | undefined>;
    close(): Promise<void>;
}
export { CopyOptions as a, ListOptions as c, ObjectPage as d, ObjectStore as f, VersionCondition as g, StoredObject as h, Condition as i, ObjectContent as l, PutOptions as m, CallOptions as n, DeleteOptions as o, ObjectSummary as p, ChunkLocation as r, GetOptions as s, Body as t, ObjectInfo as u };
