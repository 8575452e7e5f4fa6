import { Transaction } from "@ds/storage";
declare const DELETED = "$deleted";
interface NewRecord {
    readonly type: string;
    readonly data?: unknown;
    readonly metadata?: Readonly<Record<string, unknown>> | undefined;
    readonly id?: string | undefined;
}
interface StreamWrite {
    readonly stream: string;
    readonly records: readonly NewRecord[];
    readonly expectedVersion?: number | "exists" | undefined;
}
interface AppendOptions<Tx = Transaction> {
    readonly with?: ((tx: Tx) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface Appended {
    readonly position: number;
    readonly versions: readonly number[];
    readonly added: number;
}
interface JournalRecord {
    readonly position: number;
    readonly stream: string;
    readonly version: number;
    readonly type: string;
    readonly data: unknown;
    readonly metadata: Readonly<Record<string, unknown>> | undefined;
    readonly id: string | undefined;
    readonly recordedAt: number;
}
interface Retention {
    readonly maxRecords?: number | undefined;
    readonly maxBytes?: number | undefined;
    readonly maxAgeMs?: number | undefined;
    readonly fromVersion?: number | undefined;
}
interface CheckpointUpdate {
    readonly from: number;
    readonly to: number;
    readonly category?: string | undefined;
}
interface ReadOptions {
    readonly stream?: string | undefined;
    readonly category?: string | undefined;
    readonly after?: number | undefined;
    readonly before?: number | undefined;
    readonly sinceMs?: number | undefined;
    readonly reverse?: boolean | undefined;
    readonly limit?: number | undefined;
    readonly follow?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface Journal<Tx = Transaction> extends AsyncDisposable {
    readonly store?: object | null | undefined;
    append(writes: readonly StreamWrite[], options?: AppendOptions<Tx>): Promise<Appended>;
    read(options?: ReadOptions): AsyncIterable<readonly JournalRecord[]>;
    head(stream: string): Promise<number>;
    deleteStream(stream: string): Promise<void>;
    retain(stream: string, retention: Retention): Promise<number>;
    checkpoint(consumer: string): Promise<number>;
    moveCheckpoint(consumer: string, update: CheckpointUpdate, options?: AppendOptions<Tx>): Promise<void>;
    close(): Promise<void>;
}
export { Journal as a, ReadOptions as c, DELETED as i, Retention as l, Appended as n, JournalRecord as o, CheckpointUpdate as r, NewRecord as s, AppendOptions as t, StreamWrite as u };
