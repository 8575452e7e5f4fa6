import { n as IndexPage, o as IndexKey, r as IndexQuery, s as IndexPart, t as IndexEntry } from "./query-BNOeSRJz.js";
import { Bookmark, Consistency, Entry, Input, Kv, KvProblem, KvSnapshot, Version } from "@ds/kv";
import { CodedError } from "@ds/internal";
import { Clock } from "@ds/clock";
import { TransactionHooks } from "@ds/kv/intents";
interface IndexEntry$1 {
    readonly name: string;
    readonly id: number;
    readonly listedAt: number;
    readonly scope: "local" | "global";
    readonly state: "building" | "ready" | "dropping";
    readonly checkpoint?: Uint8Array | undefined;
}
type ShardErrorCode = "SHARD_FOREIGN" | "SHARD_MISMATCH" | "SHARD_FUTURE_EPOCH" | "SHARD_UNKNOWN" | "SHARD_INDIVISIBLE" | "SHARD_LAST" | "SHARD_INDEX_DUPLICATE" | "SHARD_HOLDS_MAP" | "SHARD_IN_USE" | "SHARD_DATA_LOSS" | "SHARD_CANCELLED" | "SHARD_INDEX_NOT_READY" | "SHARD_INDEX_UNDEFINED";
declare class ShardError extends CodedError<ShardErrorCode> {
    protected static override readonly codePrefix = "SHARD_";
    override readonly name = "ShardError";
}
interface IndexDefinition {
    readonly scope?: "local" | "global" | undefined;
    readonly store?: Kv | undefined;
    readonly unique?: boolean | undefined;
    keys(value: Uint8Array, key: Uint8Array): readonly IndexKey[];
}
interface ShardedOptions {
    readonly name: string;
    readonly map: Kv;
    readonly shards: Readonly<Record<string, Kv>>;
    readonly installationId?: string | undefined;
    readonly connect?: ((id: string, address: string | undefined) => Promise<Kv>) | undefined;
    readonly by?: "range" | "hash" | undefined;
    readonly slots?: number | undefined;
    readonly splitAt?: readonly Input[] | undefined;
    readonly partitionKey?: ((key: Uint8Array) => Input) | undefined;
    readonly indexes?: Readonly<Record<string, IndexDefinition>> | undefined;
    readonly pieceBytes?: number | undefined;
    readonly maxMoveBytesPerSecond?: number | undefined;
    readonly timeoutMs?: number | undefined;
    readonly watermarkIntervalMs?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface Sample {
    readonly key: Uint8Array;
    readonly weight: number;
}
interface Loads {
    readonly samples: readonly Sample[];
    readonly observedMs: number;
}
interface Span {
    readonly start: Uint8Array;
    readonly end?: Uint8Array | undefined;
    readonly shard: string;
}
interface BalancedMap {
    readonly shards: readonly {
        readonly id: string;
        readonly state: string;
        readonly roomBytes?: number | undefined;
    }[];
    readonly ranges: readonly Span[];
}
type Goal = "load" | "size" | "merge";
type Step = {
    readonly goal: Goal;
    readonly reason: string;
} & ({
    readonly type: "split" | "merge";
    readonly at: Uint8Array;
    readonly shard: string;
} | ({
    readonly type: "move";
    readonly to: string;
} & Span));
interface Policy {
    readonly startRatio?: number | undefined;
    readonly stopRatio?: number | undefined;
    readonly minRequestsPerSecond?: number | undefined;
    readonly minBytes?: number | undefined;
    readonly merge?: boolean | undefined;
}
interface StepOptions extends Policy {
    readonly started?: readonly Goal[] | undefined;
}
declare function nextStep(map: BalancedMap, sizes: readonly Sample[], loads: Loads, options?: StepOptions): Step | undefined;
interface RunOptions extends Policy {
    readonly bySize?: boolean | undefined;
    readonly sizeMaxAgeMs?: number | undefined;
    readonly maxSteps?: number | undefined;
    readonly acceptDataLoss?: boolean | undefined;
}
interface BalanceOptions extends RunOptions {
    readonly dryRun?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface BalancerOptions extends RunOptions {
    readonly intervalMs?: number | undefined;
    readonly onBalance?: ((result: BalanceResult) => unknown) | undefined;
    readonly onError?: ((error: unknown) => unknown) | undefined;
}
interface HotKey {
    readonly key: Uint8Array;
    readonly shard: string;
    readonly requestsPerSecond: number;
    readonly share: number;
}
interface BalanceResult {
    readonly steps: Step[];
    readonly hotKeys: HotKey[];
    readonly shards: {
        id: string;
        requestsPerSecond: number;
        bytes: number;
    }[];
    readonly observedMs: number;
}
interface Balancer {
    stop(): Promise<void>;
}
interface BalancerMethods {
    balance(options?: BalanceOptions): Promise<BalanceResult>;
    startBalancer(options?: BalancerOptions): Balancer;
}
type ShardSnapshot = Pick<KvSnapshot, "range" | "close">;
interface CutOptions {
    readonly snapshotOf?: ((id: string, signal: AbortSignal) => Promise<ShardSnapshot>) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface Cut extends AsyncDisposable {
    readonly frozenMs: number;
    get(key: string | Uint8Array): Promise<Entry | undefined>;
    pages(): AsyncIterable<Entry[]>;
    close(): Promise<void>;
}
interface CutMethods {
    cut(options?: CutOptions): Promise<Cut>;
}
interface SpanView {
    start: Uint8Array;
    end?: Uint8Array;
    slots?: [
        number,
        number
    ];
}
interface PlanView {
    readonly moves: (SpanView & {
        to: string;
    })[];
}
interface MapView {
    readonly epoch: number;
    readonly by: "range" | "hash";
    readonly fixed: boolean;
    readonly shards: {
        id: string;
        state: "active" | "draining";
    }[];
    readonly ranges: (SpanView & {
        shard: string;
    })[];
    readonly plan?: PlanView;
}
interface IndexCallOptions {
    readonly signal?: AbortSignal | undefined;
}
interface IndexReadOptions extends IndexCallOptions {
    readonly consistency?: Consistency | undefined;
    readonly bookmark?: Bookmark | undefined;
}
interface IndexBuildOptions extends IndexCallOptions {
    readonly onProgress?: ((progress: {
        readonly records: number;
    }) => void) | undefined;
}
interface IndexReport {
    readonly ok: boolean;
    readonly records: number;
    readonly entries: number;
    readonly missing: number;
    readonly extra: number;
    readonly duplicates?: number;
    readonly keys: Uint8Array[];
}
interface IndexLag {
    readonly records: number;
    readonly ageMs: number;
    readonly error?: unknown;
}
interface Index {
    query(query?: IndexQuery, options?: IndexReadOptions): Promise<IndexPage>;
    build(options?: IndexBuildOptions): Promise<void>;
    verify(options?: IndexCallOptions): Promise<IndexReport>;
    lag(options?: IndexCallOptions): Promise<IndexLag>;
    drop(options?: IndexBuildOptions): Promise<void>;
    state(options?: IndexCallOptions): Promise<IndexEntry$1["state"] | undefined>;
}
interface IndexMethods {
    index(name: string): Index;
    readonly transactionHooks?: TransactionHooks;
}
type LostWrite = (SpanView & {
    readonly type: "range";
    readonly shard: string;
    readonly extent: "recent" | "all";
}) | {
    readonly type: "record";
    readonly shard: string;
    readonly key: Uint8Array;
    readonly value: Uint8Array;
};
interface MoveProgress {
    readonly movedBytes: number;
    readonly movedRecords: number;
    readonly pieces: number;
}
interface PlanOptions {
    readonly signal?: AbortSignal | undefined;
}
interface MoveOptions extends PlanOptions {
    readonly onProgress?: ((progress: MoveProgress) => void) | undefined;
    readonly acceptDataLoss?: boolean | undefined;
}
interface AddShardOptions extends MoveOptions {
    readonly kv?: Kv | undefined;
    readonly address?: string | undefined;
}
type MoveSpan = {
    readonly gte?: Input | undefined;
    readonly lt?: Input | undefined;
} | {
    readonly slots: readonly [
        first: number,
        last: number
    ];
};
type Boundary = Input | {
    readonly slot: number;
};
interface MoveMethods {
    move(span: MoveSpan, to: string, options?: MoveOptions): Promise<void>;
    split(at: Boundary, options?: PlanOptions): Promise<void>;
    merge(at: Boundary, options?: MoveOptions): Promise<void>;
    recover(options?: MoveOptions): Promise<void>;
    addShard(id: string, options?: AddShardOptions): Promise<void>;
    drainShard(id: string, options?: MoveOptions): Promise<void>;
}
interface MoveMapOptions extends PlanOptions {
    readonly address?: string | undefined;
    readonly acceptDataLoss?: boolean | undefined;
}
interface RecoveryMethods {
    cancelChange(options?: PlanOptions): Promise<void>;
    replaceShard(id: string, options?: AddShardOptions): Promise<void>;
    moveMap(to: string | Kv, options?: MoveMapOptions): Promise<void>;
    lostWrites(options?: PlanOptions): AsyncIterable<LostWrite>;
    clearLostWrites(options?: PlanOptions): Promise<void>;
}
type ShardHealth = "serving" | "unknown" | "unreachable" | "stale" | "foreign" | "full";
interface ShardedStatus {
    readonly installationId?: string;
    readonly epoch: number;
    readonly shards: {
        id: string;
        state: "active" | "draining";
        ranges: number;
        requests: number;
        health?: ShardHealth;
        usedBytes?: number | undefined;
        freeBytes?: number | undefined;
    }[];
    readonly plan?: PlanView;
    readonly retries: number;
    readonly throttled?: number;
    readonly problems?: readonly KvProblem[];
}
type FullStatus = ShardedStatus & Required<Pick<ShardedStatus, "installationId" | "throttled" | "problems">>;
interface ShardedKv extends Kv, MoveMethods, RecoveryMethods, IndexMethods, BalancerMethods, CutMethods {
    shardOf(key: Input): string;
    map(options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<MapView>;
    status(): FullStatus;
}
declare function openSharded(options: ShardedOptions): Promise<ShardedKv>;
interface IndexedOptions extends Pick<ShardedOptions, "timeoutMs" | "clock" | "random"> {
    readonly indexes: NonNullable<ShardedOptions["indexes"]>;
    readonly name?: string | undefined;
}
interface IndexedKv extends Kv, IndexMethods {
}
declare function openIndexed(kv: Kv, options: IndexedOptions): Promise<IndexedKv>;
interface RebuildOptions extends ShardedOptions {
    readonly acceptDataLoss?: boolean | undefined;
}
declare function rebuildMap(options: RebuildOptions): Promise<void>;
interface SpreadCounterOptions {
    readonly parts?: number | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface CounterCallOptions {
    readonly signal?: AbortSignal | undefined;
}
declare class SpreadCounter {
    #private;
    constructor(kv: Kv, counter: string, options?: SpreadCounterOptions);
    add(amount?: number): Promise<void>;
    get(options?: CounterCallOptions): Promise<number>;
}
export { type AddShardOptions, type BalanceOptions, type BalanceResult, type BalancedMap, type Balancer, type BalancerMethods, type BalancerOptions, type Boundary, type CounterCallOptions, type Cut, type CutMethods, type CutOptions, type Goal, type HotKey, type Index, type IndexBuildOptions, type IndexCallOptions, type IndexDefinition, type IndexEntry, type IndexKey, type IndexLag, type IndexPage, type IndexPart, type IndexQuery, type IndexReadOptions, type IndexReport, type IndexedKv, type IndexedOptions, type Loads, type LostWrite, type MapView, type MoveMapOptions, type MoveMethods, type MoveOptions, type MoveProgress, type MoveSpan, type PlanOptions, type Policy, type RebuildOptions, type RecoveryMethods, type Sample, ShardError, type ShardErrorCode, type ShardHealth, type ShardSnapshot, type ShardedKv, type ShardedOptions, type ShardedStatus, SpreadCounter, type SpreadCounterOptions, type Step, type StepOptions, nextStep, openIndexed, openSharded, rebuildMap };
