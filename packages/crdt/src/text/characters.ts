/** Maps between positions and character ids, for anchors. */
import { argument, integer } from '@ds/internal';
import { characterOf, eventIdOf } from './event-ids.ts';
import type { History } from './history.ts';
import type { CharacterRun, EventId } from './update.ts';

/** The result of {@link Text.locate}. */
export interface CharacterPlace {
  /** The character's index in the current text, or where it would be if it is deleted. */
  readonly position: number;
  /** The length of the adjacent run of consecutive ids with the same visibility. */
  readonly count: number;
  /** False once deleted. */
  readonly visible: boolean;
}

export function charactersAt(history: History, position: number, count: number): CharacterRun[] {
  const { tree } = history.identities();
  const runs: CharacterRun[] = [];
  for (let done = 0; done < count;) {
    tree.seekNewest(position + done);
    const name = eventIdOf(history, tree.idHere());
    const length = Math.min(count - done, tree.lengthHere - tree.offset, name.count);
    runs.push({ ...name, count: length });
    done += length;
  }
  return runs;
}

export function placeOf(
  history: History,
  name: EventId,
  count: number,
): CharacterPlace | undefined {
  const id = characterOf(history, name);
  if (id < 0) return undefined;
  const { tree } = history.identities();
  tree.seekId(id);
  const length = Math.min(count, tree.lengthHere - tree.offset, eventIdOf(history, id).count);
  return { position: tree.newestBefore(), count: length, visible: tree.visibleHere };
}

/** Throws unless [`start`, `start + count`) is a range within a text of `length`. */
export function checkRange(length: number, start: number, count: number): void {
  if (Number.isInteger(start) && Number.isInteger(count) && start >= 0 && count >= 0) {
    if (start + count <= length) return;
  }
  argument('the position', start, integer(0, length));
  argument('the character count', count, integer(0, length - start));
}
