/**
 * Orders concurrent insertions into a `Text` by FugueMax, so that their runs do not interleave.
 *
 * Each insertion has a left and a right origin: its neighbours in its author's version. The spans
 * between them that the author had not seen are concurrent with it. They are ordered by their
 * origins, and by id where both origins are equal. A `Document` uses ../document/state/fugue-order.ts.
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
  let seat = start;
  let right = NO_ID;
  let there = start.offset > 0 ? tree.nextSpan() : tree.isHere;
  if (there) {
    const first = tree.cursor(0);
    const unknown = tree.stateHere === 0;
    while (there && tree.stateHere === 0) there = tree.nextSpan();
    if (there && tree.leftHere === left) right = tree.idHere();
    if (unknown) seat = scan(tree, graph, event, left, right, first, start);
  }
  tree.seek(seat);
  return right;
}

/** Applies the FugueMax ordering to the spans from `first` on. Returns the insertion point. */
function scan(
  tree: SpanTree,
  graph: EventGraph,
  event: number,
  left: number,
  right: number,
  first: SpanCursor,
  start: SpanCursor,
): SpanCursor {
  let place = start;
  let scanning = false;
  for (let here = first; ; here = tree.cursor()) {
    tree.seek(here);
    if (!tree.isHere || tree.stateHere !== 0) return place;
    const id = tree.idHere();
    const { leftHere, rightHere, lengthHere } = tree;
    if (leftHere === left) {
      if (rightHere === right) {
        if (graph.compareIds(event, id) < 0) return place;
        scanning = false;
      } else scanning = tree.isBefore(rightHere, right);
    } else if (left !== NO_ID && (leftHere === NO_ID || tree.isBefore(leftHere, left))) {
      return place;
    }
    tree.seek(here);
    if (!scanning) place = tree.cursor(lengthHere);
    if (!tree.nextSpan()) return place;
  }
}
