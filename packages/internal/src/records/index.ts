/** Reads CSV, TSV and JSON files as people save them. A package that uses this depends on csv-parse. */
export { containerOf, SIGNATURE_BYTES } from '../input-files/signatures.ts';
export { DecodedText } from './decode.ts';
export { isSameName } from './dialect.ts';
export { entryOfRecord, formatOfFile } from './entries.ts';
export { InputError } from './input-error.ts';
export {
  type DataRecord,
  type Field,
  type RecordFormat,
  type RecordsOptions,
  readRecords,
} from './records.ts';
export { isMarkedAsData, isRepeatedHeader, readTable, type TableRow } from './table-records.ts';
