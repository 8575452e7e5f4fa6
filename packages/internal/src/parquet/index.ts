/**
 * Reads and writes Parquet, for `@ds/index` and the batch jobs of `@ds/streams`. A package that uses
 * this depends on fzstd and hyparquet-compressors, and has the optional peers hyparquet and
 * hyparquet-writer.
 */
export type { Decompressors } from './compression.ts';
export { ParquetEncoder, type WrittenType } from './encoder.ts';
export { ParquetError } from './errors.ts';
export { type ByteSource, ParquetReader, type StoredColumn } from './reader.ts';
export type { Column, LeafType } from './schema.ts';
export {
  EXACT_TEXT,
  exactDecimal,
  exactJson,
  INFINITE_TICKS,
  isoText,
  losslessDecimal,
  nearestDecimal,
  utf8Text,
  type ValueFormat,
} from './values.ts';
