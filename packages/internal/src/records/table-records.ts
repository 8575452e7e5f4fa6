/**
 * Streams the records of CSV and TSV files, parsed by csv-parse.
 *
 * Invariants:
 * - A cell is returned as written, or reading stops with its line and the cause.
 * - Below the header, a row with the header's number of cells is a record, unless it repeats the
 *   header. That includes a row of empty cells, which is how a database exports a row of nulls.
 * - Every title and repeated header that is skipped is reported to `onSkip`.
 */
import { CsvError, parse } from 'csv-parse';
import { InputError } from '../input-files/input-error.ts';
import {
  countFilled,
  type Dialect,
  detectDialect,
  isSameName,
  PROBED_ROWS,
  parserOptions,
  SEP_LINE,
} from './dialect.ts';
import type { DataRecord, RecordsOptions, SourceText } from './records.ts';

/** Bounds the memory that an unclosed quote takes. */
const MAX_RECORD_BYTES = 4 * 1024 * 1024;
const MAX_HEAD_CHARACTERS = 64 * 1024;
/**
 * Matches the label of a row of totals. Such a row only causes a warning, because "Total" may also
 * be real data, such as the name of a company.
 */
const TOTAL = /^\s*((grand |sub-?)?totals?|sum):?\s*$/i;
const LINE_BREAKS = /\r\n|\n|\r/g;

interface Row {
  readonly line: number;
  readonly cells: readonly string[];
}

interface ParsedRow extends Row {
  /** The source text. */
  readonly raw: string;
}

/** A row of data, with as many cells as there are names. */
export interface TableRow extends Row {
  /** The same array for all rows of a file. */
  readonly names: readonly string[];
  readonly delimiter: string;
  /** Whether all cells are empty, as in a row of nulls or in the padding of a spreadsheet. */
  readonly isBlank: boolean;
}

/** The records of an import. A blank row has no key, so it is skipped, and reported to `onSkip`. */
export async function* readTableRecords(
  text: SourceText,
  options: RecordsOptions,
): AsyncGenerator<DataRecord> {
  for await (const rows of readTable(text, options)) {
    for (const row of rows) {
      if (row.isBlank) options.onSkip?.();
      else yield recordOf(row, options);
    }
  }
}

/**
 * Yields the rows of one chunk at a time, which saves a promise per row. The caller must exhaust
 * each iterable before it takes the next.
 */
export async function* readTable(
  text: SourceText,
  options: RecordsOptions,
): AsyncGenerator<Iterable<TableRow>> {
  const chunks = (async function* () {
    yield* text;
  })();
  try {
    const { head, dialect } = await readHead(chunks, text, options);
    const all = async function* (): AsyncGenerator<string> {
      yield head;
      yield* chunks;
    };
    yield* dataRowsOf(readRows(all(), dialect), dialect, options);
  } finally {
    await chunks.return();
  }
}

/** Reads no more than detection needs, so that the first rows of a slow pipe arrive promptly. */
async function readHead(
  chunks: AsyncIterator<string>,
  text: SourceText,
  options: RecordsOptions,
): Promise<{ head: string; dialect: Dialect }> {
  let head = '';
  for (;;) {
    const next = await chunks.next();
    if (!next.done) head = (head + next.value).replace(/^\ufeff/, '');
    const isLast = next.done === true || head.length > MAX_HEAD_CHARACTERS;
    if (!isLast && !/[\r\n]/.test(next.value)) continue;
    // A final carriage return may be the first half of a line break.
    const end = Math.max(head.lastIndexOf('\n'), head.slice(0, -1).lastIndexOf('\r')) + 1;
    const lines = isLast ? head : head.slice(0, end);
    const isUtf16 = text.encoding?.startsWith('utf-16') === true;
    const { dialect, fits } = detectDialect(lines, isUtf16, options);
    if (fits || isLast || countLineBreaks(lines) > PROBED_ROWS) return { head, dialect };
  }
}

