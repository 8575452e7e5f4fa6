import { t as JournalError } from "./errors-BIJ0TApA.js";
import { a as Journal } from "./journal-SfAujiTU.js";
import { Clock } from "@ds/clock";
interface PostgresResult {
    readonly rows: readonly object[];
    readonly command?: string;
}
interface PostgresClient {
    query(text: string, values?: unknown[]): Promise<PostgresResult>;
    release(destroy?: boolean): void;
    on(event: "notification" | "error", listener: () => void): unknown;
    removeListener(event: "notification" | "error", listener: () => void): unknown;
}
interface PostgresPool<Client extends PostgresClient = PostgresClient> {
    connect(): Promise<Client>;
}
interface PostgresJournalOptions<Client extends PostgresClient = PostgresClient> {
    readonly pool: PostgresPool<Client>;
    readonly schema?: string | undefined;
    readonly timeoutMs?: number | undefined;
    readonly onHistoryLost?: ((error: JournalError) => void) | undefined;
    readonly clock?: Clock | undefined;
}
type PostgresMigrationOptions = Omit<PostgresJournalOptions, "clock" | "onHistoryLost">;
declare function migratePostgresJournal(options: PostgresMigrationOptions): Promise<void>;
declare function openPostgresJournal<Client extends PostgresClient>(options: PostgresJournalOptions<Client>): Promise<Journal<Client>>;
export { type PostgresClient, type PostgresJournalOptions, type PostgresMigrationOptions, type PostgresPool, type PostgresResult, migratePostgresJournal, openPostgresJournal };
