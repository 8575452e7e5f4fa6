/**
 * Turns the difference between two editor documents into small ProseMirror steps. The binding shows a
 * remote edit in this way, because replacing the whole document would reset the selection, the
 * decorations and the node views.
 *
 * `stepContent` aligns the children of two nodes, and finds the *gaps*: the stretches in which they
 * differ. If a gap has the same kinds of block on both sides, it edits each block in place,
 * recursively. Otherwise it replaces the gap. `stepInline` does the same for the characters of a text
 * block, and then corrects their marks. Gaps are edited from back to front, so that no step shifts the
 * next one's position.
 */
import { Fragment, Mark, type Node, Slice } from 'prosemirror-model';
import type { Transaction } from 'prosemirror-state';
import { commonRuns } from '../../../document/fields/word-diff.ts';
import { isSameNode, sharedEnds } from '../conversion/shared-nodes.ts';

/** Bounds the work of aligning two lists, which is quadratic in their differences. */
const MAX_COMPARISONS = 250_000;

/** Adds the steps that make the transaction's document equal to `target`. Returns whether they did. */
export function stepTo(change: Transaction, target: Node): boolean {
  for (const [name, value] of Object.entries(target.attrs)) {
    if (change.doc.attrs[name] !== value) change.setDocAttribute(name, value);
  }
  stepContent(change, change.doc, target, 0);
  // If one step alone would violate the schema, ProseMirror silently adjusts it, and the steps miss the
  // target. Replacing everything is then the fallback.
  return (
    isSameNode(change.doc, target) ||
    change.replaceWith(0, change.doc.content.size, target.content).doc.eq(target)
  );
}

/** Edits the content of `old`, which starts at `start`, from back to front. */
function stepContent(change: Transaction, old: Node, now: Node, start: number): void {
  if (old.inlineContent) {
    stepInline(change, old, now, start);
    return;
  }

  const before = old.children;
  const after = now.children;
  // Skip the identical ends first: after a keystroke, only one child remains.
  const { head, tail } = sharedEnds(before, after);
  const offset = start + sizeOf(before, head);
  const isOneChild = before.length === after.length && head + tail === before.length - 1;
  if (isOneChild && before[head]?.type === after[head]?.type) {
    stepBlock(change, before[head] as Node, after[head] as Node, offset);
    return;
  }

  const oldMiddle = before.slice(head, before.length - tail);
  const newMiddle = after.slice(head, after.length - tail);
  for (const gap of gapsBetween(oldMiddle, newMiddle, (a, b) => a.eq(b)).reverse()) {
    const removed = oldMiddle.slice(gap.from, gap.to);
    const added = newMiddle.slice(gap.start, gap.end);
    let position = offset + sizeOf(oldMiddle, gap.from);
    if (
      removed.length !== added.length ||
      !removed.every((node, nth) => isEditable(node, added[nth] as Node))
    ) {
      const target = now.copy(Fragment.from(added));
      const middle = middleOf(Fragment.from(removed), target.content);
      if (middle) replaceMiddle(change, middle, target, position);
      continue;
    }

    position += Fragment.from(removed).size;
    for (let nth = removed.length - 1; nth >= 0; nth -= 1) {
      const oldNode = removed[nth] as Node;
      position -= oldNode.nodeSize;
      stepBlock(change, oldNode, added[nth] as Node, position);
    }
  }
}

/** Returns the number of positions that the first `count` nodes take. */
function sizeOf(nodes: readonly Node[], count: number): number {
  let size = 0;
  for (let index = 0; index < count; index += 1) size += (nodes[index] as Node).nodeSize;
  return size;
}

/** Edits the block at `position` in place. */
function stepBlock(change: Transaction, old: Node, now: Node, position: number): void {
  stepContent(change, old, now, position + 1);
  if (!old.sameMarkup(now)) stepMarkup(change, old, now, position);
}

/** Changes the type, attributes and marks of the block at `position`, if the schema allows that. */
function stepMarkup(change: Transaction, old: Node, now: Node, position: number): void {
  if (old.type === now.type && Mark.sameSet(old.marks, now.marks)) {
    for (const [name, value] of Object.entries(now.attrs)) {
      if (old.attrs[name] !== value) change.setNodeAttribute(position, name, value);
    }
  } else if (canReplace(change, position, now)) {
    change.setNodeMarkup(position, now.type, now.attrs, now.marks);
  }
}

