/**
 * The basic edits of a `content()` field's characters, from which the editor binding and the drafts
 * build theirs: insert, erase, move and mark, and create a block's *record* (its type and parent).
 *
 * The characters form one sequence, which is spread over several stored texts, its *strands*
 * (sequence.ts). An `Address` names a character, and stays valid across edits. A *line* is the text of
 * a leaf block between the delimiters `OPEN` and `CLOSE`. A *tree leaf* is a block that is
 * stored as a list item. Its delimiters are not stored, and have the addresses `FIRST` and `LAST`.
 */

import type { Transaction } from '../../../document/changes/transaction.ts';
import type { MarkExpansion } from '../../../document/fields/rich-text.ts';
import type { Field } from '../../../document/fields/schema.ts';
import { NONE } from '../../../document/history/operation.ts';
import type { Container, Gap, Item } from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import type { Plain } from '../../../encoding/plain.ts';
import type { Layout } from '../reading/layout.ts';
import type { Entry, Line } from '../sequence/block-tree.ts';
import type { BlockDraft } from '../sequence/blocks.ts';
import {
  type Address,
  AFTER_KEY,
  addressAt,
  CLOSE,
  CONTAINER_MARK,
  deletedKey,
  FIRST,
  idOf,
  indexOf,
  isRecord,
  LAST,
  MOVE_MARK,
  OPEN,
  PARENT_KEY,
  placeMarks,
  recordsKey,
  SLOT,
  type Strand,
  splitByMarks,
  textIn,
} from '../sequence/sequence.ts';
import { cellPlacesOf, hasPlace } from '../tables/table-keys.ts';

/** The indexes [`start`, `end`) of a strand. */
interface Range {
  readonly strand: Strand;
  readonly start: number;
  end: number;
}

export class SequenceWriter {
  readonly layout: Layout;
  readonly transaction: Transaction;
  readonly #state: State;

  constructor(layout: Layout, transaction: Transaction) {
    this.layout = layout;
    this.transaction = transaction;
    this.#state = layout.state;
  }

