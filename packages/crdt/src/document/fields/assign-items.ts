/**
 * Assigns an array to a list by editing only what differs, as after drag and drop. Recreating every
 * item instead would lose concurrent edits, and duplicate the list when two replicas assign.
 */
import type { State } from '../state/state.ts';
import { isWhole, matchCopies } from './match-copies.ts';

/** The edits of a list that an assignment needs. `Id` identifies an item while others move. */
export interface AssignableList<Id> {
  /** The items before the assignment. */
  readonly items: readonly Id[];
  /** Their values. */
  readonly shown: readonly unknown[];
  /** Whether an item is a group of fields, in which an omitted field keeps its value. */
  readonly hasFields: boolean;
  readonly draft: { readonly length: number; move(from: number, to: number): void };
  indexOf(item: Id): number;
  itemAt(index: number): Id | undefined;
  edit(item: Id, value: unknown): void;
  // These two take many items, because `content()` parses its field after each call.
  remove(items: readonly Id[]): void;
  insert(index: number, values: readonly unknown[]): void;
}

export function assignItems<Id>(
  state: State,
  values: readonly unknown[],
  list: AssignableList<Id>,
): void {
  const { items, shown } = list;
  const keepsLength = items.length === values.length;

  // Match an object to the item that it was read from, and a primitive to an equal item: if
  // possible, to the one at its own index.
  const nameOf = (each: unknown): unknown => state.shownAs(each as object) ?? each;
  const isInPlace = (index: number): boolean =>
    keepsLength && typeof values[index] !== 'object' && values[index] === shown[index];
  const named = new Map<unknown, Id[]>();
  items.forEach((each, index) => {
    const name = nameOf(shown[index]);
    if (!isInPlace(index) && !named.get(name)?.push(each)) named.set(name, [each]);
  });
  const wanted = values.map((each, index) =>
    isInPlace(index) ? items[index] : named.get(nameOf(each))?.shift(),
  );
  const kept = new Set(wanted);

  // Match the remaining objects to the items that they are edited copies of.
  const copies = [...values.keys()].filter(
    (index) => !wanted[index] && typeof values[index] === 'object',
  );
  const originals = [...items.keys()].filter((index) => !kept.has(items[index]));
  for (const [copy, original] of matchCopies(values, copies, shown, originals)) {
    const each = items[original] as Id;
    kept.add((wanted[copy] = each));
    list.edit(each, values[copy]);
  }

  const removed: Id[] = [];
  items.forEach((each, index) => {
    if (kept.has(each)) return;
    // Treat a new object at the same index as an edit, as produced by `todos.map(...)`.
    const isChanged = keepsLength && wanted[index] === undefined;
    if (isChanged && (!list.hasFields || isWhole(values[index], shown[index]))) {
      list.edit((wanted[index] = each), values[index]);
    } else removed.push(each);
  });
  list.remove(removed);

  // Insert the new items, and move the others into place.
  let firstNew = 0;
  wanted.forEach((each, index) => {
    if (each === undefined) return;
    if (firstNew < index) list.insert(firstNew, values.slice(firstNew, index));
    firstNew = index + 1;

    const from = list.indexOf(each);
    // If the item is one place further on, the one before it was dragged away, and should move.
    if (from === index + 1) {
      list.draft.move(index, Math.min(wanted.indexOf(list.itemAt(index)), list.draft.length - 1));
    } else if (from !== index) list.draft.move(from, index);
  });
  if (firstNew < values.length) list.insert(firstNew, values.slice(firstNew));
}
