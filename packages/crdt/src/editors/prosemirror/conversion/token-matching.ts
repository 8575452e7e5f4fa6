/**
 * Finds what an editor's change has kept, so that from-prosemirror.ts writes only the rest. Kept
 * characters and blocks keep their identity, and with it the concurrent edits of other users.
 *
 * `match` pairs the tokens and blocks of the old and the new document (changed-blocks.ts) as *twins*.
 * Only a step, a reused node or a unique text identifies a block. A blank or repeated text does not: it
 * would take what a colleague is typing there to some other block with that text. In order:
 *
 * 1. Tokens whose positions no step of the transactions has replaced.
 * 2. Leaves that the change has reused, as a drag does, and then leaves with a unique text.
 * 3. The cells of tables (cell-matching.ts). From here on, a cell is compared only with the same cell.
 * 4. Within each *gap* between those matches: leaves whose first and last words are unique, as after a
 *    correction, and then leaves that were replaced by as many, in order.
 * 5. The remaining leaves with equal text, and the equal start and end of what is left. This saves writing
 *    them again. It moves a leaf only with its node or its cell.
 * 6. Containers, by their position or their children.
 *
 * Invariant: apart from moved leaves, twin tokens are in the same order in both documents.
 */

import { longestIncreasing } from '../../../document/fields/longest-increasing.ts';
import { OPEN } from '../sequence/sequence.ts';
import { type CellMatch, isCell, matchCells, type Pair, pairsByKey } from './cell-matching.ts';
import { type FlatBlock, mapped, type Retained, type Token } from './changed-blocks.ts';

type KeyOf = (leaf: FlatBlock) => unknown;

/** Sets `twin` on the tokens and blocks that both documents have. */
export function match(
  old: readonly FlatBlock[],
  now: readonly FlatBlock[],
  retained: readonly Retained[],
): void {
  const oldTokens = old.flatMap(({ tokens }) => tokens);
  const newTokens = now.flatMap(({ tokens }) => tokens);

  matchByPosition(oldTokens, newTokens, retained);
  const cells = matchReplacedLeaves(old, now, retained);
  matchStretches(stretchesOf(oldTokens), stretchesOf(newTokens));

  for (const block of now) followText(block);
  // A leaf is the twin of the one whose `OPEN` it has.
  for (const block of now) {
    const twin = block.tokens[0]?.twin?.block;
    if (twin) pair(block, twin);
  }
  matchContainers(old, now, retained, cells);
}

function matchByPosition(
  oldTokens: readonly Token[],
  newTokens: readonly Token[],
  retained: readonly Retained[],
): void {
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
}

/**
 * Gives a new leaf the `OPEN` of the old leaf whose text it starts with, and so that leaf's identity.
 *
 * By position, Enter at the start of a heading leaves the old `OPEN` with the new, empty block above. A
 * colleague's concurrent change of the heading's level would then reach the empty block. Likewise,
 * Backspace would give the text the identity of the empty block that it removes.
 */
