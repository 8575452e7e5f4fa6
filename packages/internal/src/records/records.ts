/** The records of a file, and the reader for each format. */
import { readJsonRecords } from './json-records.ts';
import { readTableRecords } from './table-records.ts';

export type RecordFormat = 'jsonl' | 'json' | 'csv' | 'tsv';

/** A string, or the source text of any other JSON value. */
export type Field = string | { readonly json: string };

export interface DataRecord {
  /** The 1-based line on which the record starts. */
  readonly line: number;
  /** Names and values in input order. A JSON object may repeat a name. */
  readonly fields: readonly (readonly [string, Field])[];
  /** The entire record as compact JSON. */
  readonly json: string;
}

export interface SourceText extends AsyncIterable<string> {
  readonly encoding?: string;
}

export interface RecordsOptions {
  readonly format: RecordFormat;
  /** Whether the user chose the format, rather than the file extension. */
  readonly isFormatExplicit?: boolean;
  /** Column names, for files without a header. */
  readonly columns?: readonly string[] | undefined;
  /** The key column, by which the header and its delimiter are recognised. */
  readonly key?: string | undefined;
  /** The only other column that is stored, if not the entire record. */
  readonly value?: string | undefined;
  /** Which rows that equal the header are data: all, or those with one more quoted cell. */
  readonly keepsHeaders?: 'all' | 'marked';
  /** Receives a message for each non-empty line that is skipped, or may not be data. */
  readonly warn?: (message: string) => void;
  /** Called for each row that is skipped although it could be a record, such as a title. */
  readonly onSkip?: () => void;
  /** How the user spells these options, for the remedies in error messages. */
  readonly spelling?: Readonly<
    Record<'key' | 'columns' | 'csv' | 'tsv', string> & { keepsHeaders?: string }
  >;
}

/**
 * Streams the records. Cost: one pass, with one chunk and one record in memory.
 * @throws {InputError} with the line of the malformed record, after yielding those before it.
 */
export function readRecords(text: SourceText, options: RecordsOptions): AsyncIterable<DataRecord> {
  const isJson = options.format === 'jsonl' || options.format === 'json';
  return isJson ? readJsonRecords(text) : readTableRecords(text, options);
}
