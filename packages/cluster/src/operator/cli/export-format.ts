/**
 * The lines that `export` writes and `import` reads (docs/data.md).
 *
 * Invariant: any key and value survive both formats byte for byte, and no cell of CSV is a formula.
 */
import { isUtf8 } from 'node:buffer';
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
 * @returns undefined unless `export` could have written them
 */
export function parseExported(
  given: Readonly<Record<string, unknown>>,
  isTable: boolean,
): Exported | undefined {
  const fields = isTable ? byColumn(given) : given;
  // Another file that happens to have a key and a value must not lose its other fields.
  const known = isTable ? CSV_COLUMNS : JSON_FIELDS;
  if (!Object.keys(fields).every((name) => known.includes(name))) return undefined;
  const [key, value] = [fields.key, fields.value].map((field) =>
    bytesOf(isTable ? fromCell(field, fields.encoding) : field),
  );
  if (key === undefined || value === undefined) return undefined;
  const expiry = String(fields.expiresAtMs ?? '');
  if (expiry === '') return { key, value };
  return /^\d{1,15}$/.test(expiry) ? { key, value, expiresAtMs: Number(expiry) } : undefined;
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
