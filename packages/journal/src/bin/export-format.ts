/** The JSON Lines format of `export` and `import`, as specified in docs/format.md. */
import {
  argument,
  checkOptions,
  fromBase64,
  integer,
  isPlainObject,
  parseExactJson,
  RepeatedKeys,
  required,
  syntaxProblem,
  toBase64,
  validator,
} from '@ds/internal';
import { DELETED, type JournalRecord, type NewRecord } from '../journal.ts';
import { categoryName, checkWrites, shortWord } from '../validate.ts';
import type { Line } from './lines.ts';

export interface Checkpoint {
  readonly consumer: string;
  readonly position: number;
  readonly category?: string | undefined;
}

/** The removal watermarks of a category, or of the journal together with its last position. */
export interface Watermarks {
  readonly category?: string | undefined;
  readonly position?: number | undefined;
  readonly removed: number;
  readonly forgotten: number;
}

/** What a journal keeps beside its records. Keys and values are base64. */
export type State =
  | { readonly checkpoint: Checkpoint }
  | { readonly watermarks: Watermarks }
  | { readonly entry: { readonly key: string; readonly value: string } }
  | { readonly row: { readonly table: string; readonly values: readonly (string | null)[] } };

export interface ImportedRecord extends NewRecord {
  readonly stream: string;
  readonly position: number;
  readonly version: number | undefined;
  readonly recordedAt: number;
  /** Whether it is part of a full export, whose versions must be consecutive. */
  readonly isExact: boolean;
}

export type Item = (State | { readonly record: ImportedRecord }) & { readonly line: number };

/** Keeps a record's address, which is 256 times its position, a safe integer. */
const MAX_POSITION = 2 ** 45 - 1;
const MAX_TIME_MS = 2 ** 48 - 1;

const isBase64 = (value: unknown): boolean =>
  typeof value === 'string' && /^[\w+/-]*={0,2}$/.test(value) && value.length % 4 !== 1;
const base64 = validator<string>('base64 text', isBase64);
const count = integer(0, MAX_POSITION);
const texts = validator<readonly (string | null)[]>(
  'an array of strings and nulls',
  (value) => Array.isArray(value) && value.every((v) => v === null || typeof v === 'string'),
);

const STATE_FIELDS = {
  checkpoint: { consumer: required(shortWord), position: required(count), category: categoryName },
  watermarks: {
    category: categoryName,
    position: count,
    removed: required(count),
    forgotten: required(count),
  },
  entry: { key: required(base64), value: required(base64) },
  row: { table: required(shortWord), values: required(texts) },
};
const STATE_KINDS = Object.keys(STATE_FIELDS) as (keyof typeof STATE_FIELDS)[];
const RECORD_FIELDS = new Set([
  ...['position', 'stream', 'version', 'type', 'data', 'bytes'],
  ...['metadata', 'id', 'recordedAt', 'export'],
]);

export function toLine({ data, ...record }: JournalRecord): object {
  return data instanceof Uint8Array ? { ...record, bytes: toBase64(data) } : { ...record, data };
}

/** Marks the first and the last line, so that an import detects a truncated file. */
export async function* framed(lines: AsyncIterable<object>): AsyncGenerator<string> {
  let held: object | undefined;
  let isFirst = true;
  for await (const line of lines) {
    if (held !== undefined) {
      yield JSON.stringify(isFirst ? { ...held, export: 'begin' } : held);
      isFirst = false;
    }
    held = line;
  }
  if (held !== undefined) yield JSON.stringify(isFirst ? held : { ...held, export: 'end' });
}

/** Parses and validates an export. Records without a position or a time are assigned one. */
export class ExportParser {
  /** Differences between the file and what is imported. */
  readonly warnings: Set<string> = new Set();
  records = 0;
  readonly #now = Date.now();
  #position = 0;
  #recordedAt = 0;
  #isInFullExport = false;

