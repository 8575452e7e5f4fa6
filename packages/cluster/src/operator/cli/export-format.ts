/**
 * The lines that `export` writes and `import` reads (docs/inspecting.md).
 *
 * Invariant: any key and value survive both formats byte for byte, and no cell of CSV is a formula.
 */
import { isUtf8 } from 'node:buffer';
import { show } from '@ds/internal';
import { printableJson } from '@ds/internal/terminal';
import type { DataEntry } from '../admin/data-operations.ts';
import { entryJson } from './terminal.ts';

export interface Exported {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly expiresAtMs?: number | undefined;
}

const CSV_COLUMNS: readonly string[] = ['key', 'value', 'encoding', 'expiresAtMs'];
export const CSV_HEADER = 'key,value,encoding,expiresAtMs\r\n';

/** What a spreadsheet would evaluate, and the apostrophe that prevents it. */
const FORMULA = /^(\s*[=+\-@]|['\t\r])/;
const NEGATIVE_NUMBER = /^-\d+(\.\d+)?$/;
/** They would be lost in a spreadsheet, or act on a terminal. */
const CONTROLS = /(?![\t\n])\p{Cc}/u;
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
const JSON_FIELDS = ['key', 'value', 'expiresAtMs', 'version', 'siblings', 'indexKey'];

export function jsonLine(entry: DataEntry): string {
  return `${printableJson({ ...entryJson(entry), expiresAtMs: entry.expiresAtMs })}\n`;
}

export function csvLine({ key, value, expiresAtMs }: DataEntry): string {
  const both = [key, value].map((each) => Buffer.from(each, 'base64'));
  const isText = both.every((bytes) => isUtf8(bytes) && !CONTROLS.test(bytes.toString()));
  const cells = (isText ? both.map(String) : [key, value]).map(cellOf);
  return `${cells.join(',')},${isText ? 'text' : 'base64'},${expiresAtMs ?? ''}\r\n`;
}

function cellOf(text: string): string {
  const inert = FORMULA.test(text) && !NEGATIVE_NUMBER.test(text) ? `'${text}` : text;
  return /[",;\s]/.test(inert) ? `"${inert.replaceAll('"', '""')}"` : inert;
}

/**
 * @param given the fields of a line of JSON, or the cells of a row by column
 * @returns undefined unless `export` writes fields with these names
 * @throws {RangeError} if it could not have written one of their values
 */
export function parseExported(
  given: Readonly<Record<string, unknown>>,
  isTable: boolean,
): Exported | undefined {
  const fields = isTable ? byColumn(given) : given;
  // Another file that happens to have a key and a value must not lose its other fields.
  const known = isTable ? CSV_COLUMNS : JSON_FIELDS;
  if (!Object.keys(fields).every((name) => known.includes(name))) return undefined;
  // A table without these, or JSON with other values, was never an export.
  const needed = isTable ? ['key', 'value', 'encoding'] : ['key', 'value'];
  if (!needed.every((name) => fields[name] !== undefined)) return undefined;
  if (!isTable && ![fields.key, fields.value].every(isTextOrBase64)) return undefined;
  const wrong = (name: string, expected: string): RangeError =>
    new RangeError(`${name} must be ${expected}, got ${show(fields[name])}; correct that field`);
  if (isTable && fields.encoding !== 'text' && fields.encoding !== 'base64') {
    throw wrong('encoding', "'text' or 'base64'");
  }
  const [key, value] = ['key', 'value'].map((name) => {
    const field = isTable ? fromCell(fields[name], fields.encoding) : fields[name];
    const bytes = bytesOf(field);
    if (bytes) return bytes;
    throw wrong(name, typeof field === 'string' ? 'well-formed text' : 'valid base64');
  }) as [Buffer, Buffer];
  const expiry = String(fields.expiresAtMs ?? '');
  if (expiry === '') return { key, value };
  if (/^\d{1,15}$/.test(expiry)) return { key, value, expiresAtMs: Number(expiry) };
  throw wrong('expiresAtMs', 'a time in milliseconds with all its digits, or empty');
}

function isTextOrBase64(field: unknown): boolean {
  return typeof field === 'string' || String(Object.keys(Object(field))) === 'base64';
}

/** Ignores the case of the names, and spaces around them. */
function byColumn(cells: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const columnOf = (name: string): string =>
    CSV_COLUMNS.find((column) => column.toLowerCase() === name.trim().toLowerCase()) ?? name;
  return Object.fromEntries(Object.entries(cells).map(([name, cell]) => [columnOf(name), cell]));
}

function fromCell(cell: unknown, encoding: unknown): unknown {
  if (typeof cell !== 'string') return undefined;
  const text = cell.replace(/^'/, '');
  return encoding === 'text' ? text : encoding === 'base64' ? { base64: text } : undefined;
}

function bytesOf(field: unknown): Buffer | undefined {
  if (typeof field === 'string') return field.isWellFormed() ? Buffer.from(field) : undefined;
  const { base64, ...others } = Object(field) as { base64?: unknown };
  const isValid = typeof base64 === 'string' && base64.length % 4 === 0 && BASE64.test(base64);
  return isValid && Object.keys(others).length === 0 ? Buffer.from(base64, 'base64') : undefined;
}
