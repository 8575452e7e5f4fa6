import { C as Bookmark, a as Change, c as Entry, h as Page, l as Guarantees, o as Condition, p as KvHealth, s as Consistency, t as Ack, v as Version } from "./kv-D0PXcHBO.js";
declare const MAX_PAGE_BYTES: number;
interface PageRequest {
    readonly gte: Uint8Array;
    readonly lt: Uint8Array | undefined;
    readonly limit: number;
    readonly reverse: boolean;
}
interface Fence {
    readonly key: Uint8Array;
    readonly version: Version;
}
interface Call {
    readonly fence: readonly Fence[];
    readonly bookmark: Bookmark | undefined;
    readonly signal: AbortSignal | undefined;
}
interface ReadCall extends Call {
    readonly consistency: Consistency;
}
interface WriteCall extends Call {
    readonly ack: Ack;
    readonly useReserve?: boolean | undefined;
}
interface CheckedKey {
    readonly key: Uint8Array;
    readonly if?: Condition | undefined;
    readonly replaces?: Version | undefined;
}
type CheckedWrite = (CheckedKey & {
    readonly type: "put";
    readonly value: Uint8Array;
    readonly ttlMs?: number | undefined;
    readonly keepTtl?: boolean | undefined;
}) | (CheckedKey & {
    readonly type: "delete";
}) | (CheckedKey & {
    readonly type: "check";
    readonly if: Condition;
});
interface BackendSnapshot {
    range(page: PageRequest): Page;
    release(): void;
}
interface KvBackend {
    readonly namespace?: string | undefined;
    readonly guarantees: Guarantees;
    readonly acceptsTtl?: boolean | undefined;
    get(key: Uint8Array, call: ReadCall): Promise<Entry | undefined>;
    range(page: PageRequest, call: ReadCall): Promise<Page>;
    write(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version>;
    watch?(prefix: Uint8Array, signal: AbortSignal, isAsStored?: boolean): AsyncIterable<Change>;
    health?(signal: AbortSignal | undefined): Promise<KvHealth>;
    snapshot?(call: ReadCall): Promise<BackendSnapshot>;
    close(): Promise<void>;
}
export { MAX_PAGE_BYTES as a, WriteCall as c, KvBackend as i, CheckedWrite as n, PageRequest as o, Fence as r, ReadCall as s, BackendSnapshot as t };
