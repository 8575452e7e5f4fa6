/**
 * Updates a parsed layout (layout.ts) in place after the commonest edits, so that a keystroke does not
 * parse the whole field. Those are typing, deleting and formatting within a block, splitting a block,
 * inserting new blocks before one, changing a type or attribute, and a draft's deletions and moves.
 *
 * A *line* is the stored text of a leaf block, between the delimiters `OPEN` and `CLOSE`, and its
 * *record* is the item with the block's type and parent. An *entry* is a block of the layout. With `[`
 * and `]` for the delimiters, a stored text, or *strand*, changes like this:
 *
 *     [hello][end]       shows hello, end
 *     [he][llo][end]     shows he, llo, end. A split has inserted `][`.
 *     @[he][llo][end]    shows end, he, llo. A move has inserted the *slot* `@`, and has put a mark on
 *                        `[end]` that names it. Moved characters stay in place, and are shown at the slot.
 *
 * A *stray* is a delimiter without effect, such as the second `]` in `[a]][b]`. The next line lists it.
 *
 * A document may also have blocks in a stored tree, in which each leaf has a strand of its own. That
 * strand does not store its outer delimiters: they are *implicit*, at the indexes -1 and `length`.
 *
 * *Events* are numbered in the order in which they reach this replica. A character (an *element*), an
 * item and a mark each have the number of the event that created them, so they are new if it is at
 * least `first`, the first event that the layout lacks.
 *
 * The patcher handles only *contiguous* lines, which have both delimiters and are stored in one piece.
 * It keeps those sorted for each strand, to find a character's line by binary search. A patch has two
 * steps:
 *
 * 1. `#editsSince` goes through the new operations, and collects the lines that they have touched.
 * 2. `reread` and `#insertBefore` read just those characters again. Where they find new lines,
 *    `#addLines` adds entries for them.
 *
 * A table whose rows or cells have changed must then still agree with its keys (table-grid.ts).
 *
 * Invariant: a patched layout equals the one that a parse would give. Whenever that is in doubt, a
 * method returns false or undefined. The caller then parses the field, which also discards a half-done
 * patch.
 *
 * Cost: linear in the edited blocks and their marks, plus one array splice per new block.
 */
import { countWhile } from '@ds/internal';
import { readItem } from '../../../document/fields/list.ts';
import type { Span } from '../../../document/fields/spans.ts';
import {
  ADD,
  ENTER,
  ERASE,
  eventsOf,
  INSERT,
  KEEP,
  LEAVE,
  MARK,
  NONE,
  type Operation,
  TYPE,
  WRITE,
} from '../../../document/history/operation.ts';
import { all, type Container, type Item, type Mark } from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import { withMergedMarks } from '../sequence/block-marks.ts';
import {
  type BlockData,
  descendantsOf,
  type Entry,
  entryOf,
  type Line,
  linesOf,
  takeMark,
} from '../sequence/block-tree.ts';
import type { ParsedField } from '../sequence/parsed-field.ts';
import {
  type Address,
  ATTRS_KEY,
  addressAt,
  appendSpan,
  CLOSE,
  CONTAINER_MARK,
  idOf,
  indexOf,
  MOVE_MARK,
  OPEN,
  type PlacedMark,
  placeMarks,
  recordsKey,
  type Strand,
  splitByMarks,
  TYPE_KEY,
  textIn,
} from '../sequence/sequence.ts';
import { ChangedTables } from '../tables/table-grid.ts';
import { isKeyedTable, TABLE_REGISTER } from '../tables/table-keys.ts';
import { liveMarks } from './live-marks.ts';

/** Matches one or more complete lines, `OPEN text CLOSE`, with no slot or stray among them. */
const BLOCKS = /^(?:\uFDD0[^\uFDD0-\uFDD2]*\uFDD1)+$/;

