import { a as CommitOptions, i as dropIndex, n as IndexChange, o as commit, r as IndexOptions, t as Index } from "./stored-index-B36c1W3E.js";
import { CodedError } from "@ds/internal";
import { Journal, JournalRecord } from "@ds/journal";
import { Change, Entry, Kv } from "@ds/kv";
type IndexErrorCode = "INDEX_INVALID_QUERY" | "INDEX_QUERY_LIMIT" | "INDEX_INVALID_VALUE" | "INDEX_INVALID_COORDINATE" | "INDEX_TOO_LARGE" | "INDEX_INVALID_SCHEMA" | "INDEX_INVALID_FILE" | "INDEX_INEXACT_VALUE" | "INDEX_MISMATCH" | "INDEX_SOURCE_CHANGED" | "INDEX_BUSY" | "INDEX_DROPPED" | "INDEX_FORMAT" | "INDEX_CORRUPT" | "INDEX_MISSING_PEER";
interface IndexErrorOptions extends ErrorOptions {
    readonly offset?: number | undefined;
}
declare class IndexError extends CodedError<IndexErrorCode> {
    protected static override readonly codePrefix = "INDEX_";
    override readonly name = "IndexError";
    readonly offset: number | undefined;
    constructor(code: IndexErrorCode, message: string, options?: IndexErrorOptions);
}
interface FollowerOptions<Value, Id, Item> {
    readonly into: Index<Value, Id>;
    readonly once?: boolean | undefined;
    readonly onCurrent?: (() => void) | undefined;
    readonly onInvalid?: ((error: unknown, item: Item) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface FollowJournalOptions<Value, Id = string> extends FollowerOptions<Value, Id, JournalRecord> {
    readonly map: (record: JournalRecord) => Iterable<IndexChange<Value, Id>> | undefined;
    readonly category?: string | undefined;
    readonly consumer?: string | undefined;
}
declare function followJournal<Value, Id = string>(journal: Pick<Journal<never>, "read" | "checkpoint" | "moveCheckpoint">, options: FollowJournalOptions<Value, Id>): Promise<void>;
interface FollowKvOptions<Value, Id = string, V = Uint8Array, K = Uint8Array> extends FollowerOptions<Value, Id, Entry<V | undefined, K>> {
    readonly prefix: string | Uint8Array;
    readonly map?: ((entry: Entry<V, K>) => Value | undefined) | undefined;
    readonly flatMap?: ((entry: Entry<V, K>) => Iterable<{
        readonly id: Id;
        readonly value: Value;
    }>) | undefined;
}
declare function followKv<Value, Id = string, V = Uint8Array, K = Uint8Array>(kv: Pick<Kv<V, K>, "watch">, options: FollowKvOptions<Value, Id, V, K>): Promise<void>;
interface ChangeFeedSource<V, K> {
    changes(options: {
        readonly after: string | undefined;
        readonly prefix: string | Uint8Array;
        readonly reportCurrent: true;
        readonly signal: AbortSignal;
    }): AsyncIterable<Change<V, K> & {
        readonly position: string;
    }>;
}
interface FollowStoreOptions<Value, Id = string, V = Uint8Array, K = Uint8Array> extends Omit<FollowKvOptions<Value, Id, V, K>, "prefix"> {
    readonly prefix?: string | Uint8Array | undefined;
}
declare function followStore<Value, Id = string, V = Uint8Array, K = Uint8Array>(store: ChangeFeedSource<V, K>, options: FollowStoreOptions<Value, Id, V, K>): Promise<void>;
export { type ChangeFeedSource, type CommitOptions, type FollowJournalOptions, type FollowKvOptions, type FollowStoreOptions, type FollowerOptions, type Index, type IndexChange, IndexError, type IndexErrorCode, type IndexErrorOptions, type IndexOptions, commit, dropIndex, followJournal, followKv, followStore };
