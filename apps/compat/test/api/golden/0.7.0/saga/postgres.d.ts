import { t as SagasOptions } from "./open-sagas-BS7Y40O1.js";
import { c as Sagas } from "./sagas-BuTrSWsv.js";
import { Journal, JournalError } from "@ds/journal";
import { PostgresClient, PostgresClient as PostgresClient$1, PostgresPool, PostgresPool as PostgresPool$1, PostgresResult } from "@ds/journal/postgres";
interface PostgresSagasOptions<Client extends PostgresClient$1 = PostgresClient$1> extends Omit<SagasOptions<Client>, "store" | "index"> {
    readonly pool: PostgresPool$1<Client>;
    readonly schema?: string | undefined;
    readonly timeoutMs?: number | undefined;
    readonly onHistoryLost?: ((error: JournalError) => void) | undefined;
    readonly journal?: Journal<Client> | undefined;
}
type PostgresMigrationOptions = Pick<PostgresSagasOptions, "pool" | "schema" | "timeoutMs">;
declare function migratePostgresSagas(options: PostgresMigrationOptions): Promise<void>;
declare function openPostgresSagas<Client extends PostgresClient$1 = PostgresClient$1>(options: PostgresSagasOptions<Client>): Promise<Sagas<Client>>;
export { type PostgresClient, type PostgresMigrationOptions, type PostgresPool, type PostgresResult, type PostgresSagasOptions, migratePostgresSagas, openPostgresSagas };
