/** Turns a record into a key and a value, for the `import` commands. */
import { Buffer } from 'node:buffer';
import { InputError } from '../input-files/input-error.ts';
import { isSameName } from './dialect.ts';
import type { DataRecord, Field, RecordFormat } from './records.ts';

/** By the extension. `-`, which is standard input, has JSON lines. */
export function formatOfFile(file: string): RecordFormat {
  if (file === '-') return 'jsonl';
  const ending = /\.(jsonl|ndjson|json|csv|tsv)$/i.exec(file)?.[1]?.toLowerCase();
  if (ending === undefined)
    throw new InputError(`--format is required for ${file}: pass jsonl, json, csv or tsv`);
  return ending === 'ndjson' ? 'jsonl' : (ending as RecordFormat);
}

/**
 * @param key the name of the field that becomes the key
 * @param value the same for the value; without it, the value is the entire record as JSON
 */
export function entryOfRecord(
  record: DataRecord,
  key: string,
  value: string | undefined,
): { key: Buffer; value: Buffer } {
  const field = fieldOf(record, key);
  if (field === '') throw new InputError(`'${key}' is empty`);
  if (typeof field !== 'string' && /^(null|[[{])/.test(field.json)) {
    const kind = field.json === 'null' ? 'null' : field.json[0] === '[' ? 'an array' : 'an object';
    throw new InputError(`'${key}' is ${kind}, but a key must be a string, number or boolean`);
  }
  return {
    key: encode(field, key),
    value: value === undefined ? Buffer.from(record.json) : encode(fieldOf(record, value), value),
  };
}

/** Case and surrounding spaces are ignored unless a field has exactly that name. */
function fieldOf({ fields }: DataRecord, name: string): Field {
  const exact = fields.filter(([each]) => each === name);
  const found = exact.length > 0 ? exact : fields.filter(([each]) => isSameName(each, name));
  if (found.length === 1) return found[0]![1];
  if (found.length > 1) {
    throw new InputError(`several fields are named '${name}': give each a distinct name`);
  }
  const known = fields.slice(0, 20).map(([each]) => each.slice(0, 80));
  throw new InputError(`there is no '${name}' field; the fields are: ${known.join(', ')}`);
}

function encode(field: Field, name: string): Buffer {
  const text = typeof field === 'string' ? field : field.json;
  if (text.isWellFormed()) return Buffer.from(text);
  throw new InputError(`'${name}' contains an unpaired surrogate, which UTF-8 cannot represent`);
}
