/**
 * Drops the marks that can no longer affect any character, so that editing a block does not slow down
 * with its history.
 *
 * A *mark* sets a name, such as bold, to a value on a range of a text. It is never deleted: a *removal*
 * is another mark, with the value null. Of the marks on a character, the last one in the *total order*
 * wins, which is the order of operations that all replicas share. A range ends at two *boundaries*,
 * each directly before or after a character that may since have been deleted. A *placed* mark also has
 * the indexes that its boundaries have now.
 *
 * Two passes shorten the list. For a comment and its removal, the first drops the comment, which is
 * overwritten. The second then drops the removal, which has nothing left to remove.
 *
 * Invariant: the remaining marks format all text as the complete list does, also text that is inserted
 * later. That holds until a mark is undone, redone, or arrives late and sorts before another.
 *
 * Cost: O(m log m) for m marks.
 */
import { countWhile } from '@ds/internal';
import { NONE } from '../../../document/history/operation.ts';
import type { Container, Gap, Mark } from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import { type PlacedMark, placeMarks } from '../sequence/sequence.ts';

/**
 * Returns the placed marks of a text that matter, in the total order.
 * @param marks those that touch one line, if the result is needed only for that line
 */
export function liveMarks(state: State, text: Container, marks?: readonly Mark[]): PlacedMark[] {
  const placed = placeMarks(state, text, marks);
  return withoutIdleRemovals(placed.length > 1 ? withoutOverwritten(state, text, placed) : placed);
}

/** Drops each mark that a later one with the same name and visible range covers. */
function withoutOverwritten(state: State, text: Container, marks: PlacedMark[]): PlacedMark[] {
  const { elements } = state;
  const isVisible = ({ element }: Gap): boolean =>
    element !== NONE && elements.endOf(text.head, element) > elements.indexOf(text.head, element);

  // Equal indexes are not enough. Several boundaries can share an index, with deleted characters
  // between them, and text that is inserted there later may fall inside one range but not the other. So
  // this accepts only an order that is certain: of the boundaries at one index, the one after a visible
  // character is the first, and the one before a visible character is the last.
  const isNotAfter = (a: Gap, b: Gap): boolean =>
    (a.element === b.element && a.isBefore === b.isBefore) ||
    (!a.isBefore && isVisible(a)) ||
    (b.isBefore && isVisible(b));

  // The marks are visited from last to first.
  const latest = new Map<string, PlacedMark>();
  const isLive = (placed: PlacedMark): boolean => {
    const { mark, start, end } = placed;
    const key = `${start} ${end} ${mark.name}`;
    const later = latest.get(key)?.mark;
    if (later && isNotAfter(later.from, mark.from) && isNotAfter(mark.to, later.to)) return false;
    latest.set(key, placed);
    return true;
  };
  return marks.reverse().filter(isLive).reverse();
}

/** Drops each removal whose range touches no mark that sets its name. */
function withoutIdleRemovals(marks: PlacedMark[]): PlacedMark[] {
  if (marks.every(({ mark }) => mark.value !== null)) return marks;
  /** By name: the marks' starts in ascending order, each with the furthest end of any mark up to it. */
  const reaches = new Map<string, { start: number; end: number }[]>();
  for (const { mark, start, end } of marks.toSorted((a, b) => a.start - b.start)) {
    if (mark.value === null) continue;
    const known = reaches.get(mark.name) ?? [];
    reaches.set(mark.name, known);
    known.push({ start, end: Math.max(end, known.at(-1)?.end ?? end) });
  }
  return marks.filter(({ mark, start, end }) => {
    if (mark.value !== null) return true;
    const known = reaches.get(mark.name) ?? [];
    // Of the marks that start by this removal's end, one must reach its start.
    const reach = known[countWhile(known, (each) => each.start <= end) - 1];
    return reach !== undefined && reach.end >= start;
  });
}
