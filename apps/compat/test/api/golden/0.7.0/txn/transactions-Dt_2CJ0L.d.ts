import { CodedError } from "@ds/internal";
import { Clock } from "@ds/clock";
import { Kv, KvProblem } from "@ds/kv";
import { KeyValueStore } from "@ds/storage";
type TxnErrorCode = "TXN_CONFLICT" | "TXN_DEADLOCK" | "TXN_DUPLICATE" | "TXN_TIMEOUT" | "TXN_ENDED" | "TXN_NESTED" | "TXN_TOO_LARGE" | "TXN_UNCERTAIN" | "TXN_UNAVAILABLE" | "TXN_UNSUPPORTED" | "TXN_FOREIGN_WRITE" | "TXN_INVALID_VALUE" | "TXN_CORRUPT" | "TXN_FAILED" | "TXN_CLOSED";
interface TxnErrorOptions extends ErrorOptions {
    readonly keys?: readonly (string | Uint8Array)[] | undefined;
    readonly id?: string | undefined;
    readonly attempts?: number | undefined;
}
declare class TxnError extends CodedError<TxnErrorCode> {
    protected static override readonly codePrefix: string;
    override readonly name = "TxnError";
    readonly keys: readonly (string | Uint8Array)[];
    readonly id: string | undefined;
    attempts: number | undefined;
    readonly mayHaveCommitted: boolean;
    constructor(code: TxnErrorCode, message: string, options?: TxnErrorOptions);
}
type Isolation = "serializable" | "snapshot" | "read-committed" | "two-phase-locking";
type Encoding = "bytes" | "text" | "json";
type Json = any;
type ValueOf<E extends Encoding> = {
    bytes: Uint8Array;
    text: string;
    json: Json;
}[E];
type KeyOf<E extends Encoding> = {
    bytes: Uint8Array;
    text: string;
    json: string;
}[E];
interface RangeOptions {
    readonly gt?: string | Uint8Array | undefined;
    readonly gte?: string | Uint8Array | undefined;
    readonly lt?: string | Uint8Array | undefined;
    readonly lte?: string | Uint8Array | undefined;
    readonly prefix?: string | Uint8Array | undefined;
    readonly limit?: number | undefined;
    readonly reverse?: boolean | undefined;
}
interface Entry<E extends Encoding = "bytes"> {
    readonly key: KeyOf<E>;
    readonly value: ValueOf<E>;
    readonly expiresAtMs?: number;
}
interface Transaction<E extends Encoding = "bytes"> {
    readonly attempt: number;
    readonly signal: AbortSignal;
    get(key: string | Uint8Array): Promise<ValueOf<E> | undefined>;
    range(options?: RangeOptions): Promise<Entry<E>[]>;
    put(key: string | Uint8Array, value: ValueOf<E>): Promise<void>;
    delete(key: string | Uint8Array): Promise<void>;
}
type IndexPart = null | boolean | number | bigint | string | Date | Uint8Array;
type IndexKey = IndexPart | readonly IndexPart[];
interface IndexQuery extends Pick<RangeOptions, "limit" | "reverse"> {
    readonly eq?: IndexKey | undefined;
    readonly prefix?: IndexKey | undefined;
    readonly gt?: IndexKey | undefined;
    readonly gte?: IndexKey | undefined;
    readonly lt?: IndexKey | undefined;
    readonly lte?: IndexKey | undefined;
}
interface IndexEntry<E extends Encoding = "bytes"> extends Entry<E> {
    readonly indexKey: IndexPart[];
}
interface DistributedTransaction<E extends Encoding = "bytes"> extends Transaction<E> {
    put(key: string | Uint8Array, value: ValueOf<E>, options?: {
        readonly ttlMs?: number | undefined;
        readonly keepTtl?: boolean | undefined;
    }): Promise<void>;
    query(index: string, query?: IndexQuery): Promise<IndexEntry<E>[]>;
}
interface SerialTransaction<E extends Encoding = "bytes"> {
    get(key: string | Uint8Array): ValueOf<E> | undefined;
    range(options?: RangeOptions): Entry<E>[];
    put(key: string | Uint8Array, value: ValueOf<E>): void;
    delete(key: string | Uint8Array): void;
}
interface SerialOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
}
interface RunOptions extends SerialOptions {
    readonly isolation?: Isolation | undefined;
    readonly maxAttempts?: number | undefined;
}
interface CommonOptions<E extends Encoding = "bytes"> extends Omit<RunOptions, "signal"> {
    readonly encoding?: E | undefined;
    readonly maxBytes?: number | undefined;
    readonly asyncContext?: boolean | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface LocalOptions<E extends Encoding = "bytes"> extends CommonOptions<E> {
    readonly store: KeyValueStore;
}
interface DistributedOptions<E extends Encoding = "bytes"> extends CommonOptions<E> {
    readonly kv: Kv;
    readonly recoveryMs?: number | undefined;
}
interface RecoverOptions extends SerialOptions {
    readonly retentionMs?: number | undefined;
}
interface TransactionsStatus {
    readonly state: "open" | "failed" | "closed";
    readonly active: number;
    readonly committed: number;
    readonly failed: number;
    readonly conflicts: number;
    readonly deadlocks: number;
    readonly retries: number;
}
interface LocalStatus extends TransactionsStatus {
    readonly syncs: number;
    readonly versionedKeys: number;
    readonly graphNodes: number;
    readonly lockOwners: number;
}
interface Transactions<E extends Encoding = "bytes"> extends AsyncDisposable {
    run<T>(body: (tx: Transaction<E>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    status(): TransactionsStatus;
    close(): Promise<void>;
}
interface LocalTransactions<E extends Encoding = "bytes"> extends Transactions<E> {
    serial<T>(body: (tx: SerialTransaction<E>) => T, options?: SerialOptions): Promise<T>;
    status(): LocalStatus;
}
interface DistributedTransactions<E extends Encoding = "bytes"> extends Transactions<E> {
    readonly kv: Kv;
    run<T>(body: (tx: DistributedTransaction<E>) => T | PromiseLike<T>, options?: RunOptions): Promise<T>;
    status(): TransactionsStatus & {
        readonly problems?: readonly KvProblem[];
    };
    resolve(id: string, options?: SerialOptions): Promise<"committed" | "aborted">;
    recover(options?: RecoverOptions): Promise<{
        intents: number;
        records: number;
    }>;
}
export { ValueOf as C, TxnErrorOptions as E, TransactionsStatus as S, TxnErrorCode as T, RunOptions as _, Encoding as a, Transaction as b, IndexPart as c, KeyOf as d, LocalOptions as f, RecoverOptions as g, RangeOptions as h, DistributedTransactions as i, IndexQuery as l, LocalTransactions as m, DistributedOptions as n, Entry as o, LocalStatus as p, DistributedTransaction as r, IndexEntry as s, CommonOptions as t, Isolation as u, SerialOptions as v, TxnError as w, Transactions as x, SerialTransaction as y };
