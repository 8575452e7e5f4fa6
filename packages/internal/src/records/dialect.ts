/**
 * Detects how a CSV or TSV file is written: its delimiter, quoting, line breaks and header row.
 *
 * The delimiter is not guessed from character frequencies. The format's own is tried first, and
 * another is used only if it yields the key column, or as many fields as the caller named columns.
 */
import { type Options, parse } from 'csv-parse/sync';
import type { RecordsOptions } from './records.ts';

export interface Dialect {
  /** Alternatives, longest first. */
  readonly delimiters: readonly string[];
  readonly hasQuoting: boolean;
  readonly lineBreaks: readonly string[];
  /** The rows before the header or first record: a `sep=` line, titles and empty rows. */
  readonly leadingRows: number;
}

/** How many rows are searched for the header. */
export const PROBED_ROWS = 20;
/** Excel's declaration of the delimiter. */
export const SEP_LINE: RegExp = /^"?sep=([^\r\n"])"?(?=[\r\n]|$)/i;
const DELIMITERS = [',', ';', '\t', '|'];

/**
 * @param head The first complete lines of the file.
 * @returns The dialect that fits the options. If none fits, the likeliest, for the error message.
 */
export function detectDialect(
  head: string,
  isUtf16: boolean,
  options: RecordsOptions,
): { dialect: Dialect; fits: boolean } {
  const declared = SEP_LINE.exec(head)?.[1];
  const lineBreaks = endsRowsWithCarriageReturn(head) ? ['\r\n', '\n', '\r'] : ['\r\n', '\n'];
  const base = { hasQuoting: true, lineBreaks, leadingRows: declared === undefined ? 0 : 1 };
  const candidates = (declared === undefined ? DELIMITERS : [declared]).map(
    (delimiter): Dialect => ({ ...base, delimiters: [delimiter] }),
  );
  if (options.format === 'tsv' && declared === undefined) {
    // Plain TSV has no quoting, but the "Unicode text" of spreadsheets has.
    candidates.unshift({ ...base, delimiters: ['\t'], hasQuoting: isUtf16 });
  }
  // Any file has one column under a delimiter that it does not contain.
  if (options.columns?.length === 1) candidates.length = 1;
  let likeliest = { dialect: candidates[0]!, width: 0 };
  let earliest: Dialect | undefined;
  for (const candidate of candidates) {
    const dialect =
      options.columns === undefined ? withSpaces(head, candidate, options) : candidate;
    const rows = probe(head, dialect);
    const start = startOf(rows, options);
    const leadingRows = dialect.leadingRows + (start ?? Number.POSITIVE_INFINITY);
    // Under a wrong delimiter, all rows look like titles.
    if (leadingRows < (earliest?.leadingRows ?? PROBED_ROWS))
      earliest = { ...dialect, leadingRows };
    if (start === 0) break;
    const width = rows.find((row) => countFilled(row) > 0)?.length ?? 0;
    if (width > likeliest.width) likeliest = { dialect, width };
  }
  return { dialect: earliest ?? likeliest.dialect, fits: earliest !== undefined };
}

export function parserOptions({ delimiters, hasQuoting, lineBreaks }: Dialect): Options {
  return {
    delimiter: [...delimiters],
    record_delimiter: [...lineBreaks],
    quote: hasQuoting ? '"' : false,
    // A quote inside an unquoted field, as in 5" disk, is data.
    relax_quotes: true,
    relax_column_count: true,
  };
}

/** Compares column names, ignoring case and surrounding spaces. */
export function isSameName(a: string, b: string): boolean {
  return a.trim().toLowerCase() === b.trim().toLowerCase();
}

/** The number of cells that are not blank. */
export function countFilled(cells: readonly string[]): number {
  return cells.reduce((count, cell) => count + (cell.trim() === '' ? 0 : 1), 0);
}

/** A lone carriage return is data, unless the first row ends with one. */
function endsRowsWithCarriageReturn(head: string): boolean {
  const withoutQuotedFields = head.replace(/(?<=^|[,;\t|] ?)"[^"]*(?:""[^"]*)*"/g, '');
  return /^[^\r\n]*\r(?!\n)/.test(withoutQuotedFields);
}

/** Treats a space after the delimiter as part of it if the header always has one: `id, name`. */
function withSpaces(head: string, dialect: Dialect, options: RecordsOptions): Dialect {
  const [delimiter] = dialect.delimiters as [string];
  const rows = probe(head, dialect);
  const spaced = probe(head, { ...dialect, delimiters: [`${delimiter} `] });
  const header = startOf(spaced, options) ?? rows.findIndex((row) => countFilled(row) > 0);
  const width = spaced[header]?.length ?? 0;
  const isSpaced = delimiter !== '\t' && width > 1 && width === rows[header]?.length;
  return isSpaced ? { ...dialect, delimiters: [`${delimiter} `, delimiter] } : dialect;
}

/** The first rows. Malformed ones are ignored here, and reported when the file is read. */
function probe(head: string, dialect: Dialect): string[][] {
  const options = { ...parserOptions(dialect), to: PROBED_ROWS, skip_records_with_error: true };
  return parse(head, options).slice(dialect.leadingRows);
}

/** The index of the header or first record. Only titles, which fill one cell, may precede a header. */
function startOf(rows: readonly string[][], { key, columns }: RecordsOptions): number | undefined {
  let hasTitle = false;
  for (const [index, row] of rows.entries()) {
    const filled = countFilled(row);
    if (filled === 0) continue;
    if (columns !== undefined) return row.length === columns.length ? index : undefined;
    const hasKey = key !== undefined && row.some((name) => isSameName(name, key));
    if (hasKey && (filled > 1 || !hasTitle)) return index;
    if (filled > 1) return undefined;
    hasTitle = true;
  }
  return undefined;
}
