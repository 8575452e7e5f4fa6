/** Reads CSV, TSV, JSON lines and JSON arrays. An error names the line. */
import { isPlainObject, parseExactJson, show, syntaxProblem } from '@ds/internal';
import {
  containerOf,
  DecodedText,
  encodingOf,
  InputError,
  isSameName,
  readRecords,
  readTable,
  SIGNATURE_BYTES,
  type TableRow,
} from '@ds/internal/records';
import type { InputOptions } from '../dataset.ts';
import { converter, emptyRow, indexOfColumn } from './columns.ts';
import { decompressed } from './compression.ts';
import type { FileSplit } from './input.ts';
import { type ObjectVersion, type ReadObject, streamObject } from './objects.ts';

type Warn = (message: string) => void;

export type TextObject = ObjectVersion & Pick<FileSplit, 'encoding'>;

const SPELLING = {
  key: 'the columns of dataset()',
  columns: 'header: false',
  keepsHeaders: 'keepRepeatedHeaders: true',
  csv: "format: 'csv'",
  tsv: "format: 'tsv'",
};
const LINE_FEED = 10;
const MAX_LINE_LENGTH = 16 * 1024 * 1024;
/**
 * Matches text with a number that parsing might round: one with about 16 digits or more, or with an
 * exponent of three digits. Shorter numbers need no check.
 */
const MAY_BE_ROUNDED = /\d[\d.]{15}|\d[eE][+-]?\d{3}/;
const ROWS_PER_BATCH = 1_000;

function decoded(bytes: AsyncIterable<Uint8Array>, { encoding }: FileSplit): DecodedText {
  return new DecodedText(bytes, { encoding, option: '--encoding or the option encoding' });
}

function textOf(split: FileSplit, read: ReadObject): DecodedText {
  return decoded(decompressed(streamObject(read, split)), split);
}

function atLine(line: number, error: unknown): unknown {
  return error instanceof InputError ? new InputError(`line ${line}: ${error.message}`) : error;
}

export async function* readCsv(
  split: FileSplit,
  options: InputOptions,
  read: ReadObject,
  warn: Warn,
  onSkip: () => void,
): AsyncGenerator<unknown[]> {
  const { columns, header = true } = options;
  if (columns === undefined) {
    throw new InputError(
      'CSV has no types: declare the columns to read, as in ' +
        "dataset(name, { columns: { city: 'string', price: 'number' } })",
    );
  }
  const names = Object.keys(columns);
  const table = readTable(textOf(split, read), {
    format: split.format === 'tsv' ? 'tsv' : 'csv',
    isFormatExplicit: options.format !== undefined,
    ...(header ? { key: names[0] } : { columns: names }),
    keepsHeaders: options.keepRepeatedHeaders ? 'all' : 'marked',
    warn,
    onSkip,
    spelling: SPELLING,
  });
  const template = emptyRow(names);
  const fieldsOf = (first: TableRow) =>
    names.map((name) => ({
      name,
      index: indexOfColumn(first.names, name),
      convert: converter(name, columns[name]!, options, first.delimiter),
    }));
  let fields: ReturnType<typeof fieldsOf> | undefined;
  let blanks: { readonly firstLine: number; count: number } | undefined;
  for await (const chunk of table) {
    const rows: unknown[] = [];
    for (const each of chunk) {
      fields ??= fieldsOf(each);
      if (each.isBlank) (blanks ??= { firstLine: each.line, count: 0 }).count += 1;
      const row = { ...template };
      try {
        for (const { name, index, convert } of fields) row[name] = convert(each.cells[index]);
      } catch (error) {
        throw atLine(each.line, error);
      }
      rows.push(row);
    }
    yield rows;
  }

  if (blanks === undefined) return;
  warn(
    `line ${blanks.firstLine}: rows of only empty cells are read as records (${blanks.count} in ` +
      "this file): filter them out if they are a spreadsheet's empty rows",
  );
}

/** Parses JSON values, and selects their declared columns. */
function jsonParser(options: InputOptions, warn: Warn) {
  const fields = Object.entries(options.columns ?? {}).map(([name, type]) => {
    return { name, convert: converter(name, type, options), isSeen: false };
  });
  const template = emptyRow(fields.map(({ name }) => name));
  const isRead = (key: string): boolean =>
    fields.length === 0 || fields.some(({ name }) => key === name || isSameName(key, name));
  let hasRows = false;
  /** An absent field is `null`, so a misspelled column would otherwise go unnoticed. */
  const finish = (): void => {
    for (const { name, isSeen } of fields) {
      if (hasRows && !isSeen)
        warn(`no row of a split has the field '${name}', which is read as null`);
    }
  };
  const parse = (text: string): unknown => {
    hasRows = true;
    let value: unknown;
    try {
      value = MAY_BE_ROUNDED.test(text)
        ? parseExactJson(text, { keepsNegativeZero: true, keepsPrintedIntegers: true, isRead })
        : JSON.parse(text);
    } catch (error) {
      const { message } = error as Error;
      if (error instanceof RangeError) throw new InputError(message);
      const problem = text.trim() === '[' ? 'it starts an array' : syntaxProblem(error as Error);
      throw new InputError(
        `this is not one JSON value (${problem}): correct it, or pass format: 'json' for an ` +
          'array or for objects that span lines',
      );
    }
    if (fields.length === 0) return value;
    if (!isPlainObject(value)) {
      throw new InputError(
        `a row with columns must be an object, got ${show(value)}: pass format: 'json' for an array`,
      );
    }
    const row = { ...template };
    for (const field of fields) {
      const { name, convert } = field;
      const key = Object.hasOwn(value, name)
        ? name
        : Object.keys(value).find((each) => isSameName(each, name));
      if (key === undefined) continue;
      row[name] = convert(value[key]);
      field.isSeen = true;
    }
    return row;
  };
  return { parse, finish };
}