  /** Inserts text after a visible character, and returns the address of its last character. */
  insert(after: Address, text: string): Address {
    if (text === '') return after;
    // What follows a tree leaf goes into a strand of its own.
    const behind = { strand: { item: after.strand.item, key: AFTER_KEY }, element: FIRST };
    const place = after.element === LAST ? behind : after;
    const { strand } = place;
    this.transaction.type(strand.item, strand.key, indexOf(this.#state, place) + 1, text);
    return { strand, element: this.#state.commits.graph.length - 1 };
  }

  /** Erases visible characters. The same address may be listed twice. */
  erase(listed: readonly Address[]): void {
    const addresses = [...new Set(listed)];
    const stored = addresses.filter(({ element }) => element !== FIRST && element !== LAST);
    for (const { strand, element } of addresses) {
      const isImplicit = element === FIRST || element === LAST;
      if (isImplicit) this.transaction.write(strand.item, deletedKey(element), true);
    }
    this.#eraseRanges(this.#rangesOf(stored));
  }

  /** Creates the record of a block. */
  createRecord(): Item {
    const { owner, fields } = this.layout;
    const key = recordsKey(fields);
    return this.transaction.insert(owner, key, this.#state.container(owner, key)?.length ?? 0);
  }

  /**
   * Removes the record of a deleted leaf. A tree item stays, because it holds strands. So does a table's
   * row or cell, because text that is concurrently typed there needs its place.
   */
  removeRecord(record: Item | undefined): void {
    if (record && isRecord(record) && !hasPlace(this.#state, record))
      this.transaction.remove(record);
  }

  /** Starts a leaf block. */
  open(after: Address): { readonly record: Item; readonly open: Address } {
    // Readers find the record as the event directly before `OPEN`.
    const record = this.createRecord();
    return { record, open: this.insert(after, OPEN) };
  }

  /** The field type of a record, which is also that of an item of the tree. */
  get recordField(): Field {
    return this.layout.fields.tree.items();
  }

  draftOf(record: Item): BlockDraft {
    return this.recordField.draft(this.transaction, record) as BlockDraft;
  }

  /** Makes a new record describe a block, and stand for it from now on. */
  adopt({ identity, data }: Entry, record: Item, parent?: Item): Item {
    const type = data.type || this.layout.fields.textType;
    Object.assign(this.draftOf(record), { type, attrs: data.attrs });
    if (parent) this.setParent(record, parent);
    this.layout.identities.replace(identity as Item, record);
    return record;
  }

  setParent(record: Item, parent: Item | undefined): void {
    this.transaction.write(record, PARENT_KEY, parent ? idOf(this.#state, parent.id) : '');
  }

  /**
   * Moves the characters of a line, and returns the address after which the next block goes.
   *
   * Nothing is copied. For each stored range of the line, this inserts a *slot* character at the
   * destination, and marks the range with that slot's id. Readers show the range in place of the slot,
   * together with anything that is concurrently typed inside it.
   * @param extent whether the deleted characters directly before the line move too
   */
  move(addresses: readonly Address[], after: Address, extent?: 'with deleted'): Address {
    let slot = after;
    for (const [first, last] of this.#endsOf(addresses)) {
      if (first.element === LAST) {
        // After a join with a blank tree leaf, this range is only that leaf's implicit `CLOSE`. A mark
        // cannot begin there, so the line gets a stored `CLOSE` at the destination instead.
        slot = this.insert(slot, CLOSE);
        this.erase([first]);
        continue;
      }

      const range = this.#gapsAround(first, last);
      const isFirst = slot === after;
      slot = this.#insertSlot(slot);
      if (isFirst && extent) {
        const visible = addressAt(this.#state, first.strand, indexOf(this.#state, first) - 1);
        range.from = this.#gapAfter(visible, true);
      }
      const value = idOf(this.#state, slot.element);
      this.transaction.mark(first.strand.item, first.strand.key, {
        name: MOVE_MARK,
        value,
        ...range,
      });
    }
    return slot;
  }

  /**
   * Makes what others are typing in these lines stay in its container. Call it before erasing them.
   * @param previous the line before them
   */
  markDeleted(lines: readonly Line[], previous: Line | undefined): void {
    // Text without a mark joins the container of the line before it, so a flat document needs no marks.
    // A line that was moved may still have the mark of its former cell.
    let needsMark = previous?.entry.parent?.record !== undefined;
    for (const line of lines) {
      const { record, parent } = line.entry;
      needsMark ||= parent?.record !== undefined || line.slot !== undefined;
      const isCell = cellPlacesOf(this.#state, record).length > 0;
      if (needsMark) this.markContainer(line, isCell ? record : parent?.record);
    }
  }

  /** Names the container for all text that is ever typed in a line, in case it outlives the line. */
  markContainer(line: Line, container: Item | undefined): void {
    const value = container ? idOf(this.#state, container.id) : '';
    for (const [first, last] of this.#endsOf(this.addressesOf(line))) {
      if (first.element === LAST) continue;
      const { item, key } = first.strand;
      this.transaction.mark(item, key, {
        name: CONTAINER_MARK,
        value,
        ...this.#gapsAround(first, last),
      });
    }
  }

  /** Returns the addresses of a line's delimiters and text. */
  addressesOf(line: Line): Address[] {
    return [line.open, ...this.charactersOf(line), line.close].filter((each) => each !== undefined);
  }

  /** Returns the address of each character of a line's text. */
  charactersOf({ runs }: Line): Address[] {
    const state = this.#state;
    const addresses: Address[] = [];
    for (const run of runs) {
      const { strand, length } = run;
      const head = textIn(state, strand)?.head as number;
      for (const { start, end } of state.elements.rangesAt(head, indexOf(state, run), length)) {
        for (let element = start; element < end; element += 1) addresses.push({ strand, element });
      }
    }
    return addresses;
  }

  /** Replaces the offsets [`from`, `to`) of a line that has an opening delimiter. */
  replaceText(line: Line, from: number, to: number, text: string): void {
    const [before] = from === 0 ? [] : this.#rangesIn(line, from - 1, from);
    const after = before ? addressAt(this.#state, before.strand, before.start) : line.open;
    this.#eraseRanges(this.#rangesIn(line, from, to));
    this.insert(after as Address, text);
  }

  /** Marks the offsets [`from`, `to`) of a line. The value null removes the mark. */
  mark(line: Line, from: number, to: number, mark: NamedMark): void {
    const state = this.#state;
    const { name, value, expansion } = mark;
    for (const { strand, start, end } of this.#rangesIn(line, from, to)) {
      // Text that is concurrently typed at either edge of an unlinked range may lie inside the old
      // link. So the removal of such a mark reaches from the previous character to the next one.
      const isUnlinking = expansion === 'none' && value === null;
      const { element } = addressAt(state, strand, isUnlinking ? start - 1 : start);
      this.transaction.mark(strand.item, strand.key, {
        name,
        value,
        from: { element: element === FIRST ? NONE : element, isBefore: !isUnlinking },
        to: this.#gapAfter(
          addressAt(state, strand, end - 1),
          expansion === 'expand' || isUnlinking,
        ),
      });
    }
  }

  /**
   * Inserts the destination of a move.
   *
   * Concurrent moves that form a cycle are *void*: their ranges keep their marks, but are shown where
   * they are stored (pieces.ts). A new slot inside such a range would inherit its mark, and the new
   * move would be void too. So that mark is removed from the slot.
   */
  #insertSlot(after: Address): Address {
    const state = this.#state;
    const slot = this.insert(after, SLOT);
    const { voidSlots } = this.layout;
    if (voidSlots.size === 0) return slot;

    const { strand, element } = slot;
    const marks = placeMarks(state, textIn(state, strand) as Container);
    const [span] = splitByMarks(SLOT, indexOf(state, slot), marks);
    if (voidSlots.has(span?.marks[MOVE_MARK])) {
      const range = { from: { element, isBefore: true }, to: { element, isBefore: false } };
      this.transaction.mark(strand.item, strand.key, { name: MOVE_MARK, value: null, ...range });
    }
    return slot;
  }

  /** Returns the first and last address of each range in which characters are stored. */
  #endsOf(addresses: readonly Address[]): (readonly [Address, Address])[] {
    const state = this.#state;
    return this.#rangesOf(addresses).map(({ strand, start, end }) => {
      return [addressAt(state, strand, start), addressAt(state, strand, end - 1)] as const;
    });
  }

  /** Returns the boundaries of a mark on one stored range of a line. */
  #gapsAround(first: Address, last: Address): { from: Gap; to: Gap } {
    const from = { element: first.element === FIRST ? NONE : first.element, isBefore: true };
    // Text that is typed at the end of a range belongs to the line. Only a closing delimiter ends the
    // line, and concurrent edits may have deleted it.
    return { from, to: this.#gapAfter(last, !this.#isClosingDelimiter(last)) };
  }

  #isClosingDelimiter({ strand, element }: Address): boolean {
    if (element === FIRST || element === LAST) return element === LAST;
    const text = textIn(this.#state, strand) as Container;
    return this.#state.textOf(text, [{ start: element, end: element + 1 }]) === CLOSE;
  }

  /**
   * Returns the end of a mark at a character. One that `expands` also covers text that is typed there.
   */
  #gapAfter({ strand, element }: Address, expands: boolean): Gap {
    if (element === LAST) return { element: NONE, isBefore: true };
    if (!expands && element !== FIRST) return { element, isBefore: false };
    const left = element === FIRST ? textIn(this.#state, strand)?.head : element;
    const next = left === undefined ? NONE : this.#state.elements.after(left);
    return { element: next < 0 ? NONE : next, isBefore: true };
  }

  #eraseRanges(ranges: Range[]): void {
    // From back to front, so that no erasure shifts the next range.
    for (const { strand, start, end } of ranges.sort((a, b) => b.start - a.start)) {
      this.transaction.erase(strand.item, strand.key, start, end - start);
    }
  }

  /** Returns where the offsets [`from`, `to`) of a line are stored. */
  #rangesIn({ runs }: Line, from: number, to: number): Range[] {
    const ranges: Range[] = [];
    let offset = 0;
    for (const run of runs) {
      const start = Math.max(from - offset, 0);
      const end = Math.min(to - offset, run.length);
      offset += run.length;
      if (start >= end) continue;
      const index = indexOf(this.#state, run);
      ranges.push({ strand: run.strand, start: index + start, end: index + end });
    }
    return ranges;
  }

  /** Groups addresses into ranges of characters that are stored next to each other. */
  #rangesOf(addresses: readonly Address[]): Range[] {
    const ranges: Range[] = [];
    for (const address of addresses) {
      const { strand } = address;
      const index = indexOf(this.#state, address);
      const last = ranges.at(-1);
      const isSame = last?.strand.item === strand.item && last.strand.key === strand.key;
      if (isSame && last.end === index) last.end += 1;
      else ranges.push({ strand, start: index, end: index + 1 });
    }
    return ranges;
  }
}

export interface NamedMark {
  readonly name: string;
  readonly value: Plain;
  readonly expansion: MarkExpansion;
}
