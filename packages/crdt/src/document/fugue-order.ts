/**
 * The order of all that stands in the lists and texts of a document: places of items, and
 * characters.
 *
 * Each element was put before or behind another one, its parent, so the elements beside the head of
 * a list or text are a tree. The order is that of the tree from left to right; elements on one side
 * of one parent are ordered by name. So it depends on the tree alone, and not on the order in which
 * a copy heard of it, whoever made it up. A copy puts an element behind its left neighbour, or
 * before its right one where that is a descendant of the left one: then what two people type or
 * insert at one place, in either direction, is not mixed.
 *
 * All lists and texts share one tree of spans (../text/span-tree.ts), each behind a head of its
 * own. A run of characters is one span.
 *
 * Cost: O(log n) to find and to change. To insert beside others that were inserted at the same
 * place by people who did not know of each other takes a step for each span of theirs.
 * Source: M. Weidner and M. Kleppmann, "The Art of the Fugue", 2023.
 */
import type { EventGraph, EventRange } from '../text/event-graph.ts';
import { BEFORE, NO_ID, type SpanCursor, SpanTree } from '../text/span-tree.ts';

export class Elements {
  readonly #graph: EventGraph;
  /** What was there before everything are the heads, as many as there can ever be. */
  readonly #tree: SpanTree = new SpanTree(0, BEFORE - 1);
  #heads = 0;
  /** What has something before it as a child. */
  readonly #leftParents: Set<number> = new Set();

  constructor(graph: EventGraph) {
    this.#graph = graph;
  }

  /** The head of a new list or text. It is no element, and stands before all of them. */
  begin(): number {
    this.#heads += 1;
    return BEFORE + this.#heads - 1;
  }