/** The kinds of operation that write a register, a counter, or a key of a map or set. */
const WRITES: readonly number[] = [WRITE, ADD, KEEP, ENTER, LEAVE];

/** What new operations did to the lines. */
interface Edits {
  /** The lines whose text or marks have changed. */
  readonly within: Set<Line>;
  /** The lines that have new marks, each with the text that stores it. */
  readonly formatted: Map<Line, Container>;
  /** The blocks whose type or attributes have changed. */
  readonly described: Set<Entry>;
  /** The number of characters typed outside of all lines, by the line that follows them. */
  readonly before: Map<Line, number>;
  /** The number of characters typed after the last line. */
  appended: number;
}

/** Where a block moves to, counted before the move. */
export interface Destination {
  readonly parent: Entry;
  readonly index: number;
  readonly gap: number;
}

/** The stored part of a line. */
type StoredLine = Pick<Line, 'runs' | 'spans' | 'marks'> & { open: Address; close: Address };

export class LayoutPatcher {
  readonly #layout: ParsedField;
  readonly #state: State;
  /** The contiguous lines of each strand, in stored order. */
  #contiguous: Map<Container, Line[]> = new Map();
  /** The index among those at which `#lineFrom` has last found a line. */
  #lastFound = 0;
  /** The tables that the current patch has changed, if any. */
  #changedTables: ChangedTables | undefined;

  constructor(layout: ParsedField) {
    this.#layout = layout;
    this.#state = layout.state;
    // This makes the state keep its latest operations, which `#editsSince` reads.
    layout.state.recent ??= [];
  }

