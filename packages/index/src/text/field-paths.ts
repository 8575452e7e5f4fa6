/** Nested fields of a document, which are named by paths such as `author.name`. */
import { fieldOf } from '../stored-index.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * The value at a path. A path through an array gives an array with the values of all its items. A
 * field that has the whole path as its name takes precedence, as in a flattened record.
 */
export function valueAt(record: Fields, path: string): unknown {
  if (!path.includes('.') || Object.hasOwn(record, path)) return fieldOf(record, path);
  let value: unknown = record;
  for (const name of path.split('.')) {
    value = Array.isArray(value)
      ? value.flatMap((item) => childOf(item, name) ?? [])
      : childOf(value, name);
  }
  return value;
}

function childOf(parent: unknown, name: string): unknown {
  const isRecord = typeof parent === 'object' && parent !== null && !Array.isArray(parent);
  return isRecord ? fieldOf(parent as Fields, name) : undefined;
}
