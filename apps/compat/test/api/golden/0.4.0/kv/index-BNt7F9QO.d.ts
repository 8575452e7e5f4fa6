import { C as Bookmark, S as Written, a as Change, c as Entry, d as Input, f as Kv, g as ReadOptions, h as Page, l as Guarantees, n as BatchOptions, o as Condition, p as KvHealth, r as Bounds, s as Consistency, t as Ack, v as Version } from "./kv-CS-L66bN.js";
import { t as KvError } from "./errors-C3U06yo_.js";
import { Clock } from "@ds/clock";
import { Batch, KeyValueStore, StorageError } from "@ds/storage";
import { NodeId, Transport } from "@ds/transport";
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
    get(key: Uint8Array, call: ReadCall): Promise<Entry | undefined>;
    range(page: PageRequest, call: ReadCall): Promise<Page>;
    write(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version>;
    watch?(prefix: Uint8Array, signal: AbortSignal): AsyncIterable<Change>;
    health?(signal: AbortSignal | undefined): Promise<KvHealth>;
    snapshot?(call: ReadCall): Promise<BackendSnapshot>;
    close(): Promise<void>;
}
declare function createKv(backend: KvBackend): Kv;
type KvProblemKind = "foreign-peer" | "foreign-disk" | "stale-data" | "lost-writes" | "disk-full" | "engine-failed" | "clock-skew" | "lossy-failover";
interface KvProblem {
    readonly kind: KvProblemKind;
    readonly node?: string | undefined;
    readonly message: string;
    readonly remedy: string;
}
declare function engineProblems(failure: Error | undefined): KvProblem[];
interface DiskSpaceOptions {
    readonly store: KeyValueStore;
    readonly clock: Pick<Clock, "setTimer">;
    readonly onChange?: (() => void) | undefined;
}
declare class DiskSpace {
    #private;
    constructor(options: DiskSpaceOptions);
    get isFull(): boolean;
    get problems(): KvProblem[];
    write(batch: Batch, options: {
        durable?: boolean;
        useReserve?: boolean;
    }): Promise<void>;
    probe(): Promise<void>;
    refusal(cause?: StorageError | undefined): KvError;
    close(): void;
}
interface Needs extends Partial<Omit<Guarantees, "conflicts">> {
    readonly conflicts?: Guarantees["conflicts"] | readonly Guarantees["conflicts"][];
}
declare function expectGuarantees(kv: {
    readonly guarantees: Guarantees;
}, needs: Needs): void;
declare function forwardGet(kv: Kv, key: Uint8Array, call: ReadCall): Promise<Entry | undefined>;
declare function forwardPut(kv: Kv, key: Uint8Array, value: Uint8Array, call: WriteCall): Promise<Version>;
interface EndpointOptions {
    readonly transport: Transport;
    readonly name?: string | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface ClientOptions extends EndpointOptions {
    readonly servers: readonly NodeId[] | (() => readonly NodeId[]);
    readonly timeoutMs?: number | undefined;
}
interface ConnectKvOptions extends ClientOptions {
    readonly signal?: AbortSignal | undefined;
}
interface RemoteKvOptions extends ClientOptions {
    readonly guarantees: Guarantees;
}
interface RemoteKv extends Kv {
    status(): {
        readonly server: NodeId;
        readonly failovers: number;
        readonly pending: number;
    };
}
declare function connectKv(options: ConnectKvOptions): Promise<RemoteKv>;
declare function createRemoteKv(options: RemoteKvOptions): RemoteKv;
type ServeKvOptions = EndpointOptions;
interface DrainOptions {
    readonly timeoutMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface KvServer extends Disposable {
    status(): {
        readonly clients: number;
        readonly calls: number;
        readonly watches: number;
    };
    drain(options?: DrainOptions): Promise<void>;
    close(): void;
}
declare function serveKv(kv: Kv, options: ServeKvOptions): KvServer;
declare function scan<V, K extends Input>(kv: Kv<V, K>, bounds?: Bounds, options?: ReadOptions): AsyncGenerator<Entry<V, K>, void, undefined>;
interface OpenKvOptions {
    readonly store: KeyValueStore;
    readonly timeoutMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface SingleNodeStatus {
    readonly state: "open" | "failed" | "closed";
    readonly sequence: number;
    readonly commits: number;
    readonly queued: number;
    readonly installationId: string;
    readonly problems: readonly KvProblem[];
}
interface SingleNodeKv extends Kv {
    status(): SingleNodeStatus;
}
declare function openKv(options: OpenKvOptions): Promise<SingleNodeKv>;
interface UpdateOptions extends ReadOptions, Omit<BatchOptions, "useReserve"> {
    readonly timeoutMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
declare function update<V, K, R extends Written<V> | undefined = Written<V> | undefined>(kv: Kv<V, K>, key: Input, change: (value: V | undefined, siblings: readonly V[]) => R | PromiseLike<R>, options?: UpdateOptions): Promise<R>;
type KeyChange = Extract<Change, {
    type: "put" | "delete";
}>;
interface WatchHubOptions {
    readonly list: (page: PageRequest) => Page | Promise<Page>;
    readonly maxBufferedBytes?: number | undefined;
}
declare class WatchHub {
    #private;
    constructor(options: WatchHubOptions);
    get isIdle(): boolean;
    publish(change: KeyChange): void;
    reset(): void;
    watch(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Change>;
}
export { BackendSnapshot as A, expectGuarantees as C, KvProblemKind as D, KvProblem as E, PageRequest as F, ReadCall as I, WriteCall as L, Fence as M, KvBackend as N, engineProblems as O, MAX_PAGE_BYTES as P, Needs as S, DiskSpaceOptions as T, RemoteKvOptions as _, update as a, forwardGet as b, SingleNodeStatus as c, DrainOptions as d, KvServer as f, RemoteKv as g, ConnectKvOptions as h, UpdateOptions as i, CheckedWrite as j, createKv as k, openKv as l, serveKv as m, WatchHub as n, OpenKvOptions as o, ServeKvOptions as p, WatchHubOptions as r, SingleNodeKv as s, KeyChange as t, scan as u, connectKv as v, DiskSpace as w, forwardPut as x, createRemoteKv as y };
