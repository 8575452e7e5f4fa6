import { c as WriteCall, i as KvBackend, o as PageRequest, s as ReadCall } from "./backend-CfJRV47Z.js";
import { S as Written, a as Change, c as Entry, d as Input, f as Kv, g as ReadOptions, h as Page, l as Guarantees, n as BatchOptions, r as Bounds, v as Version } from "./kv-D0PXcHBO.js";
import { t as KvError } from "./errors-m95NLxEr.js";
import { Clock } from "@ds/clock";
import { Batch, KeyValueStore, StorageError } from "@ds/storage";
import { NodeId, Transport } from "@ds/transport";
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
interface ServeKvOptions extends EndpointOptions {
    readonly authorize?: ((client: NodeId, access: KvAccess) => void) | undefined;
}
interface KvAccess {
    readonly type: "read" | "write";
    readonly prefix: Uint8Array;
}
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
    readonly ttlMs?: number | undefined;
    readonly keepTtl?: boolean | undefined;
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
export { createKv as A, Needs as C, KvProblem as D, DiskSpaceOptions as E, KvProblemKind as O, forwardPut as S, DiskSpace as T, RemoteKv as _, update as a, createRemoteKv as b, SingleNodeStatus as c, DrainOptions as d, KvAccess as f, ConnectKvOptions as g, serveKv as h, UpdateOptions as i, engineProblems as k, openKv as l, ServeKvOptions as m, WatchHub as n, OpenKvOptions as o, KvServer as p, WatchHubOptions as r, SingleNodeKv as s, KeyChange as t, scan as u, RemoteKvOptions as v, expectGuarantees as w, forwardGet as x, connectKv as y };
