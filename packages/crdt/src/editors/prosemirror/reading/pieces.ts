/**
 * Reads the characters of a `content()` field in the order in which they are shown, for a parse
 * (layout.ts). sequence.ts explains how they are stored.
 *
 * 1. `readStrands` cuts the field's stored texts into *pieces*, at delimiters and changes of marks.
 * 2. `applyMoves` puts moved pieces in place of the *slot*, the character that marks their destination.
 *
 * Invariant: each visible character, except a slot, is in exactly one of the resulting pieces.
 */
import type { Span } from '../../../document/fields/spans.ts';
import type { Container, Item } from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import type { Plain } from '../../../encoding/plain.ts';
import { takeMark } from '../sequence/block-tree.ts';
import {
  AFTER_KEY,
  addressAt,
  CLOSE,
  CONTAINER_MARK,
  deletedKey,
  FIRST,
  idOf,
  LAST,
  MOVE_MARK,
  OPEN,
  type PlacedMark,
  registerOf,
  SLOT,
  type Strand,
  splitByMarks,
  TEXT_KEY,
  textIn,
} from '../sequence/sequence.ts';
import { liveMarks } from './live-marks.ts';

/** Text with equal marks, or one delimiter. */
export interface Piece extends Span {
  readonly strand: Strand;
  readonly index: number;
  /** The id of the slot that the piece was moved to, if any. */
  readonly slot: Plain | undefined;
  /** The id of the container to which the piece belongs if its line has no record. */
  readonly container: Plain | undefined;
  /** Of the last piece of a moved range: its slot, after which the next block must be inserted. */
  after?: Piece;
}

interface StoredField {
  /** In stored order. */
  readonly pieces: Piece[];
  /** Every item of the stored tree, with its parent item. */
  readonly treeParents: Map<Item, Item | undefined>;
  /** The marks of each strand that can affect a line with both delimiters. */
  readonly marks: Map<Container, readonly PlacedMark[]>;
}

/** Reads the field's `own` strand, and then those of the tree in the list `treeKey` of the same item. */
export function readStrands(state: State, own: Strand, treeKey: string): StoredField {
  const field: StoredField = { pieces: [], treeParents: new Map(), marks: new Map() };
  readStrand(state, own, field);

  const childrenOf = (item: Item, key: string): readonly Item[] => {
    const list = state.container(item, key);
    return list ? state.itemsOf(list) : [];
  };
  const pending = childrenOf(own.item, treeKey).toReversed();
  for (const item of pending) field.treeParents.set(item, undefined);

  // Depth first. Each item contributes its text, then its strand `AFTER_KEY`, then its children.
  for (let item = pending.pop(); item; item = pending.pop()) {
    const children = childrenOf(item, 'lchildren');
    const text = { item, key: TEXT_KEY };
    // A container has no line, unless a user has typed in it while another gave it children.
    if (children.length === 0 || textIn(state, text)?.length)
      readStrand(state, text, field, 'leaf');
    readStrand(state, { item, key: AFTER_KEY }, field);

    for (const child of children.toReversed()) {
      field.treeParents.set(child, item);
      pending.push(child);
    }
  }
  return field;
}

/** Appends the pieces of a strand. The text of a tree leaf gets its implicit delimiters here. */
function readStrand(state: State, strand: Strand, field: StoredField, kind?: 'leaf'): void {
  const text = textIn(state, strand);
  if (text === undefined && kind !== 'leaf') return;
  const marks = text ? liveMarks(state, text) : [];
  if (text)
    field.marks.set(
      text,
      marks.filter(({ mark }) => mark.name !== CONTAINER_MARK),
    );

  const has = (delimiter: number): boolean =>
    kind === 'leaf' && !registerOf(state, strand.item, deletedKey(delimiter));
  const stored = text ? state.textOf(text) : '';
  const characters = (has(FIRST) ? OPEN : '') + stored + (has(LAST) ? CLOSE : '');

  let index = has(FIRST) ? -1 : 0;
  for (const span of splitByMarks(characters, index, marks)) {
    const slot = takeMark(span, MOVE_MARK);
    const container = takeMark(span, CONTAINER_MARK);
    for (const part of span.text.split(/([\uFDD0-\uFDD2])/)) {
      if (part !== '')
        field.pieces.push({ text: part, marks: span.marks, strand, index, slot, container });
      index += part.length;
    }
  }
}

/**
 * Replaces each slot with the pieces that were moved to it.
 *
 * Two users may concurrently move blocks into each other's ranges. Each slot then lies among the pieces
 * that go to the other, so neither is ever reached, and that text would vanish. Such moves are *void*,
 * as are those whose slot is gone: their pieces stay where they are stored.
 */
export function applyMoves(
  state: State,
  stored: readonly Piece[],
): { shown: readonly Piece[]; voidSlots: ReadonlySet<unknown> } {
  const slotIds = new Map<Piece, string>();
  for (const piece of stored) {
    if (piece.text !== SLOT) continue;
    slotIds.set(piece, idOf(state, addressAt(state, piece.strand, piece.index).element));
  }
  if (slotIds.size === 0) return { shown: stored, voidSlots: new Set() };

  const ids = [...slotIds.values()];
  for (let valid = new Set<unknown>(ids); ;) {
    const { shown, reached } = fillSlots(stored, slotIds, valid);
    if (reached.size === valid.size) {
      return { shown, voidSlots: new Set(ids.filter((id) => !reached.has(id))) };
    }
    valid = reached;
  }
}

/** Performs the moves to the `valid` slots. Returns the pieces in order, and the slots that it reached. */
function fillSlots(
  stored: readonly Piece[],
  slotIds: ReadonlyMap<Piece, string>,
  valid: ReadonlySet<unknown>,
): { shown: Piece[]; reached: Set<unknown> } {
  const moved = new Map<unknown, Piece[]>([...valid].map((id) => [id, []]));
  const unmoved: Piece[] = [];
  for (const piece of stored) (moved.get(piece.slot) ?? unmoved).push(piece);

  const shown: Piece[] = [];
  const reached = new Set<unknown>();
  // A stack, with the next piece on top. Moved pieces may themselves be slots.
  const pending = unmoved.reverse().map((piece) => ({ piece, after: piece }));
  for (let next = pending.pop(); next; next = pending.pop()) {
    const { piece, after } = next;
    const id = slotIds.get(piece);
    if (id === undefined) {
      shown.push(after === piece ? piece : { ...piece, after });
      continue;
    }
    if (valid.has(id)) reached.add(id);
    for (const [nth, each] of (moved.get(id) ?? []).toReversed().entries()) {
      pending.push({ piece: each, after: nth === 0 ? after : each });
    }
  }
  return { shown, reached };
}