/** Whether `a` can be edited into `b` in place: it keeps its type, or else its text. */
function isEditable(a: Node, b: Node): boolean {
  return a.type === b.type || (a.isTextblock && b.isTextblock && a.content.eq(b.content));
}

function canReplace({ doc }: Transaction, position: number, node: Node): boolean {
  const $at = doc.resolve(position);
  const fits = $at.parent.canReplaceWith($at.index(), $at.index() + 1, node.type, node.marks);
  return fits && $at.nodeAfter !== null && node.type.validContent($at.nodeAfter.content);
}

/** Returns the part between the equal start and the equal end of two contents, unless they are equal. */
function middleOf(old: Fragment, now: Fragment): Gap | undefined {
  const start = old.findDiffStart(now);
  const ends = start === null ? null : old.findDiffEnd(now);
  if (start === null || ends === null) return undefined;
  // From 'aa' to 'aaa', the equal start and the equal end overlap. The ends then move behind the start.
  const overlap = Math.max(0, start - Math.min(ends.a, ends.b));
  return { from: start, to: ends.a + overlap, start, end: ends.b + overlap };
}

/** Replaces the `middle` of the content that starts at `position` with that of `now`. */
function replaceMiddle(change: Transaction, middle: Gap, now: Node, position: number): void {
  change.replace(position + middle.from, position + middle.to, now.slice(middle.start, middle.end));
}

function stepInline(change: Transaction, old: Node, now: Node, start: number): void {
  const middle = middleOf(old.content, now.content);
  if (middle === undefined) return;
  const isOneEdit = middle.from === middle.to || middle.start === middle.end;
  // The diff below needs one character for each position, which an inline node with content breaks.
  if (isOneEdit || hasNestedContent(old) || hasNestedContent(now)) {
    replaceMiddle(change, middle, now, start);
    return;
  }

  const oldText = old.textBetween(0, old.content.size, '', '\uFFFC');
  const newText = now.textBetween(0, now.content.size, '', '\uFFFC');
  if (oldText === newText) {
    stepMarks(change, old, now, start);
    return;
  }

  for (const gap of gapsBetween(oldText, newText, (a, b) => a === b).reverse()) {
    const slice = new Slice(now.content.cut(gap.start, gap.end), 0, 0);
    change.replace(start + gap.from, start + gap.to, slice);
  }
  stepMarks(change, change.doc.resolve(start).parent, now, start);
}

function hasNestedContent({ children }: Node): boolean {
  return children.some(({ isLeaf }) => !isLeaf);
}

/** Corrects the marks and inline nodes of a text block that has the right characters. */
function stepMarks(change: Transaction, old: Node, now: Node, start: number): void {
  if (old.content.size !== now.content.size) return;
  // Walk the children of both together, and compare each two where they overlap.
  let oldIndex = 0;
  let newIndex = 0;
  let oldEnd = start;
  let newEnd = start;
  for (let from = start; from < start + now.content.size;) {
    if (oldEnd === from) oldEnd += old.child(oldIndex++).nodeSize;
    if (newEnd === from) newEnd += now.child(newIndex++).nodeSize;
    const was = old.child(oldIndex - 1);
    const node = now.child(newIndex - 1);
    const to = Math.min(oldEnd, newEnd);

    if (was.isText && node.isText) {
      for (const mark of was.marks)
        if (!mark.isInSet(node.marks)) change.removeMark(from, to, mark);
      for (const mark of node.marks) if (!mark.isInSet(was.marks)) change.addMark(from, to, mark);
    } else if (!was.eq(node))
      change.replaceWith(from, to, now.content.cut(from - start, to - start));
    from = to;
  }
}

/** The elements [`from`, `to`) of the old list became [`start`, `end`) of the new one. */
interface Gap {
  from: number;
  to: number;
  start: number;
  end: number;
}

/** Returns the differences around a longest common subsequence, or one gap if that is too costly. */
function gapsBetween<T>(a: ArrayLike<T>, b: ArrayLike<T>, isSame: (a: T, b: T) => boolean): Gap[] {
  const runs = commonRuns(a, b, isSame, MAX_COMPARISONS) ?? [];
  const gaps: Gap[] = [];
  let from = 0;
  let start = 0;
  for (const { count, atA, atB } of [...runs, { count: 0, atA: a.length, atB: b.length }]) {
    if (atA > from || atB > start) gaps.push({ from, to: atA, start, end: atB });
    from = atA + count;
    start = atB + count;
  }
  return gaps;
}
