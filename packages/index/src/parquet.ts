export type { Comparison, Conditions, Filter, Scalar } from './filter.ts';
export {
  type ColumnBatch,
  type OpenParquetOptions,
  openParquet,
  type ParquetFile,
  type ScanOptions,
} from './parquet/open-parquet.ts';
export { PreciseDate } from './parquet/precise-date.ts';
export type { ByteSource, FileLocation } from './parquet/sources.ts';
export type { ReadAs } from './parquet/value-formats.ts';
export {
  type ColumnType,
  encodeParquet,
  type ParquetRows,
  type WriteParquetOptions,
  writeParquet,
} from './parquet/write-parquet.ts';