async function* readRows(
  text: AsyncIterable<string>,
  dialect: Dialect,
): AsyncGenerator<Iterable<ParsedRow>> {
  // Rows bypass the stream's buffer, which would discard them if a later row were malformed.
  const parsed: { record: string[]; raw: string }[] = [];
  const parser = parse({
    ...parserOptions(dialect),
    raw: true,
    on_record: (row) => {
      parsed.push(row as unknown as (typeof parsed)[number]);
      return null;
    },
  });
  const outcome = new Promise((resolve) => parser.on('error', resolve).on('end', resolve).resume());
  let line = 1;
  const takeRows = function* (): Generator<ParsedRow> {
    for (const { record: cells, raw } of parsed.splice(0)) {
      if (dialect.hasQuoting) checkClosingQuotes(cells, raw, line);
      yield { line, cells, raw };
      line += cells.reduce((count, cell) => count + countLineBreaks(cell), 1);
    }
  };
  // The parser's own limit does not count delimiters.
  let pendingBytes = 0;
  try {
    for await (const chunk of text) {
      const bytes = Buffer.from(chunk);
      const error = await new Promise((resolve) => parser.write(bytes, resolve));
      pendingBytes = parsed.length > 0 ? 0 : pendingBytes + bytes.length;
      yield takeRows();
      if (error) throw malformed(error, line);
      if (pendingBytes > MAX_RECORD_BYTES) {
        throw new InputError(
          `line ${line}: the record exceeds ${MAX_RECORD_BYTES} bytes: check for an unclosed quote`,
        );
      }
    }
    parser.end();
    const error = await outcome;
    yield takeRows();
    if (error) throw malformed(error, line);
  } finally {
    parser.destroy();
  }
}

function malformed(error: unknown, line: number): unknown {
  if (!(error instanceof CsvError)) return error;
  const problem =
    error.code === 'CSV_QUOTE_NOT_CLOSED'
      ? 'the file ends inside a quoted field: close the quote that this record opens'
      : error.message;
  return new InputError(`line ${line}: ${problem}`);
}

/**
 * `relax_quotes` also accepts text after a closing quote, and then keeps the opening quote in the
 * cell. That would merge all lines between two stray quotes into one record.
 */
function checkClosingQuotes(cells: readonly string[], raw: string, line: number): void {
  for (const cell of cells) {
    if (!cell.startsWith('"') || raw.includes(`"${cell.replaceAll('"', '""')}"`)) continue;
    throw new InputError(
      `line ${line}: text follows the closing quote of ${excerpt(cell)}: ` +
        'quote the entire field, and double each quote inside it',
    );
  }
}

async function* dataRowsOf(
  chunks: AsyncIterable<Iterable<ParsedRow>>,
  dialect: Dialect,
  options: RecordsOptions,
): AsyncGenerator<Iterable<TableRow>> {
  const delimiter = dialect.delimiters[0]!;
  let names = options.columns;
  let leadingRows = dialect.leadingRows;
  let number = 0;
  let hasData = false;
  let header: ParsedRow | undefined;
  function skipsAsHeader({ line, cells, raw }: ParsedRow): boolean {
    const { keepsHeaders, spelling, warn } = options;
    if (!header || keepsHeaders === 'all' || !isRepeatedHeader(cells, header.cells)) return false;
    if (keepsHeaders === 'marked' && isMarkedAsData(raw, header.raw)) {
      warn?.(`line ${line} equals the header except for its quotes, and is read as data`);
      return false;
    }
    const remedy = spelling?.keepsHeaders ? `: pass ${spelling.keepsHeaders} if it is data` : '';
    warn?.(`line ${line}: skipped a repetition of the header${remedy}`);
    options.onSkip?.();
    return true;
  }
  function* select(rows: Iterable<ParsedRow>): Generator<TableRow> {
    for (const row of rows) {
      const { line, cells } = row;
      const isBlank = names?.length === 1 ? cells.join('') === '' : countFilled(cells) === 0;
      const isLeading = leadingRows-- > 0;
      // An empty line, or a blank row above the header.
      if (isBlank && cells.length !== names?.length) continue;

      if (isLeading && !isBlank) {
        if (line === 1 && SEP_LINE.test(cells.join(delimiter))) continue;
        options.warn?.(`line ${line}: skipped the title ${excerpt(cells.join(''))}`);
        options.onSkip?.();
      } else if (names === undefined) {
        header = row;
        names = cells;
      } else if (!skipsAsHeader(row)) {
        number += 1;
        hasData ||= !isBlank;
        if (!dialect.hasQuoting && !options.isFormatExplicit) checkUnquoted(row, options);
        if (cells.length !== names.length) {
          const mayBeQuoted = !dialect.hasQuoting && cells.some((cell) => cell.startsWith('"'));
          const remedy = mayBeQuoted
            ? `pass ${spell('csv', options)} if its fields are quoted`
            : 'check its delimiters and quotes';
          throw new InputError(
            `line ${line}: record ${number} has ${cells.length} fields, but there are ` +
              `${names.length} columns: ${remedy}`,
          );
        }
        // The label may stand beside the sums, or the table may have an empty margin.
        if (TOTAL.test(cells.find((cell) => cell !== '') ?? '')) {
          options.warn?.(
            `line ${line} looks like a total, but is read as data: leave it out if it is one`,
          );
        }
        yield { line, cells, names, delimiter, isBlank };
      }
    }
  }
  for await (const rows of chunks) yield select(rows);
  if (!hasData && header !== undefined) checkHeader(header, options);
}

