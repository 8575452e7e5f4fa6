/** Reads CSV, TSV and JSON files as people save them. A package that uses this depends on csv-parse. */

export { InputError } from '../input-files/input-error.ts';
export { containerOf, SIGNATURE_BYTES } from '../input-files/signatures.ts';
export { ENCODING, encodingOf } from '../input-files/text-file.ts';
export { DecodedText } from './decode.ts';
export { isSameName } from './dialect.ts';
export { entryOfRecord, formatOfFile } from './entries.ts';
export {
  type DataRecord,
  type Field,
  type RecordFormat,
  type RecordsOptions,
  readRecords,
} from './records.ts';
export { isMarkedAsData, isRepeatedHeader, readTable, type TableRow } from './table-records.ts';
