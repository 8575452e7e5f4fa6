/**
 * What happened, in one order: records are appended to streams, and never changed.
 *
 * A store keeps what is; a journal keeps what led there. Event sourcing, sagas, queues and change
 * capture ask the same of it, so each of them runs on every journal: embedded in an ordered store,
 * on PostgreSQL, or in another process.
 *
 * Rules every journal keeps, checked by `@ds/journal/conformance`:
 *  1. An append is whole or not at all, whatever number of streams it writes to. It resolves when
 *     it would survive a power cut.
 *  2. The records of a stream have the versions 1, 2, 3 and so on, without a gap.
 *  3. All records have one order, that of their positions. A reader that has seen a position never
 *     finds a record before it that it has not seen, however long an append takes. Positions grow,
 *     and may leave numbers out.
 *  4. An append with an expected version is refused with `JOURNAL_CONFLICT` unless the stream has
 *     that version at the commit. Of two that expect the same, one is refused.
 *  5. A stream holds a record's id once. An append leaves out the records whose id the stream has,
 *     and expects no version of a stream to which nothing is left to add. So what is tried again
 *     after an uncertain end happens once, unless retention or a deletion has removed some of it
 *     meanwhile: what is gone is new again.
 *  6. `with` reads and changes the caller's own data in the same commit: both are there, or
 *     neither. Nobody writes between its reads and the commit. It is not called when no record is
 *     new. What it throws, the append rejects with, and nothing has changed.
 *  7. Reading gives pages in order, and what a stream had when it was asked for. With `follow` it
 *     goes on with what is appended, each record once, and waits when there is none.
 *  8. A reader that asks for what was removed gets `JOURNAL_REMOVED`, and not the records after it.
 *     Whoever reads a category, or everything, is told of a deleted stream by a record of the type
 *     `'$deleted'`, for at least 30 days and until the followers with a checkpoint have read it.
 *     After that only those are refused who have seen something from before it.
 *  9. A follower's checkpoint moves only from where it is, alone or in one commit with own data.
 *     Retention removes nothing that a follower with a checkpoint has still to read.
 * 10. Bad input is a `TypeError` or a `RangeError`, and changes nothing.
 * 11. After `close`: `JOURNAL_CLOSED`, also for readers that wait. `close` is idempotent, and lets
 *     appends that are under way end.
 */
import type { Transaction } from '@ds/storage';

/** The type of the record that says to followers that a stream was deleted. */
export const DELETED = '$deleted';

/** How long a record of that type is kept at least. */
export const DELETED_KEPT_MS: number = 30 * 24 * 3_600_000;

/** A record to be appended. */
export interface NewRecord {
  /** What happened, as a word: `'order-placed'`. 1 to 128 bytes; none begins with `$`. */
  readonly type: string;
  /** What JSON can hold, or a Uint8Array. It is read as it was written. @default null */
  readonly data?: unknown;
  /** Facts about the record that are not part of it, such as `correlationId`; as `data`. */
  readonly metadata?: Readonly<Record<string, unknown>> | undefined;
  /** Names the record within its stream, so that it is stored once. 1 to 128 bytes. */
  readonly id?: string | undefined;
}

export interface StreamWrite {
  /**
   * 1 to 256 bytes, as in `'order/17'`: what stands before the first `/` is the stream's category.
   * A name without one belongs to no category. An append names a stream once.
   */
  readonly stream: string;
  readonly records: readonly NewRecord[];
  /**
   * The version that the stream must have: 0 for "there is none yet", `'exists'` for any but 0.
   * @default any
   */
  readonly expectedVersion?: number | 'exists' | undefined;
}

export interface AppendOptions<Tx = Transaction> {
  /**
   * See rule 6. Synchronous where the journal is embedded. It changes nothing else: when the store
   * had no room for all that was to be committed together, it is called again.
   */
  readonly with?: ((tx: Tx) => void) | undefined;
  /** Gives up waiting. The append may take effect all the same. */
  readonly signal?: AbortSignal | undefined;
}

