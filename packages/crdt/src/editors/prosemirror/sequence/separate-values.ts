/**
 * Makes the parts of one stored value merge separately: the attributes of an inline node, and the marks
 * on a block.
 *
 * Each is stored as one *whole* object, of which one of two concurrent versions wins. So an edit also
 * stores each part that it changes by itself, as an *override*, and readers apply the overrides of all
 * users to the whole.
 *
 * A draft, or a writer that knows no overrides, replaces only the whole, and must win over the earlier
 * overrides. They therefore count only while the whole comes with *originals*: the values that the
 * overridden parts had before. Those also let a user undo an override that a colleague's whole includes.
 */
import { isRecord } from '../../../document/fields/schema.ts';
import type { Plain } from '../../../encoding/plain.ts';
import { isEqual } from './sequence.ts';

export type Values = { readonly [name: string]: Plain };

/** Each override and each original is an array with the part's value, or an empty one if it has none. */
export interface StoredValues {
  readonly whole: unknown;
  readonly originals: unknown;
  readonly overrides: Values;
}

/** Returns the merged parts. */
export function readValues({ whole, originals, overrides }: StoredValues): Values {
  if (!isRecord(originals)) return asValues(whole);
  const values = new Map(Object.entries(asValues(whole)));
  for (const [name, box] of Object.entries({ ...asValues(originals), ...overrides })) {
    if (!Array.isArray(box)) continue;
    if (box.length === 0) values.delete(name);
    else values.set(name, box[0]);
  }
  return Object.fromEntries(values);
}

/**
 * Returns what to store for an edit from `old` to `now`. Those two lack the parts that the editor's schema
 * does not know, which stay. An override that is null must be removed.
 */
export function changeValues(
  stored: StoredValues,
  old: Values,
  now: Values,
): { whole: Values; originals: Values; overrides: Values } {
  const before = readValues(stored);
  const box = (values: Values, name: string): Plain[] =>
    Object.hasOwn(values, name) ? [values[name] as Plain] : [];
  const changed = Object.keys({ ...old, ...now }).filter(
    (name) => !isEqual(box(old, name), box(now, name)),
  );
  const boxes = (values: Values): Values =>
    Object.fromEntries(changed.map((name) => [name, box(values, name)]));

  // Overrides that a later whole has replaced must not come back with the new originals.
  const outdated = isRecord(stored.originals) ? [] : Object.keys(stored.overrides);
  const overrides = { ...Object.fromEntries(outdated.map((name) => [name, null])), ...boxes(now) };
  const originals = { ...boxes(before), ...asValues(stored.originals) };
  return { whole: readValues({ whole: before, originals: {}, overrides }), originals, overrides };
}

export function asValues(stored: unknown): Values {
  return isRecord(stored) ? (stored as Values) : {};
}
