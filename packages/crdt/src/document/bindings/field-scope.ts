/**
 * Selects the undo steps that changed one field and nothing else, so that an editor's undo leaves
 * the rest of the document alone. While the field's item is removed, the editor can only bring it
 * back: by undoing its removal, or by redoing its creation.
 *
 * Cost: a step is decoded once, when an undo first considers it, and each time while the item is
 * removed.
 */

import { ANY_STEP, type Document, partsOf } from '../api/document.ts';
import type { DocumentSchema } from '../api/options.ts';
import type { Step, StepFilter } from '../changes/undo-stack.ts';
import {
  ENTER,
  ERASE,
  INSERT,
  LEAVE,
  MOVE,
  type Operation,
  REMOVE,
  TYPE,
  WRITE,
} from '../history/operation.ts';
import type { Container, Item } from '../state/contents.ts';
import type { State } from '../state/state.ts';
import type { FieldBinding } from './field-binding.ts';
import type { TextAddress } from './field-path.ts';

/** `'field'`: an editor undoes only changes of its own field. `'document'`: any local change. */
export type UndoScope = 'field' | 'document';

/** The steps that an editor's undo and redo may take. */
export type StepFilters = Readonly<Record<'undo' | 'redo', StepFilter>>;

type Place = Pick<Container, 'item' | 'key'> | undefined;

export function stepFilters(
  document: Document<DocumentSchema>,
  field: FieldBinding,
  scope: UndoScope,
): StepFilters {
  if (scope === 'document') return { undo: ANY_STEP, redo: ANY_STEP };

  /** The answer for each step, which holds as long as the field belongs to `item`. */
  const known = new WeakMap<Step, { item: Item; isInScope: boolean }>();
  const changesOnly = (parts: readonly TextAddress[], step: Step): boolean => {
    const { state } = partsOf(document);
    for (const operation of operationsOf(step, state, document.replica)) {
      for (const place of placesOf(operation, state)) {
        if (!parts.some((part) => isInField(part, place))) return false;
      }
    }
    return true;
  };

  /** Whether a step removes or creates the item, or one around it, and changes nothing outside that. */
  const restores = (item: Item, step: Step, isRestoring: typeof removes): boolean => {
    const { state } = partsOf(document);
    const operations = [...operationsOf(step, state, document.replica)];
    return ancestryOf(item).some((restored) => {
      const others = operations.filter((each) => !isRestoring(each, restored, state));
      const isInside = (place: Place): boolean => ancestryOf(place?.item).includes(restored);
      return (
        others.length < operations.length &&
        others.every((each) => placesOf(each, state).every(isInside))
      );
    });
  };

  const filter = (step: Step, isRestoring: typeof removes): boolean => {
    const { address } = field;
    if (address === undefined) return false;
    if (field.visibleAddress === undefined) return restores(address.item, step, isRestoring);
    let answer = known.get(step);
    if (answer?.item !== address.item) {
      known.set(step, (answer = { item: address.item, isInScope: changesOnly(field.parts, step) }));
    }
    return answer.isInScope;
  };
  return { undo: (step) => filter(step, removes), redo: (step) => filter(step, creates) };
}

function removes(operation: Operation, item: Item, state: State): boolean {
  const { kind, target, key, value } = operation;
  if (kind === REMOVE) return state.itemOf(target) === item;
  const map = kind === LEAVE ? item.container : undefined;
  return map?.key === key && map.item === state.itemOf(operation.item) && item.key === value;
}

function creates({ kind, event }: Operation, item: Item, state: State): boolean {
  return (kind === INSERT || kind === ENTER) && state.itemOf(event) === item;
}

/** Returns an item and the items around it. */
function ancestryOf(item: Item | undefined): Item[] {
  const items: Item[] = [];
  for (let each = item; each; each = each.container?.item) items.push(each);
  return items;
}

function isInField({ item, key }: TextAddress, place: Place): boolean {
  while (place && place.item !== item) place = place.item.container;
  // A key is a type letter and the field's name. `//` then starts the name of an internal part of
  // that field, as in `body// blocks` of rich text.
  return place !== undefined && place.key.slice(1).replace(/\/\/.*/, '') === key.slice(1);
}

function* operationsOf(step: Step, { commits }: State, replica: number): Generator<Operation> {
  for (const { first, count } of step) {
    for (const { start, end } of commits.graph.rangesOf(replica, first, count)) {
      for (let index = commits.indexOf(start); index <= commits.indexOf(end - 1); index += 1) {
        yield* commits.operationsOf(index);
      }
    }
  }
}

/** The fields that an operation changed. */
function placesOf({ kind, event, item, key, target, ranges }: Operation, state: State): Place[] {
  if (kind === INSERT || kind === MOVE || kind === TYPE) return [state.containerAt(event, kind)];
  if (kind === ERASE) return ranges.map(({ start }) => state.containerAt(start, TYPE));
  if (kind === REMOVE) return [state.itemOf(target)?.container];
  // A write without a key announces how far back its author may undo.
  if (kind === WRITE && key === '') return [];
  const changed: Item | undefined = state.itemOf(item);
  return [changed && { item: changed, key }];
}
