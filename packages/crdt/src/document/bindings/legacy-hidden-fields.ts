/**
 * Keeps visible the texts that stored documents may have in *hidden fields*.
 *
 * A hidden field has what an editor once wrote for a map entry that was absent. It is a text that is
 * named after the rest of the editor's path, such as `files/a.js/code`, in the item that has the map.
 * `value` does not show that text, but editors must (docs/format.md).
 */
import type { Item } from '../state/contents.ts';
import type { State } from '../state/state.ts';
import { CREATED_BY_EDITOR, type MapStep, type TextAddress } from './field-path.ts';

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
