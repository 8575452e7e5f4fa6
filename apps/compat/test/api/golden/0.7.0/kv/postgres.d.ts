import { f as Kv } from "./kv-D0PXcHBO.js";
interface PostgresClient {
    query(text: string, values?: unknown[]): Promise<{
        readonly rows: readonly object[];
    }>;
    release(destroy?: boolean): void;
    on(event: "notice" | "error", listener: (cause: unknown) => void): unknown;
    removeListener(event: "notice" | "error", listener: (cause: unknown) => void): unknown;
}
interface PostgresPool {
    connect(): Promise<PostgresClient>;
}
interface PostgresKvOptions {
    readonly pool: PostgresPool;
    readonly schema?: string | undefined;
    readonly timeoutMs?: number | undefined;
    readonly pollIntervalMs?: number | undefined;
    readonly retainedRevisions?: number | undefined;
}
interface PostgresKvStatus {
    readonly schema: string;
    readonly replication: "none" | "asynchronous" | "synchronous";
}
interface PostgresKv extends Kv {
    status(): PostgresKvStatus;
}
declare function openPostgresKv(options: PostgresKvOptions): Promise<PostgresKv>;
export { type PostgresClient, type PostgresKv, type PostgresKvOptions, type PostgresKvStatus, type PostgresPool, openPostgresKv };