export async function* readJson(
  split: FileSplit,
  options: InputOptions,
  read: ReadObject,
  warn: Warn,
): AsyncGenerator<unknown[]> {
  const { parse, finish } = jsonParser(options, warn);
  const rows: unknown[] = [];
  for await (const { line, json } of readRecords(textOf(split, read), { format: 'json' })) {
    try {
      rows.push(parse(json));
    } catch (error) {
      throw atLine(line, error);
    }
    if (rows.length === ROWS_PER_BATCH) yield rows.splice(0);
  }
  yield rows;
  finish();
}

/**
 * Whether a file can be split at any line feed byte. Only uncompressed UTF-8 is: elsewhere, that
 * byte value may occur inside a character or in compressed data.
 */
export async function isSplittable(object: TextObject, read: ReadObject): Promise<boolean> {
  if (encodingOf(object.encoding) !== 'utf-8') return false;
  const head = await read(object, 0, Math.min(SIGNATURE_BYTES, object.size));
  return containerOf(head) === undefined;
}

export async function* readJsonLines(
  split: FileSplit,
  options: InputOptions,
  read: ReadObject,
  warn: Warn,
): AsyncGenerator<unknown[]> {
  const { parse, finish } = jsonParser(options, warn);
  let line = 0;
  const rowsOf = (text: string): unknown[] => {
    const rows: unknown[] = [];
    for (const each of text.split(text.includes('\r') ? /\r\n?|\n/ : '\n')) {
      line += 1;
      // This also trims the byte order marks of concatenated files.
      const json = each.trim();
      try {
        if (json !== '') rows.push(parse(json));
      } catch (error) {
        throw atLine(line, error);
      }
    }
    return rows;
  };
  const isWhole = split.start === 0 && split.end === split.size;
  const texts = isWhole ? textOf(split, read) : decoded(bytesOfLines(split, read), split);
  let partial = '';
  try {
    for await (const text of texts) {
      // A final carriage return may be the first half of a line break.
      const feed = text.lastIndexOf('\n');
      const end = feed >= 0 ? feed : text.slice(0, -1).lastIndexOf('\r');
      if (end >= 0) yield rowsOf((partial + text.slice(0, end)).replace(/\r$/, ''));
      partial = end >= 0 ? text.slice(end + 1) : partial + text;
      if (partial.length <= MAX_LINE_LENGTH) continue;
      const problem = `it exceeds ${MAX_LINE_LENGTH} characters: pass format: 'json' for an array`;
      throw atLine(line + 1, new InputError(problem));
    }
    yield rowsOf(partial);
    finish();
  } catch (error) {
    if (!(error instanceof InputError) || split.start === 0) throw error;
    // Only an error is worth counting the lines of the earlier splits.
    const earlier = 1 + (await countLineFeeds({ ...split, size: split.start - 1 }, read));
    throw new InputError(
      error.message.replace(/(?<=^line )\d+/, (at) => `${Number(at) + earlier}`),
    );
  }
}

/**
 * Yields the bytes of the lines that start within the split, the byte range of the file that this
 * task reads. The last of these lines may end far beyond that range.
 */
async function* bytesOfLines(split: FileSplit, read: ReadObject): AsyncGenerator<Uint8Array> {
  let position = Math.max(0, split.start - 1);
  let hasStarted = split.start === 0;
  for await (const chunk of streamObject(read, split, position)) {
    // The line feed at `end - 1`, or the first one after it, ends the split.
    const isLast = split.end < split.size && position + chunk.length >= split.end;
    const last = isLast ? chunk.indexOf(LINE_FEED, Math.max(0, split.end - 1 - position)) : -1;
    const from: number = hasStarted ? 0 : chunk.indexOf(LINE_FEED) + 1;
    hasStarted ||= from > 0;
    if (hasStarted) yield chunk.subarray(from, last < 0 ? chunk.length : last + 1);
    if (last >= 0) return;
    position += chunk.length;
  }
}

async function countLineFeeds(object: ObjectVersion, read: ReadObject): Promise<number> {
  let count = 0;
  for await (const chunk of streamObject(read, object)) {
    for (let at = chunk.indexOf(LINE_FEED); at >= 0; at = chunk.indexOf(LINE_FEED, at + 1)) {
      count += 1;
    }
  }
  return count;
}
