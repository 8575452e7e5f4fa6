import { n as StreamsError, r as StreamsErrorCode } from "./errors-CyWjFGkQ.js";
import { Transport } from "@ds/transport";
import { Clock } from "@ds/clock";
import { KeyValueStore } from "@ds/storage";
type Key = boolean | number | string | readonly Key[] | null;
type Format = "csv" | "tsv" | "jsonl" | "json" | "parquet";
type ColumnType = "string" | "number" | "boolean" | "timestamp";
type ColumnTypes = Readonly<Record<string, ColumnType>>;
type JoinStrategy = "sort-merge" | "broadcast" | "partitioned";
type JoinKind = "inner" | "left" | "right" | "full";
type KeyOf<Row> = (keyof Row & string) | ((row: Row) => Key);
interface InputOptions {
    readonly format?: Format | undefined;
    readonly columns?: ColumnTypes | undefined;
    readonly header?: boolean | undefined;
    readonly keepRepeatedHeaders?: boolean | undefined;
    readonly keepBlankRows?: boolean | undefined;
    readonly decimalSeparator?: "." | "," | undefined;
    readonly nullText?: string | undefined;
}
interface DatasetJoinOptions<Left, Right, Kind extends JoinKind = JoinKind> {
    readonly on: (KeyOf<Left> & KeyOf<Right>) | readonly [
        KeyOf<Left>,
        KeyOf<Right>
    ];
    readonly type?: Kind | undefined;
    readonly strategy?: JoinStrategy | undefined;
}
type JoinedRow<Left, Right, Kind extends JoinKind> = [
    left: Kind extends "right" | "full" ? Left | null : Left,
    right: Kind extends "left" | "full" ? Right | null : Right
];
interface Dataset<Row = unknown> {
    readonly lineage: unknown;
    map<const Result>(transform: (row: Row) => Result): Dataset<Result>;
    filter(keep: (row: Row) => unknown): Dataset<Row>;
    flatMap<const Result>(expand: (row: Row) => Iterable<Result>): Dataset<Result>;
    reduceByKey<K extends Key, Value>(this: Dataset<readonly [
        K,
        Value
    ]>, reduce: (earlier: Widened<Value>, later: Widened<Value>) => Widened<Value>): Dataset<[
        K,
        Widened<Value>
    ]>;
    sortBy(key: KeyOf<Row>, options?: {
        readonly descending?: boolean | undefined;
    }): Dataset<Row>;
    join<Right, Kind extends JoinKind = "inner">(right: Dataset<Right> | ForeignDataset<Right>, options: DatasetJoinOptions<Row, Right, Kind>): Dataset<JoinedRow<Row, Right, Kind>>;
    union<Other = Row>(other: Dataset<Other>): Dataset<Row | Other>;
    distinct(key?: KeyOf<Row>): Dataset<Row>;
    limit(count: number): Dataset<Row>;
}
interface ForeignDataset<Row> {
    readonly lineage: unknown;
    filter(keep: (row: Row) => unknown): unknown;
}
type Widened<T> = T extends number ? number : T extends string ? string : T extends boolean ? boolean : T extends readonly (infer Item)[] ? T["length"] extends 1 ? Widened<Item>[] : {
    -readonly [At in keyof T]: Widened<T[At]>;
} : {
    -readonly [Name in keyof T]: Widened<T[Name]>;
};
declare function dataset<Row = Record<string, any>>(name: string, options?: InputOptions): Dataset<Row>;
interface ObjectVersion {
    readonly key: string;
    readonly size: number;
    readonly version: string;
}
interface BatchObjects {
    head(key: string): Promise<ObjectVersion | undefined>;
    get(key: string, range: {
        readonly start: number;
        readonly end: number;
    }): Promise<{
        readonly version: string;
        readonly body: AsyncIterable<Uint8Array>;
    } | undefined>;
    list(options: {
        readonly prefix: string;
        readonly cursor?: string;
    }): Promise<{
        readonly objects: readonly ObjectVersion[];
        readonly cursor?: string | undefined;
    }>;
    put(key: string, body: AsyncIterable<Uint8Array>): Promise<unknown>;
    locate?(key: string): Promise<readonly {
        readonly start: number;
        readonly end: number;
        readonly nodes: readonly string[];
    }[] | undefined>;
}
type InputKeys = string | readonly string[];
interface Progress {
    readonly stage: string;
    readonly tasksDone: number;
    readonly tasks: number;
    readonly rowsRead: number;
    readonly workers: number;
}
interface BatchResult {
    readonly rowsRead: number;
    readonly rowsWritten: number;
    readonly tasks: number;
    readonly localTasks: number;
    readonly retries: number;
    readonly recomputed: number;
    readonly spills: number;
    readonly scratchBytes: number;
    readonly warnings: readonly string[];
}
interface OutputOptions {
    readonly outputFormat?: Format | undefined;
    readonly outputColumns?: ColumnTypes | undefined;
}
interface WorkerOptions<Row = unknown> {
    readonly job: string | URL | Dataset<Row>;
    readonly objects?: BatchObjects | undefined;
    readonly scratch?: KeyValueStore | undefined;
    readonly threads?: number | undefined;
    readonly name?: string | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: (() => number) | undefined;
}
interface CollectOptions<Row = unknown> extends WorkerOptions<Row> {
    readonly inputs: Readonly<Record<string, InputKeys>>;
    readonly exportName?: string | undefined;
    readonly partitions?: number | undefined;
    readonly memoryBytes?: number | undefined;
    readonly splitBytes?: number | undefined;
    readonly maxAttempts?: number | undefined;
    readonly transport?: Transport | undefined;
    readonly workers?: readonly string[] | undefined;
    readonly timeoutMs?: number | undefined;
    readonly onProgress?: ((progress: Progress) => void) | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface RunDatasetOptions extends CollectOptions, OutputOptions {
    readonly output: string;
}
declare function runDataset(given: RunDatasetOptions): Promise<BatchResult>;
declare function collectDataset<Row = unknown>(given: CollectOptions<Row>): Promise<BatchResult & {
    readonly rows: Row[];
}>;
interface ServeBatchOptions extends WorkerOptions {
    readonly transport: Transport;
}
interface BatchServer extends AsyncDisposable {
    status(): {
        readonly sessions: number;
        readonly tasks: number;
    };
    close(): Promise<void>;
}
declare function serveBatch(given: ServeBatchOptions): Promise<BatchServer>;
export { type BatchObjects, type BatchResult, type BatchServer, type CollectOptions, type ColumnType, type ColumnTypes, type Dataset, type DatasetJoinOptions, type Format, type InputOptions, type JoinStrategy, type JoinedRow, type Key, type KeyOf, type Progress, type RunDatasetOptions, type ServeBatchOptions, StreamsError, type StreamsErrorCode, collectDataset, dataset, runDataset, serveBatch };
