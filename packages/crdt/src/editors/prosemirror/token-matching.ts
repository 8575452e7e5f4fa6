/**
 * Flattens two editor documents into the tokens of the sequence, and finds the tokens that an edit
 * retained. The step maps decide first. Within the ranges that the steps replaced, equal blocks and
 * common ends are matched too, because commands often replace more than they change.
 */

import { countWhile } from '@ds/internal';
import type { Node } from 'prosemirror-model';
import type { Transaction } from 'prosemirror-state';
import { charactersOf } from './inline-content.ts';
import { CLOSE, OPEN } from './sequence.ts';
import type { Shown } from './to-prosemirror.ts';

/** `length` positions that moved from `from` to `to` unchanged. */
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
  /** Set in the old document. */
  readonly shown: Shown | undefined;
  /** Empty for a container. */
  readonly tokens: Token[];
  /** The same block in the other document. */
  twin?: FlatBlock;
  isMoved?: boolean;
}

export interface Token {
  readonly character: string;
  readonly position: number;
  readonly block: FlatBlock;
  twin?: Token;
}

/** Returns the ranges of the first transaction's document that no step replaced. */
export function retainedBy(changes: readonly Transaction[]): Retained[] {
  const length = changes[0]?.before.content.size ?? 0;
  let ranges: Retained[] = [{ from: 0, to: 0, length }];
  for (const map of changes.flatMap(({ mapping }) => mapping.maps)) {
    const kept: Retained[] = [];
    let from = 0;
    let to = 0;
    map.forEach((oldStart, oldEnd, _, newEnd) => {
      kept.push({ from, to, length: oldStart - from });
      [from, to] = [oldEnd, newEnd];
    });
    kept.push({ from, to, length: Number.POSITIVE_INFINITY });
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

/** Lists `nodes`, which start at `position`, and their descendant blocks in document order. */
export function flatten(
  nodes: readonly Node[],
  shown: readonly Shown[] | undefined,
  start: number,
  parent?: FlatBlock,
  blocks: FlatBlock[] = [],
): FlatBlock[] {
  let position = start;
  for (const [nth, node] of nodes.entries()) {
    const block: FlatBlock = { node, position, parent, shown: shown?.[nth], tokens: [] };
    blocks.push(block);
    if (node.isTextblock || node.childCount === 0) {
      const text = OPEN + charactersOf(node.content) + CLOSE;
      for (let at = 0; at < text.length; at += 1) {
        // Both delimiters of a leaf node, such as a rule, have its single position.
        const offset = Math.min(at, node.nodeSize - 1);
        block.tokens.push({ character: text[at] as string, position: position + offset, block });
      }
    } else flatten(node.children, block.shown?.children, position + 1, block, blocks);
    position += node.nodeSize;
  }
  return blocks;
}

/** Sets `twin` on the tokens and blocks that both documents have. */
export function match(
  old: readonly FlatBlock[],
  now: readonly FlatBlock[],
  retained: readonly Retained[],
): void {
  const oldTokens = old.flatMap(({ tokens }) => tokens);
  const newTokens = now.flatMap(({ tokens }) => tokens);

  let next = 0;
  for (const token of oldTokens) {
    const position = mapped(retained, token.position);
    if (position === undefined) continue;
    while ((newTokens[next]?.position ?? position) < position) next += 1;
    const other = newTokens[next];
    if (other?.position !== position || !isAlike(token, other)) continue;
    pair(token, other);
    next += 1;
  }

  matchWholeLeaves(old, now, oldTokens, newTokens);
  const stays = ({ block }: Token): boolean => !block.isMoved;
  eachGap(oldTokens.filter(stays), newTokens.filter(stays), matchEnds);

  for (const block of now) followText(block);
  for (const block of now) {
    const twin = block.tokens[0]?.twin?.block;
    if (twin) pair(block, twin);
  }
  matchContainers(old, now, retained);
}

/**
 * Gives a leaf the identity of the old leaf whose text it starts with, and thus its record and any
 * concurrent change of its attributes. By position alone, Enter at the start of a block would leave
 * that identity with the new empty block, and Backspace would take it from the empty one above.
 */
function followText(block: FlatBlock): void {
  const firstRetained = ({ tokens }: FlatBlock): Token | undefined =>
    tokens.find(({ twin }, nth) => twin && nth > 0 && nth < tokens.length - 1);
  const text = block.isMoved ? undefined : firstRetained(block)?.twin;
  if (text === undefined || firstRetained(text.block) !== text) return;
  const open = block.tokens[0] as Token;
  const oldOpen = text.block.tokens[0] as Token;
  const displaced = open.twin ?? oldOpen.twin;
  if (displaced === undefined || displaced === oldOpen || !isAlike(open, oldOpen)) return;
  delete displaced.twin;
  pair(open, oldOpen);

  // The containers that were split or joined with the leaf, such as a list item, follow it too.
  let now = block.parent;
  let old = text.block.parent;
  let other = displaced.block.parent;
  while (now && old && other !== now && other !== old && now.node.type === old.node.type) {
    if (!now.twin && !old.twin) pair(now, old);
    [now, old, other] = [now.parent, old.parent, other?.parent];
  }
}

/**
 * After {@link match}, keeps an old leaf's closing delimiter directly behind the end of its text. Enter
 * at that end then adds a block after the leaf, where by position alone it would split the leaf.
 */
export function keepEnd({ tokens }: FlatBlock): void {
  const lastRetained = (all: readonly Token[]): Token | undefined =>
    all.slice(0, -1).findLast(({ twin }) => twin);
  const end = lastRetained(tokens)?.twin;
  if (end === undefined || lastRetained(end.block.tokens) !== end) return;
  const oldClose = tokens.at(-1) as Token;
  const close = end.block.tokens.at(-1) as Token;
  for (const { twin } of [oldClose, close]) delete twin?.twin;
  pair(oldClose, close);
}

function mapped(retained: readonly Retained[], position: number): number | undefined {
  const range = retained[countWhile(retained, ({ from }) => from <= position) - 1];
  return range && position < range.from + range.length
    ? position - range.from + range.to
    : undefined;
}

function pair<T extends { twin?: T }>(a: T, b: T): void {
  a.twin = b;
  b.twin = a;
}

function isAlike(a: Token, b: Token): boolean {
  if (a.character !== b.character) return false;
  const first = a.block.node;
  const second = b.block.node;
  return (
    a.character !== OPEN || first.type === second.type || (first.isTextblock && second.isTextblock)
  );
}

/** Calls `visit` with the unmatched tokens between each two matches. */
function eachGap(
  oldTokens: readonly Token[],
  newTokens: readonly Token[],
  visit: (old: readonly Token[], now: readonly Token[]) => void,
): void {
  let oldIndex = 0;
  let newIndex = 0;
  while (oldIndex <= oldTokens.length && newIndex <= newTokens.length) {
    const oldStart = oldIndex;
    const newStart = newIndex;
    while (oldIndex < oldTokens.length && !oldTokens[oldIndex]?.twin) oldIndex += 1;
    while (newIndex < newTokens.length && !newTokens[newIndex]?.twin) newIndex += 1;
    if (oldIndex > oldStart && newIndex > newStart) {
      visit(oldTokens.slice(oldStart, oldIndex), newTokens.slice(newStart, newIndex));
    }
    oldIndex += 1;
    newIndex += 1;
  }
}

/** Pairs replaced leaves with equal new ones. A pair that changed its order is a move. */
function matchWholeLeaves(
  old: readonly FlatBlock[],
  now: readonly FlatBlock[],
  oldTokens: readonly Token[],
  newTokens: readonly Token[],
): void {
  const isFree = ({ tokens }: FlatBlock): boolean =>
    tokens.length > 0 && tokens.every(({ twin }) => !twin);
  const byText = new Map<string, FlatBlock[]>();
  const keyOf = ({ node }: FlatBlock): string => `${node.type.name} ${charactersOf(node.content)}`;
  for (const block of old.filter(isFree)) {
    const same = byText.get(keyOf(block));
    if (same) same.push(block);
    else byText.set(keyOf(block), [block]);
  }
  if (byText.size === 0) return;

  // Number the gaps between the tokens that the steps retained.
  const gaps = new Map<FlatBlock, number>();
  for (const tokens of [oldTokens, newTokens]) {
    let gap = 0;
    for (const { twin, block } of tokens) {
      if (twin) gap += 1;
      else gaps.set(block, gap);
    }
  }

  let last = -1;
  for (const block of now.filter(isFree)) {
    const same = byText.get(keyOf(block)) ?? [];
    const identical = same.findIndex(({ node }) => node === block.node);
    const twin = same[Math.max(identical, 0)];
    if (twin === undefined) continue;
    const stays = gaps.get(twin) === gaps.get(block) && twin.position > last;
    const line = twin.shown?.entry?.line;
    // An empty block is moved only if it is the very same node.
    const isMove = line?.open && line.close && (identical >= 0 || block.tokens.length > 2);
    if (!stays && !isMove) continue;

    same.splice(same.indexOf(twin), 1);
    if (stays) last = twin.position;
    else [block.isMoved, twin.isMoved] = [true, true];
    for (const [nth, token] of block.tokens.entries()) pair(token, twin.tokens[nth] as Token);
  }
}

function matchEnds(old: readonly Token[], now: readonly Token[]): void {
  const most = Math.min(old.length, now.length);
  const isTrail = (token: Token | undefined): boolean =>
    /[\uDC00-\uDFFF]/.test(token?.character ?? '');
  let start = 0;
  let end = 0;
  while (start < most && isAlike(old[start] as Token, now[start] as Token)) start += 1;
  // Keep surrogate pairs whole.
  if (start > 0 && isTrail(old[start])) start -= 1;
  while (end < most - start && isAlike(old.at(-1 - end) as Token, now.at(-1 - end) as Token)) {
    end += 1;
  }
  if (end > 0 && isTrail(old.at(-end))) end -= 1;
  for (let nth = 0; nth < start; nth += 1) pair(old[nth] as Token, now[nth] as Token);
  for (let nth = 1; nth <= end; nth += 1) pair(old.at(-nth) as Token, now.at(-nth) as Token);
}

function matchContainers(
  old: readonly FlatBlock[],
  now: readonly FlatBlock[],
  retained: readonly Retained[],
): void {
  const isContainer = ({ tokens }: FlatBlock): boolean => tokens.length === 0;
  const containers = new Map(now.filter(isContainer).map((block) => [block.position, block]));
  // A container is retained if its opening is, or else its first child, as when its type changes.
  for (const inside of [0, 1]) {
    for (const block of old.filter(isContainer)) {
      const position = block.twin ? undefined : mapped(retained, block.position + inside);
      const twin = position === undefined ? undefined : containers.get(position - inside);
      if (twin && !twin.twin) pair(block, twin);
    }
  }
  // A moved or replaced container is recognized by its children.
  for (const block of now.toReversed()) {
    const parent = block.parent;
    const other = block.twin?.parent;
    if (parent && other && !parent.twin && !other.twin && parent.node.type === other.node.type) {
      pair(parent, other);
    }
  }
}
