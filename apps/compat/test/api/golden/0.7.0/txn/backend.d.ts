import { _ as RunOptions, a as Encoding, r as DistributedTransaction, t as CommonOptions, u as Isolation } from "./transactions-Dt_2CJ0L.js";
type Key = string;
interface Span {
    readonly lower: Key;
    readonly upper: Key | undefined;
}
type Maybe<T> = T | Promise<T>;
type Value = Uint8Array | undefined;
type Row = readonly [
    key: Key,
    value: Uint8Array
];
interface Expiring {
    readonly expiresAtMs?: number | undefined;
}
interface Scan {
    readonly span: Span;
    readonly limit: number;
    readonly reverse: boolean;
}
type IndexRow = readonly [
    key: Key,
    value: Uint8Array,
    indexKey: readonly unknown[]
];
interface IndexRequest extends Pick<Scan, "limit" | "reverse"> {
    readonly index: string;
    readonly bounds: object;
}
interface JournalAppend {
    readonly writes: readonly {
        readonly stream: string;
        readonly records: readonly {
            readonly type: string;
        }[];
    }[];
    readonly orderKey?: string | undefined;
    readonly once?: string | undefined;
}
interface Attempt {
    readonly queuedMs?: number;
    prepareSerial?(): Promise<void> | undefined;
    get(key: Key): Maybe<Value>;
    range(scan: Scan): Maybe<Row[]>;
    query?(request: IndexRequest): Promise<IndexRow[]>;
    queryPage?(request: IndexRequest): Promise<{
        rows: IndexRow[];
        cursor?: string;
    }>;
    write(key: Key, value: Value): Maybe<void>;
    writeExpiring?(key: Key, value: Uint8Array, ttlMs: number): void;
    writeKeepingTtl?(key: Key, value: Uint8Array, ttlMs: number | undefined): void;
    append?(request: JournalAppend): number;
    claimOnce?(name: string): Promise<void>;
    commit(): Maybe<void>;
    rollback(): Maybe<void>;
    abort(reason: unknown): void;
    end?(reason?: unknown): void;
}
interface AttemptContext {
    readonly isolation: Isolation;
    readonly attempt: number;
    readonly age: number;
    readonly deadlineMs: number;
    readonly previous: Attempt | undefined;
}
interface Backend {
    readonly maxKeyBytes: number;
    readonly maxValueBytes: number;
    readonly concurrentCalls: boolean;
    begin(context: AttemptContext): Attempt;
}
interface BackendTransactions<E extends Encoding> {
    run<T>(body: (tx: DistributedTransaction<E>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    close(): Promise<void>;
}
declare function runOnBackend<E extends Encoding>(backend: Backend, options: CommonOptions<E>): BackendTransactions<E>;
export { type Attempt, type AttemptContext, type Backend, BackendTransactions, type Expiring, type IndexRequest, type IndexRow, type JournalAppend, type Row, type Scan, type Value, runOnBackend };
