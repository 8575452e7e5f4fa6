import { isDate, isMap, isPlainObject, isSet } from '@ds/internal';

/**
 * Copies a command on submission, because it is queued and may be decided more than once. Later
 * mutations by the caller have no effect.
 *
 * Plain objects and arrays are copied and frozen, so `decide` cannot mutate them either. Dates,
 * maps, sets and byte arrays are copied. Other values, such as class instances, are passed by
 * reference.
 */
export function copyOfCommand<Command>(command: Command): Command {
  return copyOf(command, new Map()) as Command;
}

/** @param copies the objects already visited, which preserves shared and cyclic references */
function copyOf(value: unknown, copies: Map<unknown, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const known = copies.get(value);
  if (known !== undefined) return known;
  const remember = <T>(copy: T): T => {
    copies.set(value, copy);
    return copy;
  };
  if (Array.isArray(value)) {
    const list = remember<unknown[]>([]);
    for (const item of value) list.push(copyOf(item, copies));
    return Object.freeze(list);
  }
  if (isDate(value)) return remember(new Date(value));
  if (value instanceof Uint8Array) return remember(new Uint8Array(value));
  if (isMap(value)) {
    const map = remember(new Map());
    for (const [key, item] of value) map.set(copyOf(key, copies), copyOf(item, copies));
    return map;
  }
  if (isSet(value)) {
    const set = remember(new Set());
    for (const item of value) set.add(copyOf(item, copies));
    return set;
  }
  if (!isPlainObject(value)) return value;
  const fields = remember<Record<string, unknown>>({});
  for (const name of Object.keys(value)) fields[name] = copyOf(value[name], copies);
  return Object.freeze(fields);
}