  /** Indexes the lines of a new parse, and gives each the marks that touch it. */
  reset(marks: ReadonlyMap<Container, readonly PlacedMark[]>): void {
    const state = this.#state;
    this.#contiguous = new Map();
    for (const line of this.#layout.lines) {
      const text = line.isContiguous ? textIn(state, (line.open as Address).strand) : undefined;
      if (text === undefined) continue;
      const lines = this.#contiguous.get(text) ?? [];
      this.#contiguous.set(text, lines);
      lines.push(line);
    }
    for (const [text, lines] of this.#contiguous) {
      const placed = marks.get(text) ?? [];
      // The lines arrive in the order in which they are shown. Only a move makes the stored order
      // differ, and a move is a mark, so a text without marks needs no sorting.
      if (placed.length === 0) continue;
      const ranges = lines.map((line) => ({ line, ...this.#rangeOf(line) }));
      ranges.sort((a, b) => a.start - b.start);
      for (const [nth, { line }] of ranges.entries()) lines[nth] = line;
      for (const { mark, start, end } of placed) {
        let nth = countWhile(ranges, (range) => range.end < start);
        for (let range = ranges[nth]; range && range.start <= end; range = ranges[++nth]) {
          range.line.marks.push(mark);
        }
      }
    }
  }

  /** Returns the contiguous line that contains the gap before `index`. */
  lineAt(text: Container, index: number): Line | undefined {
    const line = this.#lineFrom(text, index);
    return line && indexOf(this.#state, line.open as Address) < index ? line : undefined;
  }

  /** Applies the events from number `first` on. Returns whether the layout is now up to date. */
  patch(first: number): boolean {
    this.#changedTables = undefined;
    const edits = this.#editsSince(first);
    if (edits === undefined) return false;

    for (const [line, text] of edits.formatted) {
      line.marks = liveMarks(this.#state, text, line.marks).map(({ mark }) => mark);
    }
    for (const entry of edits.described) {
      entry.data = this.#dataOf(entry.record as Item);
      touch(entry);
      this.#tables.add(entry);
    }
    return (
      (edits.appended === 0 || this.#append(edits.appended)) &&
      [...edits.before].every(([line, length]) => this.#insertBefore(line, length, first)) &&
      [...edits.within].every((line) => this.reread(line)) &&
      this.#tables.check(this.#layout)
    );
  }

  get #tables(): ChangedTables {
    return (this.#changedTables ??= new ChangedTables());
  }

  /** Removes a block that a draft has erased. Its lines must be contiguous. */
  drop(block: Entry): void {
    const { lines, entries } = this.#layout;
    touch(block);
    remove((block.parent as Entry).children, block);
    this.#dropIfEmpty(block.parent as Entry);
    for (const { identity, line } of descendantsOf(block)) {
      entries.delete(identity as Item);
      if (line === undefined) continue;
      const text = textIn(this.#state, (line.open as Address).strand) as Container;
      const stored = this.#contiguous.get(text) ?? [];
      const next = stored[stored.indexOf(line) + 1];
      if (next) this.#passMarksOn(text, line, next);
      remove(lines, line);
      remove(stored, line);
    }
  }

  /** A mark that ended in an erased line now touches the next, and covers what is inserted before that. */
  #passMarksOn(text: Container, erased: Line, next: Line): void {
    const marks = new Set(next.marks);
    for (const { mark, start, end } of placeMarks(this.#state, text, erased.marks)) {
      if (start < end) marks.add(mark);
    }
    if (marks.size === next.marks.length) return;
    next.marks = all<Mark>(text.marks).filter((mark) => marks.has(mark));
  }

  /**
   * Shows a block that a draft has moved in front of the child at `index`, and of the line at `gap`.
   * @param slots the destination of each of its lines, which must be contiguous
   */
  move(block: Entry, { parent, index, gap }: Destination, slots: readonly Address[]): void {
    const state = this.#state;
    const { lines } = this.#layout;
    const moved = linesOf(block);
    const from = lines.indexOf(moved[0] as Line);
    const next = parent.children[index];
    // A block that only changes its parent has its own first line at the gap.
    const nextLine = lines[gap === from ? from + moved.length : gap];

    const oldParent = block.parent as Entry;
    touch(block);
    remove(oldParent.children, block);
    insertBefore(parent.children, next, block);
    block.parent = parent;
    touch(block);
    this.#dropIfEmpty(oldParent);

    lines.splice(from, moved.length);
    for (const [nth, line] of moved.entries()) {
      insertBefore(lines, nextLine, line);
      line.after = slots[nth] as Address;
      line.slot = idOf(state, line.after.element);
      // The event after a slot marks the characters that it shows.
      const { marks } = textIn(state, (line.open as Address).strand) as Container;
      line.marks.push(
        all<Mark>(marks).findLast(({ event }) => event === line.after.element + 1) as Mark,
      );
    }
  }

  /** Rereads a contiguous line, which may have been split into several. Returns whether it could. */
  reread(line: Line): boolean {
    const state = this.#state;
    const open = line.open as Address;
    const close = line.close as Address;
    const { start, end } = this.#rangeOf(line);
    // An edit that has erased a delimiter has joined two blocks, which takes a parse.
    const isThere = ({ strand, element }: Address, index: number): boolean =>
      addressAt(state, strand, index).element === element;
    if (!isThere(open, start) || !isThere(close, end - 1)) return false;

    const [own, ...added] = this.#readLines(line, start, end) ?? [];
    if (own === undefined) return false;

    // An empty leaf of the tree stores nothing until the first keystroke, so `reset` has skipped it.
    const text = textIn(state, open.strand) as Container;
    if (!this.#contiguous.has(text)) this.#contiguous.set(text, [line]);

    // `after` is where a writer inserts the block that follows a line: after its `CLOSE`, or after the
    // slot if the line ends a moved range. A split passes that place on to the last of the new lines.
    const { after } = line;
    Object.assign(line, own, { after: added.length === 0 ? after : own.close });
    touch(line.entry);
    if (added.length === 0) return true;
    const lines = this.#addLines(added, line, 1);
    if (lines) (lines.at(-1) as Line).after = after;
    return lines !== undefined;
  }

  /** A container exists only through its children. */
  #dropIfEmpty(container: Entry): void {
    if (container.parent && container.children.length === 0) this.drop(container);
  }

  /** The first contiguous line that ends at or after `index`. */
  #lineFrom(text: Container, index: number): Line | undefined {
    const lines = this.#contiguous.get(text) ?? [];
    const endsBefore = (line: Line | undefined): boolean =>
      line !== undefined && indexOf(this.#state, line.close as Address) < index;
    // Most edits are in the same line as the previous one, which saves the search.
    const nth = this.#lastFound;
    const isSame = !endsBefore(lines[nth]) && (nth === 0 || endsBefore(lines[nth - 1]));
    if (!isSame) this.#lastFound = countWhile(lines, endsBefore);
    return lines[this.#lastFound];
  }

  /** The indexes of a contiguous line with its delimiters. */
  #rangeOf({ open, close }: Line): { start: number; end: number } {
    const state = this.#state;
    return { start: indexOf(state, open as Address), end: indexOf(state, close as Address) + 1 };
  }

  /** Returns undefined if an operation needs a parse, or is no longer among the recent ones. */
  #editsSince(first: number): Edits | undefined {
    const { recent = [], commits } = this.#state;
    const edits: Edits = {
      within: new Set(),
      formatted: new Map(),
      described: new Set(),
      before: new Map(),
      appended: 0,
    };
    let next = first;
    for (const operation of recent.slice(countWhile(recent, ({ event }) => event < first))) {
      if (operation.event !== next || !this.#collect(operation, first, edits)) return undefined;
      next += eventsOf(operation);
    }
    return next === commits.graph.length ? edits : undefined;
  }

  /** Adds an operation to `edits`. Returns false if it may have changed the layout in another way. */
  #collect(operation: Operation, first: number, edits: Edits): boolean {
    const { kind, event, item, key, ranges } = operation;
    const state = this.#state;
    const { owner, fields } = this.#layout;
    if (kind === TYPE) {
      const place = this.#positionOf(event);
      const line = place && this.#lineFrom(place.text, place.index);
      if (place === undefined) return false;
      if (line === undefined) {
        edits.appended += eventsOf(operation);
        const last = this.#layout.lines.at(-1);
        return last !== undefined && last === this.#contiguous.get(place.text)?.at(-1);
      }
      if (this.#rangeOf(line).start < place.index) edits.within.add(line);
      else edits.before.set(line, (edits.before.get(line) ?? 0) + eventsOf(operation));
      return true;
    }
    if (kind === ERASE) {
      // Each erased range must lie within one line.
      return ranges.every(({ start, end }) => {
        const [line, last] = [start, end - 1].map((element) => {
          const place = this.#positionOf(element);
          return place && this.lineAt(place.text, place.index);
        });
        return line !== undefined && line === last && edits.within.add(line);
      });
    }
    if (kind === MARK) return this.#collectMark(operation, first, edits);

    // A new record has no effect until a new line uses it, and that line is read with its record.
    if (kind === INSERT) {
      return state.containerAt(event, INSERT) === state.container(owner, recordsKey(fields));
    }
    // Moving or removing an item, and an undo, may change any block.
    if (!WRITES.includes(kind)) return false;

    const described = item === NONE ? undefined : this.#describedBy(operation);
    if (described) {
      edits.described.add(described);
      return true;
    }

    const keyed =
      key.startsWith(TABLE_REGISTER) && this.#layout.entries.get(state.itemOf(item) as Item);
    if (keyed) return this.#tables.add(keyed);

    // A write to an item is harmless if that item is new, and describes a record.
    if (item !== NONE) return (state.itemOf(item)?.id ?? NONE) >= first && this.#isInRecord(item);

    // What remains is a write to the document's root. A `WRITE` without a key changes no field: it only
    // tells other replicas how far back its author may undo.
    if (key === '') return kind === WRITE;
    // Any other key is one letter, for the kind of data, followed by the name of its field.
    const mayConcernThisField = key.startsWith(fields.name, 1);
    return !mayConcernThisField;
  }

  /** Returns the block whose type or attributes a write changes, if it has a record to itself. */
  #describedBy({ item, key }: Operation): Entry | undefined {
    const { entries, identities } = this.#layout;
    const written = this.#state.itemOf(item);
    const isAttribute = written?.container?.key === ATTRS_KEY;
    if (!isAttribute && key !== TYPE_KEY && key !== ATTRS_KEY) return undefined;
    const record = isAttribute ? written.container?.item : written;
    return record && !identities.isShared(record) ? entries.get(record) : undefined;
  }

  #dataOf(record: Item): BlockData {
    const items = this.#layout.fields.records.items();
    return withMergedMarks(this.#layout, record, readItem(this.#state, record, items) as BlockData);
  }

  /** Adds a new mark to the line that contains it. Returns false unless exactly one line does. */
  #collectMark(operation: Operation, first: number, edits: Edits): boolean {
    const { event, item, key, value, parent: from, target: to } = operation;
    const state = this.#state;
    // The mark that names a container has no effect on complete lines. New characters must be such lines,
    // or the patch fails where it reads them.
    if ((value as unknown[])[0] === CONTAINER_MARK) return from >= first && to >= first;

    const owner = state.itemOf(item);
    const text = owner && state.container(owner, key);
    if (text === undefined) return false;

    // `text.marks` is sorted in an order that all replicas share, in which the last mark wins. A
    // concurrent mark may arrive late and yet sort before others, such as a removal of bold that the
    // line has dropped as useless (live-marks.ts). Appended to the line's marks, it would wrongly win.
    // So the new mark must sort last among those that have arrived up to its event.
    const mark = all<Mark>(text.marks).findLast((each) => each.event <= event);
    if (mark?.event !== event || mark.name === MOVE_MARK) return false;
    const [placed] = placeMarks(state, text, [mark]);
    if (placed === undefined) return false;

    // A mark may reach to the implicit delimiters of a leaf of the tree, just outside the stored text.
    const line = this.lineAt(text, Math.max(placed.start, 0));
    const last = this.lineAt(text, Math.min(placed.end, text.length));
    if (line === undefined || line !== last) return false;

    line.marks.push(mark);
    edits.formatted.set(line, text);
    edits.within.add(line);
    return true;
  }

  /**
   * Whether the item that an event created is a record, or an attribute of one that no block uses yet.
   */
  #isInRecord(maker: number): boolean {
    const { owner, fields } = this.#layout;
    const records = this.#state.container(owner, recordsKey(fields));
    const { container } = this.#state.itemOf(maker) as Item;
    if (container === undefined || records === undefined) return false;
    const isAttribute = container.item.container === records && this.#isUnused(container.item);
    return container === records || isAttribute;
  }

  #isUnused(record: Item): boolean {
    return !this.#layout.entries.has(record);
  }

  #positionOf(element: number): { text: Container; index: number } | undefined {
    const text = this.#state.containerAt(element, TYPE);
    return text && { text, index: this.#state.elements.indexOf(text.head, element) };
  }

  /** Adds the blocks of the `length` new characters that directly precede `line`. */
  #insertBefore(line: Line, length: number, first: number): boolean {
    const { strand } = line.open as Address;
    const end = this.#rangeOf(line).start;
    // A moved line is shown elsewhere than the new ones, and strays may now belong to one of those.
    if (line.slot !== undefined || line.strays.length > 0 || end < length) return false;
    const { head } = textIn(this.#state, strand) as Container;
    // All those characters must be new, or the typing was spread over several places.
    const ranges = this.#state.elements.rangesAt(head, end - length, length);
    if (ranges.some(({ start }) => start < first)) return false;
    const blocks = this.#readLines(line, end - length, end);
    return blocks !== undefined && this.#addLines(blocks, line, 0) !== undefined;
  }

  /** Adds the blocks of the `length` new characters that follow the last line. */
  #append(length: number): boolean {
    const line = this.#layout.lines.at(-1) as Line;
    const { end } = this.#rangeOf(line);
    const text = textIn(this.#state, (line.open as Address).strand) as Container;
    if (line.slot !== undefined || end + length !== text.length) return false;
    const blocks = this.#readLines(line, end, end + length);
    return blocks !== undefined && this.#addLines(blocks, line, 1) !== undefined;
  }

  /** Reads the indexes [`start`, `end`) in or directly beside `line`, if they hold complete lines. */
  #readLines(line: Line, start: number, end: number): StoredLine[] | undefined {
    const state = this.#state;
    const { strand } = line.open as Address;
    const text = textIn(state, strand);
    if (text === undefined) return undefined;

    // The range may include implicit delimiters, which are added to the stored characters here.
    const from = Math.max(start, 0);
    const to = Math.min(end, text.length);
    const stored = state.textOf(text, state.elements.rangesAt(text.head, from, to - from));
    const characters = (start < from ? OPEN : '') + stored + (end > to ? CLOSE : '');
    if (!BLOCKS.test(characters)) return undefined;

    const marks = placeMarks(state, text, line.marks);
    const blocks: StoredLine[] = [];
    for (let at = 0; at < characters.length;) {
      const block = characters.slice(at, characters.indexOf(CLOSE, at) + 1);
      const spans = spansOf(block, start + at, marks, line.slot);
      if (spans === undefined) return undefined;
      blocks.push(storedLineAt(state, strand, start + at, block.length, spans, marks));
      at += block.length;
    }
    return blocks;
  }

  /** Inserts new lines directly before `neighbour` (`offset` 0) or after it (1). */
  #addLines(blocks: readonly StoredLine[], neighbour: Line, offset: 0 | 1): Line[] | undefined {
    const layout = this.#layout;
    const text = textIn(this.#state, (neighbour.open as Address).strand) as Container;
    const stored = this.#contiguous.get(text) ?? [];
    const shownAt = layout.lines.indexOf(neighbour);
    const storedAt = stored.indexOf(neighbour);
    if (storedAt < 0) return undefined;

    const lines: Line[] = [];
    for (const block of blocks) {
      const at = shownAt + offset + lines.length;
      const entry = this.#addEntry(block.open, layout.lines[at - 1], layout.lines[at]);
      if (entry === undefined) return undefined;
      const { slot } = neighbour;
      entry.line = { ...block, entry, strays: [], after: block.close, slot, isContiguous: true };
      layout.lines.splice(at, 0, entry.line);
      stored.splice(storedAt + offset + lines.length, 0, entry.line);
      lines.push(entry.line);
    }
    return lines;
  }

  /**
   * Creates the entry of a new leaf between two lines. Its record names its containers. It joins the
   * neighbour that already lies in more of those, and the remaining containers are created.
   */
  #addEntry(open: Address, previous: Line | undefined, next: Line | undefined): Entry | undefined {
    const layout = this.#layout;
    const record = layout.recordOf(open);
    const left = this.#pathTo(previous);
    const right = this.#pathTo(next);
    if (record === undefined || left === undefined || right === undefined) return undefined;

    const records = [...layout.ancestorsOf(record), record];
    const countShared = (path: readonly Entry[]): number =>
      countLeading(path.slice(0, -1), (entry, depth) => entry.record === records[depth]);
    const isAfterPrevious = previous !== undefined && countShared(left) >= countShared(right);
    const path = isAfterPrevious ? left : right;
    const depth = countShared(path);
    const created = records.slice(depth);

    // Both neighbours lie in a container that the new leaf is outside of, so it would split that one.
    if (depth < countLeading(left, (entry, nth) => entry === right[nth])) return undefined;
    // The records form a cycle, or another block already has one of the new ones.
    if (created.length === 0 || new Set(records).size < records.length) return undefined;
    if (!created.every((each) => this.#isUnused(each))) return undefined;
    // Only a parse can check a new table, or tell on which side of a rebuilt table the line is shown.
    if (created.some((each) => isKeyedTable(this.#state, each))) return undefined;
    const isInTheWay = (table: Entry): boolean =>
      table.grid?.rebuilt?.isDisplaced || left.includes(table) || right.includes(table);
    if (layout.rebuiltTables.some(isInTheWay)) return undefined;

    let parent = path[depth - 1] ?? layout.root;
    let index = parent.children.indexOf(path[depth] as Entry) + (isAfterPrevious ? 1 : 0);
    touch(parent);
    for (const each of created) {
      const entry = entryOf(each, this.#dataOf(each), parent);
      parent.children.splice(index, 0, entry);
      layout.entries.set(each, entry);
      this.#tables.add(entry);
      [parent, index] = [entry, 0];
    }
    return parent;
  }

  /**
   * Returns the blocks from the top level down to a line. Undefined if concurrent edits have left the
   * line unclosed or with stray delimiters, or one of those blocks without a record of its own.
   */
  #pathTo(line: Line | undefined): Entry[] | undefined {
    const path: Entry[] = [];
    if (line && (line.close === undefined || line.strays.length > 0)) return undefined;
    for (let entry = line?.entry; entry?.parent; entry = entry.parent) {
      if (!entry.record || this.#layout.entries.get(entry.record) !== entry) return undefined;
      path.unshift(entry);
    }
    return path;
  }
}

/** Returns the spans of one line. Undefined if a move has taken only a part of it elsewhere. */
function spansOf(
  block: string,
  index: number,
  marks: readonly PlacedMark[],
  slot: Line['slot'],
): Span[] | undefined {
  const spans: Span[] = [];
  const parts = splitByMarks(block, index, marks);
  for (let nth = 0; nth < parts.length; nth += 1) {
    const span = parts[nth] as Span;
    if (takeMark(span, MOVE_MARK) !== slot) return undefined;
    // The first part begins with `OPEN`, and the last one ends with `CLOSE`.
    const text = span.text.slice(nth === 0 ? 1 : 0, nth === parts.length - 1 ? -1 : undefined);
    if (text !== '') appendSpan(spans, { text, marks: span.marks });
  }
  return spans;
}

/** Describes the line at the indexes from `start` on. `length` includes both delimiters. */
function storedLineAt(
  state: State,
  strand: Strand,
  start: number,
  length: number,
  spans: Span[],
  placed: readonly PlacedMark[],
): StoredLine {
  const end = start + length;
  const marks: Mark[] = [];
  for (const each of placed) if (each.start <= end && each.end >= start) marks.push(each.mark);
  const runs = length > 2 ? [{ ...addressAt(state, strand, start + 1), length: length - 2 }] : [];
  const open = addressAt(state, strand, start);
  const close = addressAt(state, strand, end - 1);
  return { open, close, runs, spans, marks };
}

function countLeading<T>(items: readonly T[], holds: (item: T, nth: number) => boolean): number {
  const end = items.findIndex((item, nth) => !holds(item, nth));
  return end < 0 ? items.length : end;
}

function insertBefore<T>(items: T[], next: T | undefined, item: T): void {
  items.splice(next === undefined ? items.length : items.indexOf(next), 0, item);
}

function remove<T>(items: T[], item: T): void {
  const index = items.indexOf(item);
  if (index >= 0) items.splice(index, 1);
}

/** Marks a block and its containers as changed. */
function touch(entry: Entry): void {
  let child: Entry | undefined;
  for (let each: Entry | undefined = entry; each; each = each.parent) {
    if (each.editedChild !== child) each.editedSince = each.revision;
    each.editedChild = child;
    each.revision += 1;
    child = each;
  }
}
