import { i as Scalar, n as Conditions, r as Filter, t as Comparison } from "./filter-B8aJp1e8.js";
import { NanosecondDate } from "@ds/internal";
import { FileSystem } from "@ds/storage";
interface FileLocation {
    readonly fileSystem: FileSystem;
    readonly path: string;
}
interface ByteSource {
    readonly size: number;
    read(start: number, end: number): Uint8Array | Promise<Uint8Array>;
}
type ReadAs = "string" | "number" | "bytes";
interface OpenParquetOptions {
    readonly compressors?: Readonly<Record<string, (bytes: Uint8Array, length: number) => Uint8Array>> | undefined;
    readonly maxRowGroupValues?: number | undefined;
    readonly readAs?: Readonly<Record<string, ReadAs>> | undefined;
    readonly onProblem?: ((problem: string) => void) | undefined;
}
interface ScanOptions {
    readonly columns?: readonly string[] | undefined;
    readonly where?: Filter | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface ColumnBatch {
    readonly rows: number;
    readonly columns: Readonly<Record<string, ArrayLike<unknown>>>;
}
interface ParquetFile extends AsyncDisposable {
    readonly columns: readonly string[];
    readonly rowCount: number;
    readonly rowGroupCount: number;
    scan(options?: ScanOptions): AsyncIterable<ColumnBatch>;
    rows(options?: ScanOptions): AsyncIterable<Record<string, unknown>[]>;
    status(): {
        readonly rowGroupsRead: number;
        readonly rowGroupsSkipped: number;
    };
    close(): Promise<void>;
}
declare function openParquet(source: Uint8Array | FileLocation | ByteSource, options?: OpenParquetOptions): Promise<ParquetFile>;
declare class PreciseDate extends NanosecondDate {
    constructor(epochNanoseconds: bigint);
}
type ColumnType = "string" | "int32" | "int64" | "double" | "boolean" | "timestamp" | "timestamp-micros" | "timestamp-nanos" | "bytes";
type ParquetRows = Iterable<object> | AsyncIterable<object>;
interface WriteParquetOptions {
    readonly schema: Readonly<Record<string, ColumnType>>;
    readonly rowGroupRows?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
declare function encodeParquet(rows: ParquetRows, options: WriteParquetOptions): AsyncIterable<Uint8Array>;
declare function writeParquet(target: FileLocation, rows: ParquetRows, options: WriteParquetOptions): Promise<void>;
export { type ByteSource, type ColumnBatch, type ColumnType, type Comparison, type Conditions, type FileLocation, type Filter, type OpenParquetOptions, type ParquetFile, type ParquetRows, PreciseDate, type ReadAs, type Scalar, type ScanOptions, type WriteParquetOptions, encodeParquet, openParquet, writeParquet };
