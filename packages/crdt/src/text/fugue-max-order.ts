/**
 * Orders concurrent insertions into a `Text` by FugueMax, so that their runs do not interleave.
 *
 * Each insertion has a left and a right origin: its neighbours in its author's version. The spans
 * between them that the author had not seen are concurrent with it. They are ordered by their
 * origins, and by id where both origins are equal. A `Document` uses ../document/state/fugue-order.ts.
 *
 * Think of a tree in which each character is a child of its left origin, and the text is that tree in
 * pre-order. A new character must go among its *siblings*, the concurrent characters with the same left
 * origin, and never between a sibling and that sibling's descendants. If Ann types `ab` and Ben types
 * `x` after `[`, then `a` and `x` are siblings and `b` is a child of `a`, so the text is `[abx` or `[xab`.
 *
 * Source: M. Weidner and M. Kleppmann, "The Art of the Fugue", 2023.
 */
import type { EventGraph } from './event-graph.ts';
import { NO_ID, type SpanCursor, type SpanTree } from './span-tree.ts';

/**
 * Moves the cursor, which is just after `left`, to the insertion point among concurrent
 * insertions. Returns the right origin: the next character of the current version, if it has the
 * same left origin.
 */
export function seekInsertionPoint(
  tree: SpanTree,
  graph: EventGraph,
  event: number,
  left: number,
): number {
  const start = tree.cursor();
  // The cursor is at the end of the span that has `left`, or at the start of the next one.
  let hasSpan = start.offset > 0 ? tree.nextSpan() : tree.isHere;
  const firstConcurrent = hasSpan && isConcurrent(tree) ? tree.cursor(0) : undefined;

  while (hasSpan && isConcurrent(tree)) hasSpan = tree.nextSpan();
  const right = hasSpan && tree.leftHere === left ? tree.idHere() : NO_ID;

  tree.seek(
    firstConcurrent ? scan(tree, graph, event, left, right, firstConcurrent, start) : start,
  );
  return right;
}

/** Whether the author had not seen the span at the cursor. */
function isConcurrent(tree: SpanTree): boolean {
  return tree.stateHere === 0;
}

/**
 * Walks over the concurrent spans from `first` on, and returns the insertion point. Each span is one of:
 *
 * - A sibling with the same right origin. The lower id comes first.
 * - A sibling with a later right origin. The new character comes after it.
 * - A sibling with an earlier right origin. It was typed backward, in front of a concurrent span that
 *   is still to come, and must stay with that span. So the place is *undecided* until then.
 * - A descendant of a sibling, which stays with that sibling.
 * - A span whose left origin is before `left`. The siblings have ended.
 */
function scan(
  tree: SpanTree,
  graph: EventGraph,
  event: number,
  left: number,
  right: number,
  first: SpanCursor,
  start: SpanCursor,
): SpanCursor {
  // The position after the last span that is known to precede the new character.
  let place = start;
  let isUndecided = false;
  for (let here = first; ; here = tree.cursor()) {
    tree.seek(here);
    if (!tree.isHere || !isConcurrent(tree)) return place;

    const id = tree.idHere();
    const { leftHere, rightHere, lengthHere } = tree;
    const isSibling = leftHere === left;
    if (isSibling && rightHere === right) {
      if (graph.compareIds(event, id) < 0) return place;
      isUndecided = false;
    } else if (isSibling) {
      isUndecided = tree.isBefore(rightHere, right);
    } else if (left !== NO_ID && (leftHere === NO_ID || tree.isBefore(leftHere, left))) {
      return place;
    }

    // `isBefore` has moved the cursor.
    tree.seek(here);
    if (!isUndecided) place = tree.cursor(lengthHere);
    if (!tree.nextSpan()) return place;
  }
}
