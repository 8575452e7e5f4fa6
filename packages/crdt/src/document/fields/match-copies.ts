/**
 * Matches the copies in an assigned array, such as `{ ...todo, rank }`, to the items that they were
 * made from. A copy has no identity, so it is recognized by its content, in this order:
 *
 * 1. a field named `id` or `key` whose value only one item has,
 * 2. all fields,
 * 3. all descriptive fields, which are those other than numbers and booleans,
 * 4. one descriptive field whose value only one item has.
 *
 * Numbers are usually ranks, which change with the order. They replace steps 3 and 4 only if the
 * descriptive fields of all items are equal.
 *
 * Cost: O(size of the list).
 */
import { isRecord } from './schema.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Matches the indexes `copies` of `given` to the indexes `originals` of `shown`. Returns the
 * original of each recognized copy.
 */
export function matchCopies(
  given: readonly unknown[],
  copies: readonly number[],
  shown: readonly unknown[],
  originals: readonly number[],
): Map<number, number> {
  const matches = new Map<number, number>();
  if (copies.length === 0 || originals.length === 0) return matches;
  const free = new Set(originals);
  // One step: pairs unmatched copies with free originals that are equal in the fields `names`, or
  // as a whole if that is undefined. `mustBeUnique` skips empty values, and those of several items.
  const match = (names: readonly string[] | undefined, mustBeUnique: boolean): void => {
    const keys = shown.map((value) => keyOf(value, names));
    // The indexes of `shown` by key, descending, so that `at(-1)` is the earliest item.
    const groups = new Map<string, number[]>();
    for (let index = keys.length - 1; index >= 0; index -= 1) {
      const key = keys[index] as string;
      if (!groups.get(key)?.push(index)) groups.set(key, [index]);
    }
    // Among equal items, prefer the one at the same index.
    for (const isInPlace of [true, false]) {
      for (const copy of copies.filter((each) => !matches.has(each))) {
        const key = keyOf(given[copy], names);
        const group = groups.get(key) ?? [];
        if (mustBeUnique && (group.length > 1 || EMPTY.includes(key))) continue;
        // Drops the items that are not free. With `mustBeUnique` they stay, to count as duplicates.
        while (!mustBeUnique && group.length > 0 && !free.has(group.at(-1) as number)) group.pop();
        const original = isInPlace ? copy : (group.at(-1) ?? -1);
        const isMatch = keys[original] === key && isWhole(given[copy], shown[original]);
        if (isMatch && free.delete(original)) matches.set(copy, original);
      }
    }
  };
  // The first item supplies the field names and types for the whole list. Steps 1 to 4 follow.
  const first = shown[0] as Fields;
  const names = isRecord(first) ? Object.keys(first) : [];
  const numbers = names.filter((name) => typeof first[name] === 'number');
  const descriptive = names.filter((name) => !['number', 'boolean'].includes(typeof first[name]));
  for (const name of ['id', 'key']) if (names.includes(name)) match([name], true);
  match(undefined, false);
  const common = keyOf(first, descriptive);
  const isAlike = shown.length > 1 && shown.every((each) => keyOf(each, descriptive) === common);
  if (!isAlike && descriptive.length > 0) match(descriptive, false);
  for (const name of isAlike ? numbers : descriptive) match([name], true);
  return matches;
}

/** The keys of field values that identify nothing. */
const EMPTY = ['[""]', '[[]]', '[{}]', '[null]'];

/** Serializes the named fields of a value, or the whole value. */
function keyOf(value: unknown, names?: readonly string[]): string {
  const parts = names?.map((name) => (value as Fields | undefined)?.[name]) ?? [value];
  return JSON.stringify(parts);
}

/** Whether `given` has every field of `shown`. An omitted field would keep its old value. */
export function isWhole(given: unknown, shown: unknown): boolean {
  return !isRecord(shown) || Object.keys(shown as object).every((name) => name in Object(given));
}
