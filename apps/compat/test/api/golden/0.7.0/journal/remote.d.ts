import { a as Journal } from "./journal-SfAujiTU.js";
import { Clock } from "@ds/clock";
import { NodeId, Transport } from "@ds/transport";
interface ConnectJournalOptions {
    readonly transport: Transport;
    readonly to: NodeId;
    readonly timeoutMs?: number | undefined;
    readonly name?: string | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
declare function connectJournal(options: ConnectJournalOptions): Journal<never>;
interface ServeJournalOptions {
    readonly journal: Journal<never>;
    readonly transport: Transport;
    readonly name?: string | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface ServedJournal extends Disposable {
    status(): {
        readonly readers: number;
    };
    close(): void;
}
declare function serveJournal(options: ServeJournalOptions): ServedJournal;
export { type ConnectJournalOptions, type ServeJournalOptions, type ServedJournal, connectJournal, serveJournal };
