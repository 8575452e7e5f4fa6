/** Reads one part of a document's value, without building the lists and maps around it. */
import type { Path } from '../state/document-change.ts';
import type { State } from '../state/state.ts';
import { readItem } from './list.ts';
import type { Field } from './schema.ts';

/** The type of the part of `Value` at a path. It includes undefined past a list's index or a map's key. */
export type ValueAt<Value, Steps extends Path> = Steps extends readonly []
  ? Value
  : Steps extends readonly [infer Step, ...infer Rest extends Path]
    ? ValueAt<PartOf<Value, Step>, Rest>
    : unknown;

type PartOf<Value, Step> = Value extends undefined
  ? undefined
  : Step extends keyof Value
    ? Value[Step] | (number extends keyof Value ? undefined : never)
    : unknown;

export function readAt(state: State, schema: Field, path: Path): unknown {
  // Find the innermost list item or map entry on the path.
  let item = state.root;
  let itemField = schema;
  let itemDepth = 0;
  let field = schema;
  let depth = 0;
  while (depth < path.length && field.step) {
    const [nextItem, nextField] = field.step(state, item, `${path[depth++]}`);
    if (nextItem === undefined || nextField === undefined) return undefined;
    field = nextField;
    if (nextItem === item) continue;
    item = nextItem;
    itemField = field;
    itemDepth = depth;
  }

  // Most fields return one object until they change, and are read without their siblings. The others,
  // such as a group of fields, keep their identity only as a part of their item's value.
  if (depth > itemDepth && !item.isFresh) {
    // This marks the item as read, so that an assignment skips its initial values too.
    item.type = itemField;
    const before = path.slice(itemDepth, depth).reduce(partOf, item.value);
    const value = field.read(state, item, before);
    const isStable = value === field.read(state, item, before);
    if (isStable) return path.slice(depth).reduce(partOf, value);
  }
  return path.slice(itemDepth).reduce(partOf, readItem(state, item, itemField));
}

function partOf(value: unknown, key: string | number): unknown {
  return Object.hasOwn(value ?? {}, key) ? (value as Record<string, unknown>)[key] : undefined;
}
