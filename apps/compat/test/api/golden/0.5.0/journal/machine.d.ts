import { a as Journal, c as ReadOptions, n as Appended, r as CheckpointUpdate, t as AppendOptions, u as StreamWrite } from "./journal-CS9NdPGY.js";
import { t as Page } from "./pages-kvQOJyV9.js";
import { Reader, Transaction } from "@ds/storage";
import { Clock } from "@ds/clock";
declare function applyJournal(transaction: Transaction, command: Uint8Array): Uint8Array;
interface JournalMachine extends Reader {
    readonly isRestoring: boolean;
    onApplied(listener: () => void): () => void;
}
interface Waiting {
    readonly signal?: AbortSignal | undefined;
}
interface GroupOptions<Conditions = unknown> {
    readonly propose: (command: Uint8Array, options: Waiting & Conditions) => Promise<Uint8Array>;
    readonly conditions?: readonly (keyof Conditions & string)[] | undefined;
    readonly clock?: Clock | undefined;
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
export { type ConnectReplicatedJournalOptions, type JournalMachine, type ReplicatedJournal, type ReplicatedJournalOptions, type ServeReadsOptions, type ServedReads, applyJournal, connectReplicatedJournal, openReplicatedJournal, serveReplicatedJournal };
