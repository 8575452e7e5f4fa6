import { n as Broker, r as BrokerOptions } from "./broker-XSdVyIow.js";
import { PostgresClient, PostgresJournalOptions, PostgresPool } from "@ds/journal/postgres";
interface PostgresBrokerOptions<Client extends PostgresClient = PostgresClient> extends Omit<BrokerOptions<Client>, "journal">, Pick<PostgresJournalOptions, "onHistoryLost"> {
    readonly connectionString?: string | undefined;
    readonly pool?: PostgresPool<Client> | undefined;
    readonly schema?: string | undefined;
}
declare function openPostgresBroker<Client extends PostgresClient = PostgresClient>(options: PostgresBrokerOptions<Client>): Promise<Broker<Client>>;
export { type PostgresBrokerOptions, openPostgresBroker };
