/** Prints the contents of any message, for the scenarios that do not name its fields. */
import { textOf } from './machine.ts';
import type { Field } from './recording.ts';

const MAX_CHARACTERS = 400;

/** One field for each property of an object. Any other value is a single field called `name`. */
export function fieldsOf(value: unknown, name: string): Field[] {
  const entries = isRecord(value) ? Object.entries(value) : [[name, value] as const];
  return entries.map(([key, each]) => {
    const text = print(each);
    return [key, text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}…` : text];
  });
}

function isRecord(value: unknown): value is Record<string, unknown> {
  const isObject = typeof value === 'object' && value !== null;
  return isObject && !Array.isArray(value) && !(value instanceof Uint8Array);
}

function print(value: unknown): string {
  if (value instanceof Uint8Array) return printBytes(value);
  if (Array.isArray(value)) return `[${value.map(print).join(', ')}]`;
  if (!isRecord(value)) return String(value);
  const properties = Object.entries(value).map(([key, each]) => `${key}: ${print(each)}`);
  return `{ ${properties.join(', ')} }`;
}

/** Text is quoted. Of binary data, only the size tells a visitor anything. */
export function printBytes(bytes: Uint8Array): string {
  const isText = bytes.every((byte) => byte >= 0x20 && byte < 0x7f);
  if (isText) return `"${textOf(bytes)}"`;
  return bytes.length === 1 ? '1 byte' : `${bytes.length} bytes`;
}
