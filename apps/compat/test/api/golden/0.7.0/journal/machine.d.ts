import { i as PreparedWrite, r as ReadCursor, t as Page } from "./pages-TSyQdKVt.js";
import { a as Journal, c as ReadOptions, l as Retention, n as Appended, r as CheckpointUpdate, t as AppendOptions, u as StreamWrite } from "./journal-SfAujiTU.js";
import { Reader, Transaction } from "@ds/storage";
import { Clock } from "@ds/clock";
declare function applyJournal(transaction: Transaction, command: Uint8Array): Uint8Array;
type Operation = readonly [
    "delete",
    stream: string
] | readonly [
    "clear",
    from: number
] | readonly [
    "retain",
    stream: string,
    retention: Retention
] | readonly [
    "move",
    consumer: string,
    update: CheckpointUpdate
];
type Command = {
    readonly now: number;
} & ({
    readonly writes: readonly PreparedWrite[];
} | {
    readonly operation: Operation;
});
declare function isMaintenanceCommand(command: Uint8Array): boolean;
declare function decodeCommand(command: Uint8Array): Command;
declare function notLaterThan(command: Uint8Array, maxNow: number): Uint8Array;
interface JournalMachine extends Reader {
    readonly isRestoring: boolean;
    onApplied(listener: () => void): () => void;
}
type ReadQuery = readonly [
    "head",
    stream: string
] | readonly [
    "checkpoint",
    consumer: string
] | readonly [
    "page",
    options: ReadOptions,
    place?: ReadCursor | undefined
];
declare function decodeQuery(bytes: Uint8Array): ReadQuery;
declare function withoutContents(response: Uint8Array): Uint8Array;
interface Waiting {
    readonly signal?: AbortSignal | undefined;
}
interface GroupOptions<Conditions = unknown> {
    readonly propose: (command: Uint8Array, options: Waiting & Conditions) => Promise<Uint8Array>;
    readonly conditions?: readonly (keyof Conditions & string)[] | undefined;
    readonly clock?: Clock | undefined;
    readonly hostClock?: Clock | undefined;
}
interface ReplicatedJournalOptions<Conditions = unknown> extends GroupOptions<Conditions> {
    readonly machine: JournalMachine;
    readonly readIndex: (options: Waiting) => Promise<unknown>;
}
interface ConnectReplicatedJournalOptions<Conditions = unknown> extends GroupOptions<Conditions> {
    readonly query: (question: Uint8Array, options: Waiting) => Promise<Uint8Array>;
}
interface ReplicatedJournal<Conditions = unknown> extends Journal<never> {
    readonly isClosed: boolean;
    read(options?: ReadOptions, waiting?: Waiting): AsyncIterable<Page>;
    append(writes: readonly StreamWrite[], options?: AppendOptions<never> & Conditions): Promise<Appended>;
    moveCheckpoint(consumer: string, update: CheckpointUpdate, options?: AppendOptions<never> & Conditions): Promise<void>;
}
declare function openReplicatedJournal<Conditions = unknown>(options: ReplicatedJournalOptions<Conditions>): ReplicatedJournal<Conditions>;
declare function connectReplicatedJournal<Conditions = unknown>(options: ConnectReplicatedJournalOptions<Conditions>): ReplicatedJournal<Conditions>;
interface ServeReadsOptions {
    readonly machine: JournalMachine;
    readonly maxBytes: number;
    readonly clock?: Clock | undefined;
}
interface ServedReads extends Disposable {
    answer(question: Uint8Array): Promise<Uint8Array>;
    close(): void;
}
declare function serveReplicatedJournal(options: ServeReadsOptions): ServedReads;
declare function checkWrites(writes: readonly StreamWrite[]): void;
export { type ConnectReplicatedJournalOptions, type JournalMachine, type ReplicatedJournal, type ReplicatedJournalOptions, type ServeReadsOptions, type ServedReads, applyJournal, checkWrites, connectReplicatedJournal, decodeCommand as decodeJournalCommand, decodeQuery as decodeJournalQuery, isMaintenanceCommand, notLaterThan, openReplicatedJournal, serveReplicatedJournal, withoutContents };
