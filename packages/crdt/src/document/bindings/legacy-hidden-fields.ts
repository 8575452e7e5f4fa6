/**
 * Keeps visible the texts that stored documents may have in *hidden fields*.
 *
 * A hidden field has what an editor once wrote for a map entry that was absent. It is a text that is
 * named after the rest of the editor's path, such as `files/a.js/code`, in the item that has the map.
 * `value` does not show that text, but editors must (docs/format.md).
 */
import { TextField } from '../fields/text-field.ts';
import type { Item } from '../state/contents.ts';
import type { State } from '../state/state.ts';
import {
  CREATED_BY_EDITOR,
  type MapStep,
  type ResolvedPath,
  type TextAddress,
} from './field-path.ts';

/**
 * Whether the hidden field stands in for an absent entry: it, or another hidden field of that entry,
 * was written to.
 */
export function usesHiddenField(state: State, { item, key, field, maps }: ResolvedPath): boolean {
  if (state.container(item, key)) return true;
  const absent = maps.at(-1);
  if (absent === undefined || !(field instanceof TextField)) return false;

  const mapName = absent.map.key.slice(1);
  const prefix = mapName === '' ? `t${absent.key}/` : `t${mapName}/${absent.key}/`;
  return (
    key.startsWith(prefix) &&
    state.fieldsOf(item).containers.some((each) => each.key.startsWith(prefix))
  );
}

/**
 * Returns the hidden fields that an editor shows before the text of the item `shown`. An entry that an
 * editor created does not replace its hidden field, which may arrive later. Otherwise one keystroke
 * could hide a whole file.
 */
export function hiddenFieldsBefore(
  state: State,
  maps: readonly MapStep[],
  shown: Item | undefined,
): TextAddress[] {
  const fields: TextAddress[] = [];
  for (const { entry, hidden } of maps) {
    if (hidden.item === shown || !state.container(hidden.item, hidden.key)) continue;
    if (entry && state.writes(entry, CREATED_BY_EDITOR)) fields.push(hidden);
  }
  return fields;
}
