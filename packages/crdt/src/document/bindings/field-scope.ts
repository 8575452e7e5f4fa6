/**
 * Selects the undo steps that changed one field and nothing else, so that an editor's undo leaves
 * the rest of the document alone.
 *
 * Cost: a step is decoded once, when an undo first considers it.
 */

import { type Document, partsOf } from '../api/document.ts';
import type { DocumentSchema } from '../api/options.ts';
import type { Step, StepFilter } from '../changes/undo-stack.ts';
import { ERASE, INSERT, MOVE, type Operation, REMOVE, TYPE, WRITE } from '../history/operation.ts';
import type { Container, Item } from '../state/contents.ts';
import type { State } from '../state/state.ts';
import type { FieldBinding } from './field-binding.ts';
import type { TextAddress } from './field-path.ts';

/** `'field'`: an editor undoes only changes of its own field. `'document'`: any local change. */
export type UndoScope = 'field' | 'document';

export function fieldScope(document: Document<DocumentSchema>, field: FieldBinding): StepFilter {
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

  return (step) => {
    const address = field.visibleAddress;
    // An editor of a removed item accepts no edits, so its undo must reach the removal.
    if (address === undefined) return field.isRemoved;
    let answer = known.get(step);
    if (answer?.item !== address.item) {
      known.set(step, (answer = { item: address.item, isInScope: changesOnly(field.parts, step) }));
    }
    return answer.isInScope;
  };
}

function isInField(
  { item, key }: TextAddress,
  place: Pick<Container, 'item' | 'key'> | undefined,
): boolean {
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
function placesOf(
  { kind, event, item, key, target, ranges }: Operation,
  state: State,
): (Pick<Container, 'item' | 'key'> | undefined)[] {
  if (kind === INSERT || kind === MOVE || kind === TYPE) return [state.containerAt(event, kind)];
  if (kind === ERASE) return ranges.map(({ start }) => state.containerAt(start, TYPE));
  if (kind === REMOVE) return [state.itemOf(target)?.container];
  // A write without a key announces how far back its author may undo.
  if (kind === WRITE && key === '') return [];
  const changed: Item | undefined = state.itemOf(item);
  return [changed && { item: changed, key }];
}
