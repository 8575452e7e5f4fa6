/**
 * Streaming parsers for JSON lines, CSV and TSV.
 *
 * CSV follows RFC 4180: quoted fields may contain commas, escaped quotes and line breaks. TSV has
 * no quoting. The first record names the columns unless the caller does. Empty lines are skipped.
 * Cost: one pass, one record in memory.
 */
import { InputError } from './exit-codes.ts';

export type RecordFormat = 'jsonl' | 'csv' | 'tsv';

/** A record's fields by name. In JSON lines they may have any type. */
export type DataRecord = Readonly<Record<string, unknown>>;

export interface RecordsOptions {
  readonly format: RecordFormat;
  /** Column names, for files without a header. */
  readonly columns?: readonly string[] | undefined;
}

/** @throws {InputError} with the 1-based number of the malformed record. */
export async function* readRecords(
  text: AsyncIterable<string>,
  { format, columns }: RecordsOptions,
): AsyncGenerator<DataRecord, void, undefined> {
  if (format === 'jsonl') return yield* readJsonLines(text);
  const rows = format === 'csv' ? readCsvRows(text) : readTsvRows(text);
  let names = columns;
  let number = 0;
  for await (const row of rows) {
    if (names === undefined) {
      names = row;
      continue;
    }
    number += 1;
    if (row.length !== names.length) {
      const text = `record ${number} has ${row.length} fields, but there are ${names.length} columns`;
      throw new InputError(text);
    }
    yield Object.fromEntries(names.map((name, i) => [name, row[i]!]));
  }
}

async function* readJsonLines(text: AsyncIterable<string>): AsyncGenerator<DataRecord> {
  let number = 0;
  for await (const line of readLines(text)) {
    number += 1;
    let record: unknown;
    try {
      record = JSON.parse(line);
    } catch (error) {
      throw new InputError(`record ${number} is not JSON: ${(error as Error).message}`);
    }
    if (typeof record !== 'object' || record === null || Array.isArray(record)) {
      throw new InputError(`record ${number} is not a JSON object`);
    }
    yield record as DataRecord;
  }
}

async function* readTsvRows(text: AsyncIterable<string>): AsyncGenerator<string[]> {
  for await (const line of readLines(text)) yield line.split('\t');
}

async function* readLines(text: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = '';
  let first = true;
  for await (const chunk of text) {
    // Avoid rescanning the accumulated text: a line may be megabytes long.
    if (!first && !chunk.includes('\n')) {
      rest += chunk;
      continue;
    }
    const lines = (rest + (first ? withoutBom(chunk) : chunk)).split('\n');
    first = false;
    rest = lines.pop()!;
    for (const line of lines) {
      const content = line.endsWith('\r') ? line.slice(0, -1) : line;
      if (content !== '') yield content;
    }
  }
  if (rest.trim() !== '') yield rest.endsWith('\r') ? rest.slice(0, -1) : rest;
}

/** Parser state: before a field, in an unquoted or quoted field, or after a quote inside one. */
type CsvState = 'start' | 'bare' | 'quoted' | 'quote';

async function* readCsvRows(text: AsyncIterable<string>): AsyncGenerator<string[]> {
  let state: CsvState = 'start';
  let field = '';
  let row: string[] = [];
  let first = true;
  for await (const chunk of text) {
    for (const character of first ? withoutBom(chunk) : chunk) {
      if (state === 'quoted') {
        if (character === '"') state = 'quote';
        else field += character;
      } else if (character === '"' && state !== 'bare') {
        if (state === 'quote') field += '"';
        state = 'quoted';
      } else if (character === ',') {
        row.push(field);
        field = '';
        state = 'start';
      } else if (character === '\n') {
        row.push(state === 'bare' && field.endsWith('\r') ? field.slice(0, -1) : field);
        if (row.length > 1 || row[0] !== '') yield row;
        row = [];
        field = '';
        state = 'start';
      } else if (state !== 'quote' || character !== '\r') {
        field += character;
        state = 'bare';
      }
    }
    first = false;
  }
  if (state === 'quoted') throw new InputError('the file ends inside a quoted field');
  if (field !== '' || row.length > 0) yield [...row, field];
}

/** Strips the byte order mark that spreadsheets often write. */
function withoutBom(text: string): string {
  return text.startsWith('\ufeff') ? text.slice(1) : text;
}