function followText(block: FlatBlock): void {
  const firstRetained = ({ tokens }: FlatBlock): Token | undefined =>
    tokens.find(({ twin }, nth) => twin && nth > 0 && nth < tokens.length - 1);
  const text = block.isMoved ? undefined : firstRetained(block)?.twin;
  if (text === undefined || firstRetained(text.block) !== text) return;

  // One of the two `OPEN`s is paired with that of the empty block, and gives up that twin.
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

function pair<T extends { twin?: T }>(a: T, b: T): void {
  a.twin = b;
  b.twin = a;
}

/** Whether two tokens may be twins. A paragraph may become a heading, but not a horizontal rule. */
function isAlike(a: Token, b: Token): boolean {
  if (a.character !== b.character) return false;
  const first = a.block.node;
  const second = b.block.node;
  return (
    a.character !== OPEN || first.type === second.type || (first.isTextblock && second.isTextblock)
  );
}

/**
 * Cuts the unmatched tokens into stretches, each within one gap and one cell, and named after those. If a
 * stretch kept the start of one cell and the end of another, the typing in all cells between would meet.
 */
function stretchesOf(tokens: readonly Token[]): Map<string, Token[]> {
  let gap = 0;
  let lastCell: number | undefined;
  const stretches = Map.groupBy(tokens, ({ twin, block: { isMoved, cell } }) => {
    if (twin && !isMoved) [gap, lastCell] = [gap + 1, undefined];
    if (twin) return '';
    lastCell = cell ?? lastCell;
    return `${gap} ${cell ?? `after ${lastCell}`}`;
  });
  stretches.delete('');
  return stretches;
}

/** Compares the stretches of one name, unless that would change the order of kept tokens. */
function matchStretches(old: Map<string, Token[]>, now: Map<string, Token[]>): void {
  let oldEnd = -1;
  let newEnd = -1;
  for (const [name, after] of now) {
    const before = old.get(name);
    if (!before || Number(before[0]?.position) < oldEnd || Number(after[0]?.position) < newEnd)
      continue;
    matchEnds(before, after);
    oldEnd = Number(before.at(-1)?.position);
    newEnd = Number(after.at(-1)?.position);
  }
}

/** Pairs the leaves of which the steps have kept nothing. Returns the cells that the change has kept. */
function matchReplacedLeaves(
  old: readonly FlatBlock[],
  now: readonly FlatBlock[],
  retained: readonly Retained[],
): CellMatch['cells'] {
  let oldGaps = gapsOf(old);
  let newGaps = gapsOf(now);
  if (oldGaps.size === 0 || newGaps.size === 0) return [];

  const pairs = (counts: 'one' | 'equal' | 'any', keyOf: KeyOf): Pair<FlatBlock>[] =>
    pairsByKey(oldGaps.keys(), newGaps.keys(), counts, keyOf);
  const keep = (found: Pair<FlatBlock>[], evidence: 'identity' | 'order'): void => {
    const inGap = found.filter(([a, b]) => oldGaps.get(a) === newGaps.get(b));
    inGap.sort(([, a], [, b]) => a.position - b.position);
    const staying = new Set(longestIncreasing(inGap, ([a]) => a.position).map(([a]) => a));
    for (const [a, b] of found) {
      const mayMove = evidence === 'identity' || a.node === b.node || a.cell !== undefined;
      if (staying.has(a) || mayMove) pairLeaves(a, b, staying.has(a) ? 'stays' : 'moves');
    }
    oldGaps = gapsOf(old);
    newGaps = gapsOf(now);
  };

  // A command that gives a leaf another type reuses only its content.
  const reused = pairs('one', ({ node }) => (node.childCount > 0 ? node.content : node));
  keep(reused, 'identity');
  const texts = pairs('one', (leaf) => leaf.text && typedTextOf(leaf));
  const { cells, leaves } = matchCells(old, now, retained, texts);
  keep(leaves, 'identity');

  const gapOf: KeyOf = (leaf) => `${leaf.cell} ${oldGaps.get(leaf) ?? newGaps.get(leaf)}`;
  const corrected = pairs(
    'one',
    (leaf) => leaf.text && `${gapOf(leaf)} ${outerWordsOf(leaf.text)}`,
  );
  keep(corrected, 'order');
  keep(pairs('equal', gapOf), 'order');
  const textInCell: KeyOf = (leaf) => `${leaf.cell} ${typedTextOf(leaf)}`;
  keep(pairs('any', textInCell), 'order');
  return cells;
}

/** Returns the unmatched leaves, each with its gap. */
function gapsOf(blocks: readonly FlatBlock[]): Map<FlatBlock, number> {
  const gaps = new Map<FlatBlock, number>();
  let gap = 0;
  for (const block of blocks) {
    if (block.tokens.length === 0 || block.isMoved) continue;
    const before = gap;
    for (const { twin } of block.tokens) if (twin) gap += 1;
    if (gap === before) gaps.set(block, gap);
  }
  return gaps;
}

/** A cell that is itself a leaf changes its type when it moves into or out of a table's header. */
function typedTextOf(leaf: FlatBlock): string {
  return `${isCell(leaf) ? '' : leaf.node.type.name} ${leaf.text}`;
}

function outerWordsOf(text: string): string {
  const words = text.split(' ');
  return `${words[0]} ${words.at(-1)}`;
}

/** Of a changed leaf, this pairs only the delimiters. `matchEnds` compares what they enclose. */
function pairLeaves(old: FlatBlock, now: FlatBlock, place: 'stays' | 'moves'): void {
  if (!isAlike(old.tokens[0] as Token, now.tokens[0] as Token)) return;
  // Only an unchanged leaf can move.
  if (place === 'moves' && old.text !== now.text) return;
  old.isMoved = now.isMoved = place === 'moves';
  for (const nth of old.text === now.text ? old.tokens.keys() : [0, -1]) {
    pair(old.tokens.at(nth) as Token, now.tokens.at(nth) as Token);
  }
}

/** Pairs the equal tokens at the start and at the end of two unmatched stretches. */
function matchEnds(old: readonly Token[], now: readonly Token[]): void {
  const most = Math.min(old.length, now.length);
  const isLowSurrogate = (token: Token | undefined): boolean =>
    /[\uDC00-\uDFFF]/.test(token?.character ?? '');
  let start = 0;
  let end = 0;
  while (start < most && isAlike(old[start] as Token, now[start] as Token)) start += 1;
  // Keep surrogate pairs whole.
  if (start > 0 && isLowSurrogate(old[start])) start -= 1;
  while (end < most - start && isAlike(old.at(-1 - end) as Token, now.at(-1 - end) as Token)) {
    end += 1;
  }
  if (end > 0 && isLowSurrogate(old.at(-end))) end -= 1;
  for (let nth = 0; nth < start; nth += 1) pair(old[nth] as Token, now[nth] as Token);
  for (let nth = 1; nth <= end; nth += 1) pair(old.at(-nth) as Token, now.at(-nth) as Token);
}

function matchContainers(
  old: readonly FlatBlock[],
  now: readonly FlatBlock[],
  retained: readonly Retained[],
  cells: CellMatch['cells'],
): void {
  const isContainer = ({ tokens }: FlatBlock): boolean => tokens.length === 0;
  const pairIfFree = (a: FlatBlock | undefined, b: FlatBlock | undefined): void => {
    if (a && b && isContainer(a) && isContainer(b) && !a.twin && !b.twin) pair(a, b);
  };

  const byPosition = new Map(now.map((block) => [block.position, block]));
  // First try the container's own position. Changing its type replaces that position, but keeps the
  // next one, where its content starts.
  for (const inside of [0, 1]) {
    for (const block of old) {
      const position = mapped(retained, block.position + inside);
      if (position !== undefined) pairIfFree(block, byPosition.get(position - inside));
    }
  }
  for (const [before, after] of cells) {
    pairIfFree(before, after);
    pairIfFree(before.parent, after.parent);
  }
  // A moved or replaced container is recognized by its children.
  for (const { parent, twin } of now.toReversed()) {
    if (parent && twin?.parent && isSameKind(parent, twin.parent)) pairIfFree(parent, twin.parent);
  }
}

/** A cell that is moved into or out of a table's header changes its type. */
function isSameKind(a: FlatBlock, b: FlatBlock): boolean {
  return a.node.type === b.node.type || (isCell(a) && isCell(b));
}
