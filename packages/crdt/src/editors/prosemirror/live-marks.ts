/**
 * Drops the marks that can no longer affect any character, such as a comment and its removal, so
 * that editing a block does not slow down with its history.
 *
 * Invariant: the remaining marks format all text as the complete list does, also text that is
 * inserted later, until a mark is undone, redone, or added before another in the total order. This
 * holds because the test compares boundaries in the order of all elements, which insertions and
 * deletions never change.
 *
 * Cost: O(m log m) for m marks.
 */

import { countWhile } from '@ds/internal';
import { NONE } from '../../document/history/operation.ts';
import type { Container, Gap, Mark } from '../../document/state/contents.ts';
import type { State } from '../../document/state/state.ts';
import { type PlacedMark, placeMarks } from './sequence.ts';

/**
 * Returns the placed marks of a text that matter, in the total order.
 * @param marks those that touch one line, if the result is needed only for that line
 */
export function liveMarks(state: State, text: Container, marks?: readonly Mark[]): PlacedMark[] {
  return withoutIdleRemovals(withoutOverwritten(state, text, placeMarks(state, text, marks)));
}

/** Drops each mark that a later one with the same name and visible range covers. */
function withoutOverwritten(state: State, text: Container, marks: PlacedMark[]): PlacedMark[] {
  const { elements } = state;
  const isVisible = ({ element }: Gap): boolean =>
    element !== NONE && elements.endOf(text.head, element) > elements.indexOf(text.head, element);
  // Of the boundaries at one index, the first follows a visible character and the last precedes one.
  const isNotAfter = (a: Gap, b: Gap): boolean =>
    (a.element === b.element && a.isBefore === b.isBefore) ||
    (!a.isBefore && isVisible(a)) ||
    (b.isBefore && isVisible(b));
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

/** Drops each removal whose range touches no mark of its name. */
function withoutIdleRemovals(marks: PlacedMark[]): PlacedMark[] {
  if (marks.every(({ mark }) => mark.value !== null)) return marks;
  /** By name: the starts in ascending order, each with the furthest end up to it. */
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
    const reach = known[countWhile(known, (each) => each.start <= end) - 1];
    return reach !== undefined && reach.end >= start;
  });
}
