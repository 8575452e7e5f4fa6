/**
 * Lists the blocks that an editor's change spans, so that the cost of writing it (from-prosemirror.ts)
 * does not depend on the rest of the document, or of a long list. Each *leaf*, a block without child
 * blocks, gets the *tokens* that would be stored for it: `OPEN`, one for each character, and `CLOSE`.
 *
 * It skips the unchanged children at both ends of the top node. If exactly one container remains in
 * both documents, it descends into that one and repeats. The old document is given as `Shown`, which
 * links each editor node to its stored block. A *line* is the stored text of a leaf block.
 *
 * A child is unchanged only if it is equal and no step has touched it. Equality alone is not enough:
 * when the first of two equal paragraphs is deleted, it would pick the second, with its concurrent
 * edits.
 */
import { countWhile } from '@ds/internal';
import type { Node } from 'prosemirror-model';
import type { Transaction } from 'prosemirror-state';
import type { Line } from '../sequence/block-tree.ts';
import { CLOSE, OPEN } from '../sequence/sequence.ts';
import { charactersOf } from './inline-content.ts';
import type { Shown } from './to-prosemirror.ts';

/** `length` unchanged positions, which start at `from` in the old document and at `to` in the new. */
export interface Retained {
  readonly from: number;
  readonly to: number;
  readonly length: number;
}

/** A block node of the old or the new document. */
export interface FlatBlock {
  readonly node: Node;
  readonly position: number;
  readonly parent: FlatBlock | undefined;
  /** In the old document, the link to the stored block. */
  readonly shown: Shown | undefined;
  /** The stored characters of a leaf, without and with its delimiters. Empty for a container. */
  readonly text: string;
  readonly tokens: Token[];
  /** The same block in the other document. */
  twin?: FlatBlock;
  isMoved?: boolean;
  /** Names the table cell that the block is or lies in. A kept cell has one name in both documents. */
  cell?: number | undefined;
}

export interface Token {
  readonly character: string;
  readonly position: number;
  readonly block: FlatBlock;
  twin?: Token;
}

export interface ChangedBlocks {
  /** The blocks of each document that the change spans. Their unchanged ancestors are not listed. */
  readonly old: FlatBlock[];
  readonly now: FlatBlock[];
  /** The innermost container around them all, if that is not the top node. */
  readonly around: FlatBlock | undefined;
  /** The last stored line before them, after which new blocks are inserted. */
  readonly previous: Line | undefined;
}

/** The size of the content at the start and at the end of a node that no step touched. */
interface Margins {
  readonly head: number;
  readonly tail: number;
}

/** @param retained the ranges that no step has replaced. Empty if the steps are unknown. */
export function changedBlocks(
  root: Shown,
  doc: Node,
  retained: readonly Retained[],
): ChangedBlocks {
  // A top node with inline content is itself the only leaf.
  if (doc.inlineContent) {
    const old = flatten([root.node], [root], -1);
    return { old, now: flatten([doc], undefined, -1), around: undefined, previous: undefined };
  }

  let shown = root;
  let node = doc;
  let position = 0;
  let margins = marginsOf(root.node, doc, retained);
  let oldParent: FlatBlock | undefined;
  let parent: FlatBlock | undefined;
  let previous: Line | undefined;

  // Descend for as long as the whole change lies within one container.
  for (;;) {
    const { start, end, headSize, tailSize } = unchangedEnds(shown.node, node, margins);
    const middle = <T>(all: readonly T[]): T[] => all.slice(start, all.length - end);
    const oldChildren = middle(shown.children);
    const newChildren = middle(node.children);
    position += headSize;
    previous = lastLineOf(shown.children, start) ?? previous;

    // These become the margins inside the remaining child, whose start and end take one position each.
    // A negative one means that a step has touched that boundary, so the container itself may have
    // changed.
    margins = { head: margins.head - headSize - 1, tail: margins.tail - tailSize - 1 };
    const isInside = retained.length > 0 && margins.head >= 0 && margins.tail >= 0;
    if (!isInside || !isOneContainer(oldChildren, newChildren)) {
      return {
        old: flatten(middle(shown.node.children), oldChildren, position, oldParent),
        now: flatten(newChildren, undefined, position, parent),
        around: oldParent,
        previous,
      };
    }

    // The blocks inside need their parents, which are known to be the same container, or twins.
    [shown, node] = [oldChildren[0] as Shown, newChildren[0] as Node];
    oldParent = { node: shown.node, position, parent: oldParent, shown, text: '', tokens: [] };
    parent = { node, position, parent, shown: undefined, text: '', tokens: [], twin: oldParent };
    oldParent.twin = parent;
    position += 1;
  }
}