/** What an append came to. */
export interface Appended {
  /** The position of the last record; of the earlier one where all records were known. */
  readonly position: number;
  /** For each write the version of its last record, be it new or known. */
  readonly versions: readonly number[];
  /** How many records were new. */
  readonly added: number;
}

/** A record as it is read. */
export interface JournalRecord {
  readonly position: number;
  readonly stream: string;
  readonly version: number;
  readonly type: string;
  readonly data: unknown;
  readonly metadata: Readonly<Record<string, unknown>> | undefined;
  readonly id: string | undefined;
  /** Wall time of the append in ms; never less than that of the record before. */
  readonly recordedAt: number;
}

/** What a stream keeps of its past; the newest record stays in any case. */
export interface Retention {
  readonly maxRecords?: number | undefined;
  readonly maxBytes?: number | undefined;
  readonly maxAgeMs?: number | undefined;
  /** Nothing before this version, as where a snapshot stands for all that led to it. */
  readonly fromVersion?: number | undefined;
}

/** A follower has handled what lies between two positions. */
export interface CheckpointUpdate {
  /** Its checkpoint so far, 0 for a new one. */
  readonly from: number;
  /** Its next one; 0 forgets the follower. */
  readonly to: number;
  /** What it reads, so that it holds back no others. @default all records */
  readonly category?: string | undefined;
}

/** Without a stream and a category: all records. */
export interface ReadOptions {
  readonly stream?: string | undefined;
  readonly category?: string | undefined;
  /**
   * Only what comes after: a version where `stream` is given, else a position.
   * @default everything that is kept
   */
  readonly after?: number | undefined;
  /** Only what comes before; counted as `after` is. */
  readonly before?: number | undefined;
  /** Only what was appended at this wall time, in ms, or later. Not together with `after`. */
  readonly sinceMs?: number | undefined;
  /** From the last record to the first. @default false */
  readonly reverse?: boolean | undefined;
  /** At most this many records. @default no limit */
  readonly limit?: number | undefined;
  /** Go on with what is appended later. Not together with `reverse`, `before`. @default false */
  readonly follow?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** `Tx` is what `with` gets: a transaction of the same store, or a client of the same database. */
export interface Journal<Tx = Transaction> extends AsyncDisposable {
  /**
   * Whose data `with` changes: the store, or the pool. Null where `with` does not work. It lets
   * whoever keeps data beside a journal refuse one that lies elsewhere.
   */
  readonly store?: object | null | undefined;
  /** See rules 1 to 6. */
  append(writes: readonly StreamWrite[], options?: AppendOptions<Tx>): Promise<Appended>;
  /** Pages of records, none of them empty. Leave the loop by `break`, which frees what it holds. */
  read(options?: ReadOptions): AsyncIterable<readonly JournalRecord[]>;
  /** The version of a stream; 0 where there is none. */
  head(stream: string): Promise<number>;
  /** Removes a stream for good, if there is one. Its name may begin again, at version 1. */
  deleteStream(stream: string): Promise<void>;
  /**
   * Removes a stream's oldest records, as far as its limits ask for it and every follower with a
   * checkpoint has handled them. Resolves to how many are gone.
   */
  retain(stream: string, retention: Retention): Promise<number>;
  /** The position up to which a follower has handled all records; 0 for a new one. */
  checkpoint(follower: string): Promise<number>;
  /**
   * Moves a checkpoint; with `with`, in one commit with the caller's own data. It is refused with
   * `JOURNAL_CONFLICT` unless the checkpoint is `from`: of two that work under one name, one stops.
   */
  moveCheckpoint(
    follower: string,
    progress: CheckpointUpdate,
    options?: AppendOptions<Tx>,
  ): Promise<void>;
  close(): Promise<void>;
}
