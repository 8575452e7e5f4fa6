import { f as Loader, i as CacheOptions, n as CacheStatus, t as Cache, u as FetchOptions } from "./cache-BVtcD66u.js";
import { n as CacheErrorCode, t as CacheError } from "./errors-DuIyZ8JT.js";
import { NodeId, Transport } from "@ds/transport";
import { Clock } from "@ds/clock";
interface ClusterView {
    readonly epoch: number;
    readonly nodes: readonly (NodeId | {
        readonly id: NodeId;
    })[];
    ownerOf(key: string): {
        readonly node: NodeId;
    };
}
type LocalOptions<V> = Pick<CacheOptions<string, V>, "maxEntries" | "maxWeight" | "weigh" | "ttlMs" | "ttlJitter" | "missingTtlMs" | "loadTimeoutMs" | "policy" | "clock" | "random">;
interface ClusterCacheOptions<V> extends LocalOptions<V> {
    readonly transport: Pick<Transport, "self" | "channel" | "onPeer" | "problemWith">;
    readonly view: ClusterView | (() => ClusterView | undefined);
    readonly name?: string;
    readonly leaseMs?: number;
    readonly viewLagMs?: number;
    readonly maxClockDrift?: number;
    readonly maxTrackedKeys?: number;
    readonly onProblem?: (problem: string) => void;
}
type KeepMs = number | null;
interface Shared {
    readonly value?: unknown;
    readonly keepMs: KeepMs;
    readonly tags: readonly string[];
}
type ClusterResponse = ({
    readonly type: "value";
    readonly lease: number;
    readonly version: number;
} & Shared) | {
    readonly type: "same";
    readonly lease: number;
    readonly keepMs: KeepMs;
} | {
    readonly type: "load";
    readonly lease: number;
    readonly token: number;
} | {
    readonly type: "again";
    readonly lease: number;
} | {
    readonly type: "refused";
} | {
    readonly type: "done";
};
interface Start {
    readonly epoch: number;
    readonly atMs: number;
}
interface Session {
    readonly id: number;
    readonly node: NodeId;
    readonly life: number;
    untilMs: number;
    isSilent: boolean;
}
interface ClusterRules {
    waitMs(leaseMs: number, maxClockDrift: number): number;
    mayKeep(load: Running | undefined, token: number): boolean;
    toWaitFor(holders: readonly Session[]): readonly Session[];
    grantsFromMs(start: Start, viewLagMs: number): number;
    confirmsFromMs(start: Start, viewLagMs: number, waitMs: number): number;
    isAbreast(epoch: number | undefined, asked: number): boolean;
    isRenewed(response: ClusterResponse): boolean;
    mayJoin(isCovered: boolean): boolean;
    isStillOwned(epoch: number, start: Start | undefined): boolean;
}
interface Running {
    readonly token: number;
}
interface DeleteOptions {
    readonly timeoutMs?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface UpdateOptions extends DeleteOptions, FetchOptions {
}
interface ClusterCacheStatus {
    readonly entries: number;
    readonly hits: number;
    readonly misses: number;
    readonly loads: number;
    readonly loadsAlone: number;
    readonly silentOwners: Readonly<Record<NodeId, string>>;
    readonly trackedKeys: number;
    readonly pendingDeletions: number;
    readonly removals: CacheStatus["removals"];
}
declare class ClusterCache<V> implements AsyncDisposable {
    #private;
    constructor(options: ClusterCacheOptions<V>);
    protected get rules(): ClusterRules;
    get(key: string): V | undefined;
    fetch(key: string, load: Loader<string, V>, options?: FetchOptions): Promise<V>;
    delete(key: string, options?: DeleteOptions): Promise<void>;
    update(key: string, load: Loader<string, V>, options?: UpdateOptions): Promise<V>;
    deleteTag(tag: string, options?: DeleteOptions): Promise<void>;
    deletePrefix(prefix: string, options?: DeleteOptions): Promise<void>;
    clear(options?: DeleteOptions): Promise<void>;
    status(): ClusterCacheStatus;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
interface InvalidationBusOptions<V> {
    readonly cache: Cache<string, V>;
    readonly transport: Pick<Transport, "channel" | "peers" | "onPeer">;
    readonly name?: string;
    readonly heartbeatIntervalMs?: number;
    readonly repeatMs?: number;
    readonly clock?: Clock;
    readonly random?: () => number;
}
type Deleted = {
    readonly key: string;
} | {
    readonly tag: string;
} | {
    readonly all: true;
};
interface Message {
    readonly life: number;
    readonly count: number;
    readonly deleted?: Deleted;
}
type LastSeen = Pick<Message, "life" | "count">;
declare class InvalidationBus<V> implements Disposable {
    #private;
    constructor(options: InvalidationBusOptions<V>);
    delete(key: string): void;
    deleteTag(tag: string): void;
    clear(): void;
    status(): {
        readonly deletions: number;
        readonly gaps: number;
    };
    close(): void;
    [Symbol.dispose](): void;
    protected isGap(last: LastSeen | undefined, { life, count }: LastSeen, isNew: boolean): boolean;
}
type BroadcastDeletionsOptions<V> = InvalidationBusOptions<V>;
export { InvalidationBus as BroadcastDeletions, InvalidationBus, type BroadcastDeletionsOptions, CacheError, type CacheErrorCode, ClusterCache, type ClusterCacheOptions, type ClusterCacheStatus, type ClusterView, type DeleteOptions, type InvalidationBusOptions, type UpdateOptions };