  /** @param isJournalOnly skips the store's other keys and the rows of other tables */
  async *parse(lines: AsyncIterable<Line>, isJournalOnly: boolean): AsyncGenerator<Item> {
    let last = 0;
    const repeated = new RepeatedKeys();
    for await (const { number, text } of lines) {
      const item = atLine(number, () => this.#item(text, number));
      last = number;
      const name = this.#isInFullExport ? undefined : nameOf(item);
      if (name !== undefined) repeated.add(name, () => `${name.slice(0, 200)} on line ${number}`);
      if (!isJournalOnly || !('entry' in item || 'row' in item)) yield item;
      else this.warnings.add('skipped the saga index, read models and other data in the file');
    }
    if (repeated.summary) this.warnings.add(`the file repeats ${repeated.summary}`);
    if (!this.#isInFullExport) return;
    throw new Error(
      `the export is truncated after line ${last}; export again, or remove the field "export" from its first line to import this part`,
    );
  }

  #item(text: string, line: number): Item {
    if (text.startsWith('[')) {
      throw new TypeError(
        'found a JSON array, but import reads one record on each line; put each element on a line of its own, without the commas and brackets',
      );
    }
    const fields = parseJson(text);
    if (!isPlainObject(fields)) throw new TypeError('a line must have one JSON object');
    if (fields.export === 'begin') this.#isInFullExport = true;
    const kind = 'stream' in fields ? undefined : STATE_KINDS.find((name) => name in fields);
    const item =
      kind === undefined
        ? { record: this.#record(fields) }
        : { [kind]: checkOptions(kind, fields[kind] as object, STATE_FIELDS[kind]) };
    if (fields.export === 'end') this.#isInFullExport = false;
    return { ...item, line } as Item;
  }

  #record(fields: Readonly<Record<string, unknown>>): ImportedRecord {
    const { stream, type, bytes } = fields;
    if (typeof stream !== 'string' || typeof type !== 'string') {
      throw new TypeError('a line must have a stream and a type');
    }
    for (const name in fields) {
      if (RECORD_FIELDS.has(name) || this.warnings.size > 20) continue;
      this.warnings.add(`ignored the unknown field ${JSON.stringify(name)}`);
    }
    if (bytes != null && fields.data != null) {
      throw new TypeError('a line must have data or bytes, not both');
    }
    const data =
      bytes == null ? fields.data : fromBase64(argument('bytes', bytes as string, base64));
    const [id, metadata] = [fields.id ?? undefined, fields.metadata ?? undefined];
    const record = { type, data, ...(id !== undefined && { id }), metadata } as NewRecord;
    checkWrites([{ stream, records: [type === DELETED ? { type: 'tombstone' } : record] }]);
    const given = (name: string, least: number, most: number): number | undefined =>
      fields[name] == null
        ? undefined
        : argument(name, fields[name] as number, integer(least, most));
    const position = given('position', 1, MAX_POSITION);
    const recordedAt = given('recordedAt', 0, MAX_TIME_MS);
    const isExact = this.#isInFullExport;
    if ((position ?? Infinity) <= this.#position || (recordedAt ?? Infinity) < this.#recordedAt) {
      if (isExact) throw new RangeError('the record is out of order; import the export unsorted');
      this.warnings.add('records that were out of order got new positions and times');
    }
    this.#position = Math.max(position ?? 0, this.#position + 1);
    this.#recordedAt = Math.max(recordedAt ?? this.#now, this.#recordedAt);
    this.records += 1;
    const place = { position: this.#position, recordedAt: this.#recordedAt };
    return { ...record, ...place, stream, isExact, version: given('version', 1, MAX_POSITION) };
  }
}

/** What identifies an item, if anything does. */
function nameOf(item: Item): string | undefined {
  const quoted = JSON.stringify;
  if ('checkpoint' in item) return `the checkpoint ${quoted(item.checkpoint.consumer)}`;
  if ('entry' in item) return `the key ${quoted(item.entry.key)}`;
  if (!('record' in item) || item.record.id === undefined) return undefined;
  return `the id ${quoted(item.record.id)} of stream ${quoted(item.record.stream)}`;
}

function parseJson(text: string): unknown {
  try {
    return parseExactJson(text);
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    const message = `invalid JSON (${syntaxProblem(cause)}); put one complete record on each line`;
    throw new SyntaxError(message, { cause });
  }
}

/**
 * The version of an imported record. A stream starts above 1 if retention has removed its oldest
 * records.
 * @param current the version of its stream so far
 */
export function versionOf({ stream, version, isExact }: ImportedRecord, current: number): number {
  if (current === 0) return version ?? 1;
  if (!isExact || version === undefined || version === current + 1) return current + 1;
  throw new RangeError(
    `stream '${stream}' continues with version ${version} after ${current}; a line is missing or repeated`,
  );
}

/** Adds the line number to any error from `run`. */
export function atLine<T>(line: number, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    throw new Error(`line ${line}: ${(cause as Error).message}`, { cause });
  }
}

export const NOT_EMPTY = 'import requires an empty journal, but this one has records';