/** Whether both are the same stored container, of which only the children changed. */
function isOneContainer(oldChildren: readonly Shown[], newChildren: readonly Node[]): boolean {
  const [old] = oldChildren;
  const [now] = newChildren;
  if (oldChildren.length !== 1 || newChildren.length !== 1 || !old?.entry?.record || !now) {
    return false;
  }
  return !old.entry.line && !now.isTextblock && now.childCount > 0 && old.node.sameMarkup(now);
}

/** Without known steps, the margins set no limit, and equality alone decides. */
function marginsOf(before: Node, after: Node, retained: readonly Retained[]): Margins {
  const first = retained[0];
  const last = retained.at(-1);
  if (!first || !last) return { head: Number.POSITIVE_INFINITY, tail: Number.POSITIVE_INFINITY };
  const reaches = (start: number, doc: Node): boolean => start + last.length === doc.content.size;
  return {
    head: first.from === 0 && first.to === 0 ? first.length : 0,
    tail: reaches(last.from, before) && reaches(last.to, after) ? last.length : 0,
  };
}

/** Counts the unchanged children at the `start` and the `end`, and measures them in positions. */
function unchangedEnds(before: Node, after: Node, { head, tail }: Margins) {
  const most = Math.min(before.childCount, after.childCount);
  let start = 0;
  let end = 0;
  let headSize = 0;
  let tailSize = 0;
  for (; start < most; start += 1) {
    const node = before.child(start);
    if (headSize + node.nodeSize > head || !node.eq(after.child(start))) break;
    headSize += node.nodeSize;
  }
  for (; end < most - start; end += 1) {
    const node = before.child(before.childCount - 1 - end);
    if (tailSize + node.nodeSize > tail || !node.eq(after.child(after.childCount - 1 - end))) break;
    tailSize += node.nodeSize;
  }
  return { start, end, headSize, tailSize };
}

/** The last line in the first `count` blocks. */
function lastLineOf(blocks: readonly Shown[], count = blocks.length): Line | undefined {
  for (let index = count - 1; index >= 0; index -= 1) {
    const { entry, children } = blocks[index] as Shown;
    const line = entry?.line ?? lastLineOf(children);
    if (line) return line;
  }
  return undefined;
}

/** Returns the ranges of the first transaction's document that no step replaced. */
export function retainedBy(changes: readonly Transaction[]): Retained[] {
  const length = changes[0]?.before.content.size ?? 0;
  let ranges: Retained[] = [{ from: 0, to: 0, length }];
  for (const map of changes.flatMap(({ mapping }) => mapping.maps)) {
    // The ranges that this step has left alone, in its own positions.
    const kept: Retained[] = [];
    let from = 0;
    let to = 0;
    map.forEach((oldStart, oldEnd, _, newEnd) => {
      kept.push({ from, to, length: oldStart - from });
      [from, to] = [oldEnd, newEnd];
    });
    kept.push({ from, to, length: Number.POSITIVE_INFINITY });

    // Keep what this step and all earlier ones have left alone.
    ranges = ranges.flatMap((range) =>
      kept.flatMap((each) => {
        const start = Math.max(range.to, each.from);
        const length = Math.min(range.to + range.length, each.from + each.length) - start;
        if (length <= 0) return [];
        return [{ from: range.from + start - range.to, to: each.to + start - each.from, length }];
      }),
    );
  }
  return ranges;
}

/** Returns the new position of an old one, or undefined if a step has replaced it. */
export function mapped(retained: readonly Retained[], position: number): number | undefined {
  const range = retained[countWhile(retained, ({ from }) => from <= position) - 1];
  return range && position < range.from + range.length
    ? position - range.from + range.to
    : undefined;
}

/** Lists `nodes`, which start at `position`, and their descendant blocks in document order. */
function flatten(
  nodes: readonly Node[],
  shown: readonly Shown[] | undefined,
  start: number,
  parent?: FlatBlock,
  blocks: FlatBlock[] = [],
): FlatBlock[] {
  let position = start;
  for (const [nth, node] of nodes.entries()) {
    const text = node.isTextblock ? charactersOf(node.content) : '';
    const block: FlatBlock = { node, position, parent, shown: shown?.[nth], text, tokens: [] };
    blocks.push(block);
    if (node.isTextblock || node.childCount === 0) {
      for (const [at, character] of (OPEN + text + CLOSE).split('').entries()) {
        // Both delimiters of a leaf node, such as a rule, have its single position.
        const offset = Math.min(at, node.nodeSize - 1);
        block.tokens.push({ character, position: position + offset, block });
      }
    } else flatten(node.children, block.shown?.children, position + 1, block, blocks);
    position += node.nodeSize;
  }
  return blocks;
}
