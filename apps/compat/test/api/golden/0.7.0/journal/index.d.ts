import { a as Journal, c as ReadOptions, i as DELETED, l as Retention, n as Appended, o as JournalRecord, r as CheckpointUpdate, s as NewRecord, t as AppendOptions, u as StreamWrite } from "./journal-SfAujiTU.js";
import { n as eachRecord } from "./pages-TSyQdKVt.js";
import { n as JournalErrorCode, r as JournalErrorOptions, t as JournalError } from "./errors-BIJ0TApA.js";
import { KeyValueStore, Reader } from "@ds/storage";
import { Clock } from "@ds/clock";
interface FollowOptions<Tx> {
    readonly name: string;
    readonly category?: string | undefined;
    readonly handle?: ((record: JournalRecord) => unknown) | undefined;
    readonly update?: ((own: Tx, records: readonly JournalRecord[]) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare function follow<Tx>(journal: Journal<Tx>, options: FollowOptions<Tx>): Promise<never>;
type Recorded = JournalRecord;
type Progress = CheckpointUpdate;
interface JournalOptions {
    readonly store: KeyValueStore;
    readonly clock?: Clock | undefined;
    readonly blockingSync?: boolean | undefined;
}
declare function openJournal(options: JournalOptions): Promise<Journal>;
export { type AppendOptions, type Appended, type CheckpointUpdate, DELETED, type FollowOptions, type Journal, JournalError, type JournalErrorCode, type JournalErrorOptions, type JournalOptions, type JournalRecord, type NewRecord, Progress, type ReadOptions, Recorded, type Retention, type StreamWrite, eachRecord, follow, openJournal };
