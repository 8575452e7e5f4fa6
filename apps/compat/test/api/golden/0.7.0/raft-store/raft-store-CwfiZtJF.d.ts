import { Validator } from "@ds/internal";
import { Bookmark, CheckedWrite, Entry, Guarantees, Kv, KvError, Page, PageRequest, ReadCall, Version, WriteCall } from "@ds/kv";
import { IndexPart, IndexQuery } from "@ds/shard";
import { Encoding } from "@ds/txn";
import { BackendTransactions } from "@ds/txn/backend";
import { Clock } from "@ds/clock";
import { Transport } from "@ds/transport";
interface StoreIndex {
    readonly fields: string | readonly string[];
    readonly unique?: boolean | undefined;
    readonly scope?: "local" | "global" | undefined;
    readonly prefix?: string | undefined;
}
interface Definition {
    readonly shards: number;
    readonly splitAt?: readonly string[] | undefined;
    readonly partitionDelimiter?: string | undefined;
    readonly indexes?: Readonly<Record<string, IndexSpec>>;
    readonly changes?: {
        readonly retentionMs: number;
    };
}
interface IndexSpec {
    readonly fields: readonly string[];
    readonly unique: boolean;
    readonly scope: "local" | "global";
    readonly prefix: string;
}
declare const STORE_NAME: Validator<string>;
declare function checkIndex([name, plain]: [
    string,
    StoreIndex
]): [
    string,
    IndexSpec
];
interface Layout {
    readonly epoch: number;
    readonly shards: number;
    readonly splitAt?: readonly string[] | undefined;
    readonly partitionDelimiter?: string | undefined;
    readonly logOffsets: readonly number[];
}
interface IndexConfig {
    readonly id: number;
    readonly name: string;
    readonly fields: readonly string[];
    readonly prefix: string;
    readonly unique: boolean;
    readonly scope: "local" | "global";
    readonly isReady: boolean;
    readonly pairsElements?: boolean | undefined;
}
interface Config {
    readonly epoch: number;
    readonly layout: Layout;
    readonly previous?: Layout | undefined;
    readonly creationEpochs?: readonly number[] | undefined;
    readonly isMoving: boolean;
    readonly isFilling?: boolean | undefined;
    readonly minVersion: number;
    readonly indexes: readonly IndexConfig[];
    readonly lastIndexId: number;
    readonly indexEpoch: number;
    readonly release?: number | undefined;
    readonly feed?: {
        readonly epoch: number;
        readonly retentionMs: number;
    } | undefined;
}
declare function checkConfig(plain: unknown): Config;
type Key = string;
interface Span {
    readonly lower: Key;
    readonly upper: Key;
}
declare const SPACE: {
    readonly change: "c";
    readonly data: "d";
    readonly append: "e";
    readonly config: "f";
    readonly globalIndex: "g";
    readonly localIndex: "i";
    readonly counters: "m";
    readonly outboxBounds: "n";
    readonly outbox: "o";
    readonly transaction: "t";
    readonly expiry: "x";
};
declare function dataKey(userKey: Uint8Array): Key;
declare function userKeyOf(key: Key): Uint8Array;
declare function spanOf(prefix: Key): Span;
declare function after(key: Key): Key;
declare function restOf({ lower, upper }: Span, from: Key): Span;
declare const NOTHING: Uint8Array;
declare function utf8(text: string): Uint8Array;
interface Item {
    readonly version: number;
    readonly expiresAtMs: number;
    readonly isLegacyIntent: boolean;
    readonly value: Uint8Array;
}
declare function encodeItem(item: Item): Uint8Array;
declare function entryOf(key: Uint8Array, { value, version, expiresAtMs }: Item): Entry;
interface StoredItem {
    readonly key: Key;
    readonly stored: Uint8Array;
}
declare const KINDS: readonly [
    "session",
    "apply",
    "read",
    "validate",
    "claim",
    "release",
    "describe",
    "changes",
    "snapshot",
    "pin",
    "read-pinned",
    "unpin"
];
type RequestKind = (typeof KINDS)[number];
declare const STATUSES: readonly [
    "ok",
    "redirect",
    "disk-full",
    "rejected",
    "invalid-bookmark",
    "session-expired",
    "uncertain",
    "denied"
];
interface Reply {
    readonly status: (typeof STATUSES)[number];
    readonly leader: string | null;
    readonly body: Uint8Array;
}
type WireCall = readonly [
    id: number,
    shard: number,
    kind: RequestKind,
    route: "direct" | "relay",
    body: Uint8Array
];
declare const LEVELS: readonly [
    "linearizable",
    "leader",
    "session",
    "stale"
];
type Level = (typeof LEVELS)[number];
interface Progress {
    readonly epoch: number;
    readonly position: number;
}
interface ScanRequest extends Span {
    readonly layoutEpoch: number;
    readonly limit: number;
    readonly reverse: boolean;
}
declare const FINDINGS: readonly [
    "item",
    "page",
    "locked",
    "stale"
];
interface Finding {
    readonly type: (typeof FINDINGS)[number];
    readonly stored: Uint8Array;
    readonly rows: readonly StoredItem[];
    readonly last: Key;
    readonly sequence: number;
    readonly nowMs: number;
}
interface Description {
    readonly config?: unknown;
    readonly sequence: number;
    readonly lastDeletion: number;
    readonly logEnd: number;
    readonly outboxEnd?: number;
    readonly relayedEnd?: number;
}
declare const FRESHNESS: readonly [
    "none",
    "confirmed",
    "resolved"
];
type Freshness = (typeof FRESHNESS)[number];
interface Committed {
    readonly status: "committed";
    readonly version: number;
    readonly counter?: number | undefined;
}
interface Aborted {
    readonly status: "aborted";
}
type Resolution = Committed | Aborted;
interface Prepared {
    readonly status: "prepared";
    readonly version: number;
}
interface Conflict {
    readonly status: "conflict";
    readonly position: number;
    readonly version: number | undefined;
}
interface Contended {
    readonly status: "contended";
}
interface Stale {
    readonly status: "stale";
}
interface Unsettled {
    readonly status: "unsettled";
    readonly key: Key;
}
interface NeedsEntries {
    readonly status: "needs-entries";
}
interface Invalid {
    readonly status: "invalid";
    readonly reason: string;
}
interface Swept {
    readonly status: "swept";
    readonly count: number;
    readonly next: Key | undefined;
}
interface Done {
    readonly status: "done";
}
type Refusal = Conflict | Contended | Stale | Unsettled | NeedsEntries | Invalid | Aborted;
interface Outcomes {
    commit: Committed | Prepared | Refusal;
    resolve: Done | Stale;
    inquire: Resolution | Prepared | Stale;
    forget: Done | Stale;
    configure: Done | Contended | Stale;
    import: Done | Stale;
    sweep: Swept | Unsettled | Invalid | Stale;
}
type Outcome<Type extends Operation["type"] = Operation["type"]> = Outcomes[Type];
declare const CONDITIONS: readonly [
    "absent",
    "exists",
    "version",
    "overdue",
    "holder"
];
interface Check {
    readonly key: Key;
    readonly type: (typeof CONDITIONS)[number];
    readonly version: number;
    readonly holder?: Uint8Array | undefined;
}
interface SpanCheck extends Span {
    readonly count: number;
    readonly sequence: number;
}
declare const MUTATIONS: readonly [
    "put",
    "delete",
    "increment",
    "unlink",
    "legacy-intent",
    "append"
];
interface Mutation {
    readonly type: (typeof MUTATIONS)[number];
    readonly key: Key;
    readonly value: Uint8Array;
    readonly ttlMs: number;
    readonly expiresAtMs: number;
}
interface Part {
    readonly id: string;
    readonly part: number;
}
interface Transaction extends Part {
    readonly participants: readonly number[];
}
interface Commit {
    readonly type: "commit";
    readonly claim: number;
    readonly isLegacy: boolean;
    readonly useReserve: boolean;
    readonly layoutEpoch: number;
    readonly indexEpoch: number;
    readonly pairsElements?: boolean | undefined;
    readonly checks: readonly Check[];
    readonly spans: readonly SpanCheck[];
    readonly writes: readonly Mutation[];
    readonly transaction: Transaction | undefined;
}
interface Resolve extends Part {
    readonly type: "resolve";
    readonly resolution: Resolution;
}
interface PartOperation extends Part {
    readonly type: "inquire" | "forget";
}
interface Configure {
    readonly type: "configure";
    readonly config: Config;
}
interface Import {
    readonly type: "import";
    readonly epoch: number;
    readonly items: readonly StoredItem[];
}
declare const SWEEPS: readonly [
    "backfill",
    "purge",
    "drop-entries",
    "trim",
    "trim-outbox"
];
interface Sweep extends Span {
    readonly type: "sweep";
    readonly task: (typeof SWEEPS)[number];
    readonly argument: number;
    readonly epoch: number;
}
type Operation = Commit | Resolve | PartOperation | Configure | Import | Sweep;
interface IndexEntry {
    readonly key: Key;
    readonly index: IndexConfig;
    readonly isUnique: boolean;
}
declare class UnindexableError extends RangeError {
}
interface ShardSpanCheck extends SpanCheck {
    readonly shard: number;
}
interface Plan {
    readonly checks: readonly Check[];
    readonly writes: readonly Mutation[];
    readonly spans?: readonly ShardSpanCheck[] | undefined;
    readonly layoutEpoch?: number | undefined;
    readonly indexEpoch?: number | undefined;
    readonly pairsElements?: boolean | undefined;
    readonly isRecorded?: boolean | undefined;
    readonly isLegacy?: boolean | undefined;
    readonly bypassesClaims?: boolean | undefined;
    readonly avoidsQueues?: boolean | undefined;
    readonly useReserve?: boolean | undefined;
    readonly backfill?: readonly {
        readonly entry: IndexEntry;
        readonly record: Key;
    }[] | undefined;
}
interface PlannedPart {
    readonly shard: number;
    readonly checks: readonly Check[];
    readonly spans: readonly SpanCheck[];
    readonly writes: readonly Mutation[];
}
interface Round {
    readonly startMs: number;
    inFlight: number;
}
interface Sender {
    flush(round: Round): void;
}
declare class Rounds {
    #private;
    constructor(clock: Clock);
    request(sender: Sender, isFull?: boolean): void;
    join(sender: Sender): void;
    returned(round: Round): void;
    close(): void;
}
interface LocalReplica {
    readonly leader: string | undefined;
    handle(kind: RequestKind, body: Uint8Array, isFromMember: boolean): Promise<Reply>;
}
interface Directory {
    servers(shard: number): readonly string[];
    local(shard: number): LocalReplica | undefined;
    nearby?(shard: number): string | undefined;
    refresh(): void;
}
interface Endpoint {
    readonly transport: Transport;
    readonly clock: Clock;
    readonly random: () => number;
    readonly storeId: string;
    readonly refusal?: (() => Error | undefined) | undefined;
    readonly causeOfDenial?: ((reason: string) => Error | undefined) | undefined;
}
type Serve = (call: WireCall, from: string) => Promise<Reply>;
declare class Network {
    #private;
    readonly self: string;
    readonly directory: Directory;
    readonly maxBytes: number;
    readonly causeOfDenial: Endpoint["causeOfDenial"];
    constructor(endpoint: Endpoint, directory: Directory, serve?: Serve);
    send(member: string, shard: number, kind: RequestKind, body: Uint8Array, isRelayed: boolean, signal?: AbortSignal): Promise<Reply>;
    probeLinks(shard: number, probe: Uint8Array): void;
    close(): void;
}
interface LinkParts {
    readonly name: string;
    readonly network: Network;
    readonly clock: Clock;
    readonly random: () => number;
    readonly closed: AbortSignal;
    isRemoved(shard: number): boolean;
}
declare class ShardLink {
    #private;
    readonly shard: number;
    constructor(parts: LinkParts, shard: number);
    close(): void;
    attempt(kind: RequestKind, body: Uint8Array, mayStayLocal?: boolean, isRelayed?: boolean): Promise<Reply>;
    request(kind: RequestKind, body: Uint8Array, deadlineMs: number, mayStayLocal?: boolean): Promise<Uint8Array>;
    requestNearby(kind: RequestKind, body: Uint8Array): Promise<Uint8Array | undefined>;
    pause(round: number): Promise<void>;
    errorOf(reply: Reply): KvError;
    uncertain(why: string, cause?: unknown): KvError;
}
declare class Batcher implements Sender {
    #private;
    progress: Progress;
    constructor(parts: LinkParts, link: ShardLink, rounds: Rounds);
    submit<Given extends Operation>(operation: Given, deadlineMs: number, signal?: AbortSignal): Promise<Outcome<Given["type"]>>;
    defer(operation: Operation): void;
    deferUnlock(operation: Operation, writes: readonly {
        readonly key: Key;
    }[]): Promise<Outcome>;
    unlock(target: Key | object): void;
    sendDeferred(): void;
    get isIdle(): boolean;
    close(): void;
    flush(round: Round): void;
}
type Target = Key | ScanRequest;
declare class ReadBatcher implements Sender {
    #private;
    constructor(parts: LinkParts, link: ShardLink, rounds: Rounds);
    read(target: Target, level: Level): Promise<Finding>;
    readAlone(target: Target, level: Level, seen?: Progress): Promise<{
        finding: Finding;
        progress: Progress;
    }>;
    flush(round: Round): void;
}
interface RouterParts {
    readonly name: string;
    readonly storeId: string;
    readonly network: Network;
    readonly clock: Clock;
    readonly random: () => number;
    readonly config: Config;
    readonly owner?: string | undefined;
}
interface Call {
    readonly deadlineMs: number;
    readonly signal: AbortSignal | undefined;
    readonly bookmark?: Bookmark | undefined;
}
interface Route {
    readonly link: ShardLink;
    readonly batcher: Batcher;
    readonly reads: ReadBatcher;
}
declare class Router implements LinkParts {
    #private;
    readonly name: string;
    readonly storeId: string;
    readonly network: Network;
    readonly clock: Clock;
    readonly random: () => number;
    readonly closed: AbortSignal;
    config: Config;
    constructor(parts: RouterParts);
    route(shard: number): Route;
    protected linkTo(shard: number): ShardLink;
    isRemoved(shard: number): boolean;
    adopt(config: Config): void;
    begin(signal?: AbortSignal, bookmark?: Bookmark): Call;
    newTransactionId(): string;
    describe(shard: number, freshness?: Freshness): Promise<Description & {
        config?: Config;
    }>;
    reroute(shard: number, used: Config, round: number, call: Call): Promise<void>;
    backOff(round: number, { signal }: Pick<Call, "signal">): Promise<void>;
    checkTime({ deadlineMs, signal }: Call, obstacle: string): void;
    seenOf(bookmark: Bookmark, shard: number): Progress;
    advance(bookmark: Bookmark, shard: number, progress: Progress): void;
    drain(): Promise<void>;
    close(reason: KvError): void;
    protected closeRoutes(reason: KvError): void;
}
declare class ClaimHolder {
    #private;
    id: number;
    queuedMs: number;
    constructor(router: Router);
    covers(parts: readonly PlannedPart[]): boolean;
    acquire(plan: Plan, parts: readonly PlannedPart[], call: Call): Promise<boolean>;
    release(): void;
}
interface ShardSpan extends Span {
    readonly shard: number;
}
declare function shardOf(layout: Layout, key: Key): number;
declare function shardSpansOf(layout: Layout, span: Span): ShardSpan[];
interface Found {
    readonly item: Item | undefined;
    readonly sequence: number;
    readonly nowMs: number;
}
interface Row {
    readonly key: Key;
    readonly item: Item;
    readonly nowMs: number;
}
interface Page$1 extends ShardSpan {
    readonly rows: readonly Row[];
    readonly sequence: number;
}
interface Scan {
    readonly spans: (layout: Layout) => readonly ShardSpan[];
    readonly limit: number;
    readonly reverse: boolean;
    readonly maxBytes?: number;
    readonly accepts?: (row: Row) => boolean;
}
interface Scanned {
    readonly rows: Row[];
    readonly mayContinue: boolean;
    readonly pages: readonly Page$1[];
    readonly layoutEpoch: number;
}
declare class ItemReader {
    #private;
    constructor(router: Router);
    get(key: Key, level: Level, call: Call): Promise<Found>;
    scan(scan: Scan, level: Level, call: Call): Promise<Scanned>;
    page(shard: number, request: ScanRequest, level: Level, call: Call): Promise<{
        page: Page$1;
        unread: Span | undefined;
    } | undefined>;
}
interface TransactionName {
    readonly id: string;
    readonly participants: readonly number[];
    readonly layoutEpoch?: number | undefined;
}
interface Decision {
    readonly outcome: Committed | Refusal;
    readonly part: PlannedPart;
}
declare class ParallelCommit {
    #private;
    constructor(router: Router);
    run(plan: Plan, parts: readonly PlannedPart[], claim: number, call: Call): Promise<Decision>;
    recover({ id, participants, layoutEpoch }: TransactionName, { deadlineMs, signal }: Call): Promise<Resolution>;
    decide(inquiries: readonly Promise<Outcome<"inquire">>[]): Promise<Resolution>;
    cleanUp({ id, participants }: TransactionName, parts: readonly number[], resolution: Resolution): void;
}
type CommitResult = Committed | FailedCheck;
interface FailedCheck {
    readonly status: "conflict";
    readonly check?: Check | undefined;
    readonly version?: number | undefined;
}
interface Contender {
    readonly claims: ClaimHolder;
    readonly keepsDeadline?: boolean;
    readonly known?: (key: Key) => Found | undefined;
}
type Settlement = "removed" | "replaced" | "kept";
declare class Committer {
    #private;
    readonly protocol: ParallelCommit;
    constructor(router: Router, items: ItemReader, resolveLegacyIntent: (key: Key, call: Call) => Promise<void>);
    partsOf(plan: Plan, config?: Config): PlannedPart[];
    commit(plan: Plan, given: Call, contender?: Contender): Promise<CommitResult>;
    settle(key: Key, item: Item, call: Call): Promise<Settlement>;
    removeOrphan(entry: Key, record: Key, item: Item | undefined, call: Call): Promise<void>;
    settleKey(key: Key, call: Call): Promise<void>;
}
declare class CommittedReader {
    #private;
    constructor(items: ItemReader, committer: Committer, isLegacy: boolean);
    get(key: Key, level: Level, call: Call): Promise<Found>;
    scan(given: Scan, level: Level, call: Call): Promise<Scanned>;
}
interface FeedRequest {
    readonly after: string | undefined;
    readonly startsNow: boolean;
    readonly reportsCurrent?: boolean;
    readonly prefix: Uint8Array;
    readonly signal: AbortSignal;
}
type FeedEvent = {
    readonly position: string;
} & (({
    readonly type: "put";
} & ReturnType<typeof entryOf>) | {
    readonly type: "delete";
    readonly key: Uint8Array;
} | {
    readonly type: "current";
});
interface Dialect {
    readonly isLegacy: boolean;
    mutationOf(write: CheckedWrite, key: Key): Mutation;
    viewOf?(key: Key, item: Item): Uint8Array;
}
declare class PlainCalls {
    #private;
    constructor(router: Router, reader: CommittedReader, committer: Committer, dialect: Dialect);
    get(key: Uint8Array, options: ReadCall): Promise<Entry | undefined>;
    range(page: PageRequest, options: ReadCall): Promise<Page>;
    write(given: readonly CheckedWrite[], options: WriteCall): Promise<Version>;
    increment(userKey: Uint8Array, amount: number, ttlMs: number | undefined, signal: AbortSignal | undefined): Promise<number>;
    restore({ key, value, expiresAtMs }: Entry, signal: AbortSignal | undefined): Promise<void>;
}
interface Query extends Span {
    readonly index: IndexConfig;
    readonly whole: Span;
    readonly limit: number;
    readonly reverse: boolean;
    spans(layout: Layout): readonly ShardSpan[];
}
interface QueryPage {
    readonly entries: (Entry & {
        readonly indexKey: IndexPart[];
    })[];
    readonly cursor?: string;
}
declare class Queries {
    #private;
    constructor(router: Router, items: ItemReader, reader: CommittedReader);
    plan(name: string, given: IndexQuery | undefined): Promise<Query>;
    page(name: string, given: IndexQuery | undefined, call: Call): Promise<QueryPage>;
}
interface ClientViewParts {
    readonly router: Router;
    readonly items: ItemReader;
    readonly committer: Committer;
    readonly guarantees: Guarantees;
    watch(prefix: Uint8Array, signal: AbortSignal): ReturnType<Kv["watch"]>;
}
declare const LEGACY: Dialect;
declare class ClientView {
    #private;
    readonly kv: Kv;
    constructor({ router, items, committer, guarantees, watch }: ClientViewParts);
    resolveIntent(key: Key, { signal }: Call): Promise<void>;
    resolveTransaction(id: string, signal: AbortSignal | undefined): Promise<"committed" | "aborted">;
    recover(signal: AbortSignal): Promise<void>;
    close(): Promise<void>;
}
interface SnapshotParts {
    readonly router: Router;
    readonly committer: Committer;
    readonly guarantees: Guarantees;
    readonly isMember: boolean;
}
declare class Snapshot {
    #private;
    readonly kv: Kv;
    readonly takenAtMs: number;
    readonly expiresAtMs: number;
    static open(parts: SnapshotParts, lifetimeMs: number, given: AbortSignal | undefined): Promise<Snapshot>;
    private constructor();
    query(index: string, query: IndexQuery | undefined, signal: AbortSignal | undefined): Promise<QueryPage>;
}
interface RaftStoreParts extends Endpoint {
    readonly name: string;
    readonly config: Config;
    readonly guarantees: Guarantees | undefined;
    readonly directory: Directory;
    shardKv(shard: number): Kv | undefined;
    onProblem(problem: string): void;
    readonly owner?: string | undefined;
    readonly serve?: Serve;
}
declare class RaftStore {
    #private;
    readonly router: Router;
    readonly items: ItemReader;
    readonly reader: CommittedReader;
    readonly committer: Committer;
    readonly queries: Queries;
    readonly spareControllers: AbortController[];
    readonly calls: PlainCalls;
    constructor(parts: RaftStoreParts);
    get closed(): AbortSignal;
    get clientView(): ClientView;
    openKv(onClose: () => void): Kv;
    transactions(encoding: Encoding): BackendTransactions<Encoding>;
    resolveTransaction(id: string, signal: AbortSignal | undefined): Promise<"committed" | "aborted">;
    increment(key: Uint8Array, amount: number, options: {
        readonly ttlMs?: number | undefined;
        readonly signal?: AbortSignal | undefined;
    }): Promise<number>;
    query(index: string, query: IndexQuery | undefined, signal: AbortSignal | undefined): ReturnType<Queries["page"]>;
    changes(request: FeedRequest): AsyncGenerator<FeedEvent>;
    snapshot(lifetimeMs: number, signal: AbortSignal | undefined): Promise<Snapshot>;
    close(why: string): Promise<void>;
}
export { IndexConfig as A, Span as C, spanOf as D, restOf as E, StoreIndex as F, checkIndex as I, checkConfig as M, Definition as N, userKeyOf as O, STORE_NAME as P, SPACE as S, dataKey as T, StoredItem as _, FeedRequest as a, utf8 as b, shardSpansOf as c, Commit as d, Transaction as f, Item as g, RequestKind as h, FeedEvent as i, Layout as j, Config as k, Router as l, Reply as m, RaftStoreParts as n, TransactionName as o, Swept as p, LEGACY as r, shardOf as s, RaftStore as t, UnindexableError as u, encodeItem as v, after as w, Key as x, NOTHING as y };
