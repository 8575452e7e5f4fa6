import { n as configureShards, r as initialConfig } from "./shard-work-BSHLua8d.js";
import { A as IndexConfig, C as Span, I as checkIndex, M as checkConfig, N as Definition, P as STORE_NAME, a as FeedRequest, d as Commit, f as Transaction$1, g as Item, h as RequestKind, i as FeedEvent, j as Layout, k as Config, l as Router, m as Reply, n as RaftStoreParts, p as Swept, t as RaftStore, u as UnindexableError, x as Key } from "./raft-store-CwfiZtJF.js";
import { i as RaftStoreHandle, m as auditIndexes, n as IncrementOptions } from "./api-CbkkWGeP.js";
import { Waiters } from "@ds/internal";
import { BackendSnapshot, Entry, Input, Kv } from "@ds/kv";
import { IndexPart, IndexQuery } from "@ds/shard";
import { DistributedTransactions, Encoding } from "@ds/txn";
import { Clock } from "@ds/clock";
import { Transport } from "@ds/transport";
import { Journal } from "@ds/journal";
import { ApplyResult, CommittedEntry, KvStateMachine, KvStateMachineSnapshot, RaftNode, StateMachine } from "@ds/raft";
import { KeyValueStore, Reader, Transaction } from "@ds/storage";
import { RaftGroups } from "@ds/raft/kv";
type AlterationPhase = "indexing" | "copying" | "cleaning";
interface Alteration {
    readonly former: Definition;
    readonly target: Definition;
    readonly isCommitted?: boolean | undefined;
    readonly resume?: {
        readonly pass: readonly number[];
        readonly key: string;
    } | undefined;
    readonly offsets?: readonly number[] | undefined;
}
interface AlteredStore {
    readonly definition: Definition;
    readonly shards: readonly unknown[];
    readonly config?: Config | undefined;
    readonly pending?: Config | undefined;
}
interface ProgressRecord {
    readonly current: AlteredStore & {
        readonly alteration: Alteration;
    };
    update(edit: <S extends AlteredStore>(record: S, alteration: Alteration) => S): Promise<void>;
    report(phase: AlterationPhase, keys?: number, point?: Pick<Alteration, "resume">): Promise<void>;
}
declare class Driver {
    #private;
    constructor(store: RaftStore, record: ProgressRecord, signal: AbortSignal);
    prepare(): Promise<void>;
    finish(): Promise<void>;
    drainLogs(sources: Layout, target: Layout): Promise<void>;
}
interface Closable {
    close(): Promise<void>;
}
interface CutSource<Snapshot> {
    readonly router: Router;
    snapshotOf(shard: number, signal: AbortSignal): Promise<Snapshot>;
}
interface StoreCut<Snapshot> {
    readonly snapshots: readonly Snapshot[];
    readonly layout: Layout;
    shardOf(userKey: Uint8Array): number;
}
interface Cut<Snapshot, JournalSnapshot> {
    readonly stores: readonly StoreCut<Snapshot>[];
    readonly journal: JournalSnapshot | undefined;
    readonly pausedMs: number;
}
declare function takeCut<Snapshot extends Closable, JournalSnapshot extends Closable = never>(sources: readonly CutSource<Snapshot>[], signal: AbortSignal, snapshotJournal?: (signal: AbortSignal) => Promise<JournalSnapshot>): Promise<Cut<Snapshot, JournalSnapshot>>;
declare function flushAllOutboxes(router: Router, signal: AbortSignal): Promise<void>;
declare function dropAfterRelay(router: Router, drop: () => Promise<void>, signal: AbortSignal): Promise<string[]>;
type AnyHandle = RaftStoreHandle<unknown, Input>;
interface HandleParts {
    readonly name: string;
    readonly encoding: Encoding;
    readonly clock: Clock;
    readonly onAttempt?: (tx: object) => void;
    readonly feedError?: (error: unknown) => unknown;
}
type Transactions = Pick<DistributedTransactions<Encoding>, "run">;
interface StoreAccess {
    readonly closed: AbortSignal;
    openKv(onClose: () => void): Kv;
    transactions(encoding: Encoding): Transactions | Promise<Transactions>;
    resolveTransaction(id: string, signal: AbortSignal | undefined): Promise<"committed" | "aborted">;
    increment(key: Uint8Array, amount: number, options: IncrementOptions): Promise<number>;
    query(index: string, query: IndexQuery | undefined, signal: AbortSignal | undefined): Promise<{
        entries: (Entry & {
            readonly indexKey: IndexPart[];
        })[];
        cursor?: string;
    }>;
    changes(request: FeedRequest): AsyncGenerator<FeedEvent>;
    snapshot?(lifetimeMs: number, signal: AbortSignal | undefined): Promise<SnapshotAccess> | undefined;
}
interface SnapshotAccess extends Pick<StoreAccess, "query"> {
    readonly kv: Kv;
    readonly takenAtMs: number;
    readonly expiresAtMs: number;
}
declare function openHandle(access: StoreAccess, parts: HandleParts): AnyHandle;
interface StoreRights {
    readonly owner: string;
    readonly read: readonly string[];
    readonly write: readonly string[];
    seal(scope: string, id: number): number;
    unseal(scope: string, sealed: number): number;
    mayWriteStream(stream: string): boolean;
    mayAppendTo(name: string): boolean;
    mayComplete(name: string): boolean;
    deny(action: string): string;
}
interface OutboxEntry {
    readonly timeMs: number;
    readonly payload: Uint8Array;
}
interface OutboxBounds {
    start: number;
    end: number;
}
declare class ExpiringItems {
    #private;
    get(key: Key): Item | undefined;
    remember(key: Key, { version, expiresAtMs, isLegacyIntent }: Item): void;
    forget(key: Key): void;
    clear(): void;
}
interface Footprint {
    readonly reads: readonly Key[];
    readonly spans: readonly Span[];
    readonly writes: readonly Key[];
}
interface Prepared {
    readonly key: Key;
    readonly transaction: Transaction$1;
    readonly commit: Commit;
    readonly footprint: Footprint;
    readonly version: number;
    readonly timeMs: number;
}
declare class Locks {
    #private;
    readonly prepared: Map<Key, Prepared>;
    get isEmpty(): boolean;
    add(prepared: Prepared): void;
    remove(prepared: Prepared): void;
    writersOf(target: Key | Span): Prepared[];
    conflictsWith({ reads, spans, writes }: Footprint, id?: string): boolean;
}
declare class Outbox implements OutboxBounds {
    #private;
    start: number;
    end: number;
    load(reader: Reader): void;
    append(changes: Transaction, payload: Uint8Array, timeMs: number): void;
    save(changes: Transaction): void;
    entriesFrom(reader: Reader, offset: number): Generator<OutboxEntry>;
    trim(changes: Transaction, offset: number): Swept;
}
interface Counters {
    sequence: number;
    logStart: number;
    logEnd: number;
    mayExpire: boolean;
    mayHaveLegacyIntents: boolean;
}
type ShardEvent = {
    readonly key: Key;
    readonly item: Item | undefined;
} | "reset";
interface Row {
    readonly key: Key;
    readonly item: Item;
    readonly stored: Uint8Array;
}
declare class ShardState {
    #private;
    readonly shard: number;
    config: Config | undefined;
    localIndexes: readonly IndexConfig[];
    globalIndexes: readonly IndexConfig[];
    counters: Counters;
    locks: Locks;
    readonly outbox: Outbox;
    readonly expiring: ExpiringItems;
    lastDeletion: number;
    nextExpiryMs: number;
    ttlWrites: number;
    events: ShardEvent[] | undefined;
    constructor(shard: number);
    load(reader: Reader): void;
    saveCounters(changes: Transaction): void;
    configure(changes: Transaction, config: Config, timeMs: number): void;
    item(reader: Reader, key: Key): Item | undefined;
    rows(reader: Reader, { lower, upper }: Span, reverse?: boolean): Generator<Row>;
    isOwnRow({ key, item }: Pick<Row, "key" | "item">): boolean;
    write(changes: Transaction, key: Key, item: Item | undefined, timeMs: number): void;
    store(changes: Transaction, key: Key, item: Item | undefined, known?: Item): Uint8Array | undefined;
    putEntry(changes: Transaction, entry: Key, record: Key, version: number): void;
    footprintOf(reader: Reader, commit: Commit): Footprint;
}
declare class ShardMachine implements StateMachine {
    #private;
    readonly acceptsViews = true;
    readonly isRestoreInterruptible = true;
    readonly state: ShardState;
    visibleSequence: number;
    isSettled: boolean;
    isApplying: boolean;
    onApplied: (events: readonly ShardEvent[]) => void;
    private constructor();
    static open(store: KeyValueStore, shard: number, clock: Clock): Promise<ShardMachine>;
    get reader(): KvStateMachine;
    get appliedIndex(): number;
    get appliedTerm(): number;
    get isLowOnSpace(): boolean;
    opened(node: RaftNode, clock: Clock): void;
    snapshotBytes(): number;
    probeSpace(): void;
    isDeletion(command: Uint8Array): boolean;
    isCostly(command: Uint8Array): boolean;
    apply(entries: readonly CommittedEntry[]): Promise<readonly ApplyResult[]>;
    sync(): Promise<number>;
    snapshot(): KvStateMachineSnapshot;
    restore(...[position, chunks]: Parameters<StateMachine["restore"]>): Promise<void>;
    close(): Promise<void>;
}
interface SnapshotRequest {
    readonly id: string;
    readonly lifetimeMs: number;
}
interface ShardView extends Pick<ShardMachine, "state" | "visibleSequence"> {
    readonly reader: Reader;
}
interface Pinned extends ShardView {
    readonly reader: KvStateMachineSnapshot;
    readonly timeMs: number;
    readonly endsAtMs: number;
    leaseEndsAtMs: number;
}
declare class Pins {
    #private;
    get size(): number;
    add({ id, lifetimeMs }: SnapshotRequest, machine: ShardMachine, timeMs: number, nowMs: number): Pinned;
    renew(id: string, nowMs: number): Pinned | undefined;
    release(id: string): void;
    expire(nowMs: number): void;
}
interface ShardServerParts {
    readonly node: RaftNode;
    readonly machine: ShardMachine;
    readonly clock: Clock;
    readonly unconfirmedMs?: (() => number) | undefined;
    readonly maxBytes: number;
}
declare class ShardServer {
    #private;
    readonly node: RaftNode;
    readonly machine: ShardMachine;
    readonly waiters: Waiters;
    readonly pins: Pins;
    leader: string | undefined;
    busy: number;
    isClosed: boolean;
    relayedEnd: number;
    constructor({ node, machine, clock, unconfirmedMs, maxBytes }: ShardServerParts);
    confirmedMs(): number;
    get isLeader(): boolean;
    get outbox(): {
        readonly entries: number;
        readonly stalledMs: number;
    } | undefined;
    handle(kind: RequestKind, body: Uint8Array, isFromMember: boolean): Promise<Reply>;
    tick(): void;
    close(): void;
    confirm(): Promise<unknown>;
    until(ms: number, holds: () => boolean): Promise<boolean>;
    settled(): Promise<void>;
}
type RelayJournal = Pick<Journal<never>, "append" | "read" | "retain">;
interface HostedRaftStoreParts extends Omit<RaftStoreParts, "serve"> {
    readonly clock: Clock;
    readonly clientTransport: Transport | undefined;
    rightsOf?(client: string): StoreRights | undefined;
    servers(): readonly ShardServer[];
    installedConfig?(): Config | undefined;
    absenceOf(shard: number): string;
    readonly journal: (() => RelayJournal) | undefined;
}
declare class HostedRaftStore {
    #private;
    readonly store: RaftStore;
    isStopping: boolean;
    constructor(parts: HostedRaftStoreParts);
    get isBusy(): boolean;
    tick(): void;
    close(why: string): Promise<void>;
}
interface ShardParts {
    readonly groups: RaftGroups;
    readonly group: string;
    readonly shard: number;
    readonly members: readonly string[];
    readonly incarnation?: number | undefined;
    readonly clock: Clock;
    readonly unconfirmedMs?: (() => number) | undefined;
    readonly maxMessageBytes: number;
}
interface ShardReplica {
    readonly kv: Kv;
    readonly node: RaftNode;
    readonly server: ShardServer;
    salvage(): Promise<BackendSnapshot>;
    close(): Promise<void>;
}
declare function openShard(parts: ShardParts): Promise<ShardReplica>;
interface UniqueEntry {
    readonly index: string;
    readonly key: Uint8Array;
}
declare function uniqueEntriesOf(definition: Definition, release: number): (key: Uint8Array, value: Uint8Array | undefined) => UniqueEntry[];
declare function codeOf(error: unknown): unknown;
declare function messageOf(error: unknown): string;
declare function isTransient(error: unknown): boolean;
declare function within(clock: Clock, ms: number, outer: AbortSignal | undefined, work: (signal: AbortSignal) => Promise<unknown>): Promise<boolean>;
export { type Config, type CutSource, Driver, HostedRaftStore, RaftStore, STORE_NAME, type ShardServer, type StoreAccess, type StoreRights, UnindexableError, type UniqueEntry, auditIndexes, checkConfig, checkIndex, codeOf, configureShards, dropAfterRelay, flushAllOutboxes, initialConfig, isTransient, messageOf, openHandle, openShard, takeCut, uniqueEntriesOf, within };