  /** Inserts `count` elements, the first called `event`, each behind the one before it. */
  insert(event: number, count: number, parent: number, isBefore: boolean): void {
    const tree = this.#tree;
    tree.seekId(parent);
    if (!isBefore) {
      if (this.#hasRightChild(parent)) tree.seek(this.#insertionPoint(event, parent, NO_ID));
      tree.insert(event, count, parent, NO_ID);
      return;
    }
    const left = this.#leftHere();
    if (this.#leftParents.has(parent)) tree.seek(this.#insertionPoint(event, left, parent));
    else this.#leftParents.add(parent);
    tree.insert(event, count, left, parent);
  }

  /**
   * Puts elements directly behind `before`, and on the right side of `left`: for what is left of
   * lists whose history was forgotten.
   */
  arrange(event: number, count: number, before: number, left: number): void {
    this.#tree.seekId(before);
    this.#tree.offset += 1;
    this.#tree.insert(event, count, left, NO_ID);
  }

  /** Where a copy that knows all this inserts, so that it stands at `index` behind `head`. */
  parentAt(head: number, index: number): { readonly parent: number; readonly isBefore: boolean } {
    const left = index === 0 ? head : this.at(head, index - 1);
    const tree = this.#tree;
    tree.seekId(left);
    if (!this.#hasRightChild(left)) return { parent: left, isBefore: false };
    tree.seekId(left);
    if (tree.offset + 1 < tree.lengthHere) return { parent: left + 1, isBefore: true };
    tree.nextSpan();
    return { parent: tree.idHere(), isBefore: true };
  }

  /** The element that is seen at `index` behind `head`. */
  at(head: number, index: number): number {
    const tree = this.#tree;
    tree.seekId(head);
    tree.seekNewest(tree.newestBefore() + 1 + index);
    return tree.idHere();
  }

  /** The runs of `count` elements that are seen from `index` on. */
  rangesAt(head: number, index: number, count: number): EventRange[] {
    const tree = this.#tree;
    const ranges: EventRange[] = [];
    tree.seekId(head);
    const from = tree.newestBefore() + 1 + index;
    for (let done = 0; done < count; ) {
      tree.seekNewest(from + done);
      const start = tree.idHere();
      const end = start + Math.min(count - done, tree.lengthHere - tree.offset);
      ranges.push({ start, end });
      done += end - start;
    }
    return ranges;
  }

  /** How many elements are seen between `head` and `element`. */
  indexOf(head: number, element: number): number {
    const tree = this.#tree;
    tree.seekId(head);
    const start = tree.newestBefore() + 1;
    tree.seekId(element);
    return tree.newestBefore() - start;
  }

  /** The element directly behind another or a head, seen or not; negative when there is none. */
  after(element: number): number {
    const tree = this.#tree;
    tree.seekId(element);
    if (tree.offset + 1 < tree.lengthHere) return element < BEFORE ? element + 1 : NO_ID;
    return tree.nextSpan() && tree.idHere() < BEFORE ? tree.idHere() : NO_ID;
  }

  /** How many elements are seen between `head` and what is directly behind `element`. */
  endOf(head: number, element: number): number {
    const index = this.indexOf(head, element);
    return this.#tree.visibleHere ? index + 1 : index;
  }

  /**
   * Adds `by` to the number of edits that hide `count` elements from `element` on. Returns how many
   * more are seen then.
   */
  hide(element: number, count: number, by: number): number {
    const tree = this.#tree;
    let more = 0;
    for (let done = 0; done < count; ) {
      tree.seekId(element + done);
      const taken = tree.isolate(count - done);
      const before = tree.hiddenHere;
      if (before === 0) more -= taken;
      else if (before + by === 0) more += taken;
      tree.changeState(0, by);
      done += taken;
    }
    return more;
  }

  /** Calls `visit` with each run of elements behind `head` that are seen. */
  each(head: number, visit: (element: number, count: number) => void): void {
    const tree = this.#tree;
    tree.seekId(head);
    if (tree.offset + 1 < tree.lengthHere) return;
    while (tree.nextSpan() && tree.idHere() < BEFORE) {
      if (tree.visibleHere) visit(tree.idHere(), tree.lengthHere);
    }
  }

  /** Of the element that was sought last. Leaves a seat behind it. */
  #hasRightChild(parent: number): boolean {
    const tree = this.#tree;
    const behind = tree.cursor(tree.offset + 1);
    // In a span each is the child of the one before it, but for the heads.
    if (behind.offset < tree.lengthHere) {
      tree.seek(behind);
      return parent < BEFORE;
    }
    const has = tree.nextSpan() && tree.idHere() < BEFORE && tree.leftHere === parent;
    tree.seek(behind);
    return has;
  }

  /** The parent of the leftmost ancestor of the element here, on whose right side it stands. */
  #leftHere(): number {
    return this.#tree.offset > 0 ? this.#tree.idHere(-1) : this.#tree.leftHere;
  }

  /**
   * The seat for `event` between `left` and `right`, where others are. Those that stand before
   * `right` are its siblings; all else with the same left neighbour belongs to the next element
   * that stands between them, or to `right`.
   */
  #insertionPoint(event: number, left: number, right: number): SpanCursor {
    const tree = this.#tree;
    tree.seekId(left);
    let seat = tree.cursor(tree.offset + 1);
    let isHere = true;
    if (seat.offset < tree.lengthHere) {
      // What follows has to begin a span, to be looked at.
      tree.offset += 1;
      tree.isolate(tree.lengthHere);
      seat = tree.cursor(0);
    } else isHere = tree.nextSpan();
    let isAhead = false;
    while (isHere) {
      const id = tree.idHere();
      if (id >= BEFORE || id === right) return seat;
      const here = tree.cursor();
      const { leftHere, rightHere, lengthHere } = tree;
      if (leftHere === left) {
        if (rightHere !== right) isAhead = tree.isBefore(rightHere, right);
        else if (this.#graph.compareIds(event, id) < 0) return seat;
        else isAhead = false;
      } else if (tree.isBefore(leftHere, left)) return seat;
      tree.seek(here);
      if (!isAhead) seat = tree.cursor(lengthHere);
      isHere = tree.nextSpan();
    }
    return seat;
  }
}