/**
 * Checks the header of a file that has no data rows. If it lacks the key column, it is probably a
 * data row that would be dropped silently, so the file is rejected.
 */
function checkHeader({ line, cells }: Row, options: RecordsOptions): void {
  const { key } = options;
  if (key === undefined || cells.some((name) => isSameName(name, key))) return;
  throw new InputError(
    `line ${line}: the header ${excerpt(cells.join(', '))} has no '${key}' column: ` +
      `correct ${spell('key', options)}, or pass ${spell('columns', options)} if the file has no header`,
  );
}

/** Concatenated exports repeat the header, possibly with a byte order mark. */
export function isRepeatedHeader(cells: readonly string[], names: readonly string[]): boolean {
  if (names.length < 2 || cells.length !== names.length) return false;
  // After a byte order mark, the parser takes the quotes of the first name for data.
  const unquoted = (cell: string): string => cell.replace(/^\ufeff"(.*)"$/s, '$1');
  return cells.every((cell, i) => unquoted(cell).trim() === names[i]!.trim());
}

/** Whether a record has exactly one quoted cell more than the header. Both are source text. */
export function isMarkedAsData(record: string, header: string): boolean {
  return record.split('"').length === header.split('"').length + 2;
}

/** Rejects a TSV cell whose quotes may be data, or may have been added by a spreadsheet. */
function checkUnquoted({ line, cells }: Row, options: RecordsOptions): void {
  for (const cell of cells) {
    if (cell.length < 3 || !cell.startsWith('"') || !cell.endsWith('"')) continue;
    const content = cell.slice(1, -1);
    if (!/[",]/.test(content) || content.replaceAll('""', '').includes('"')) continue;
    throw new InputError(
      `line ${line}: the quotes of ${excerpt(cell)} are ambiguous: pass ${spell('csv', options)} ` +
        `if a spreadsheet added them, or ${spell('tsv', options)} if they are data`,
    );
  }
}

function recordOf({ line, cells, names }: TableRow, options: RecordsOptions): DataRecord {
  const fields = names
    .map((name, i) => [name, cells[i]!] as const)
    // Spreadsheets pad rows with unnamed, empty columns.
    .filter(([name, cell]) => name !== '' || cell !== '');
  const object = Object.fromEntries(fields);
  if (options.value === undefined && Object.keys(object).length < fields.length) {
    const seen = new Set<string>();
    const [name] = fields.find(([name]) => seen.size === seen.add(name).size)!;
    throw new InputError(
      `line ${line}: several columns are named '${name}': give each a distinct name`,
    );
  }
  return { line, fields, json: JSON.stringify(object) };
}

function spell(option: 'key' | 'columns' | 'csv' | 'tsv', { spelling }: RecordsOptions): string {
  return spelling?.[option] ?? option;
}

function countLineBreaks(text: string): number {
  return text.match(LINE_BREAKS)?.length ?? 0;
}

function excerpt(text: string): string {
  return text.length > 40 ? `'${text.slice(0, 40).toWellFormed()}...'` : `'${text}'`;
}
