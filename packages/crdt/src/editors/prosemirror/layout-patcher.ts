/**
 * Applies the commonest edits to a parsed layout in place: typing, deleting and formatting within a
 * block, splitting a block, and inserting new blocks before one.
 *
 * Invariant: a patched layout equals the one that a parse would give (layout.ts). Whenever that is
 * in doubt a method returns false, and the caller parses the field again.
 *
 * Cost: linear in the edited blocks and their marks, plus one array splice per new block.
 */

import { countWhile } from '@ds/internal';
import { type ListField, readItem } from '../../document/fields/list.ts';
import type { Span } from '../../document/fields/spans.ts';
import {
  ERASE,
  eventsOf,
  INSERT,
  LEAVE,
  MARK,
  NONE,
  type Operation,
  TYPE,
  WRITE,
} from '../../document/history/operation.ts';
import { all, type Container, type Item, type Mark } from '../../document/state/contents.ts';
import type { State } from '../../document/state/state.ts';
import type { Line } from './block-tree.ts';
import { type BlockData, type Entry, entryOf, takeSlot } from './block-tree.ts';
import type { Layout } from './layout.ts';
import { liveMarks } from './live-marks.ts';
import {
  type Address,
  addressAt,
  appendSpan,
  CLOSE,
  indexOf,
  MOVE_MARK,
  OPEN,
  type PlacedMark,
  placeMarks,
  recordsKey,
  type Strand,
  splitByMarks,
  textIn,
} from './sequence.ts';

/** Nothing but complete blocks. */
const BLOCKS = /^(?:\uFDD0[^\uFDD0-\uFDD2]*\uFDD1)+$/;

/** What new operations did to the lines. */
interface Edits {
  readonly within: Set<Line>;
  /** The lines that have new marks, each with the text that stores it. */
  readonly formatted: Map<Line, Container>;
  /** The number of characters typed outside of all lines, by the line that follows them. */
  readonly before: Map<Line, number>;
}

/** The stored part of a line. */
type Block = Pick<Line, 'runs' | 'spans' | 'marks'> & { open: Address; close: Address };

export class LayoutPatcher {
  readonly #layout: Layout;
  readonly #state: State;
  /** The contiguous lines of each strand, in stored order. */
  #contiguous: Map<Container, Line[]> = new Map();

  constructor(layout: Layout) {
    this.#layout = layout;
    this.#state = layout.state;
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
      // Only a move, which is a mark, makes the stored order differ from the displayed one.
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

  /** Applies the events from number `first` on. */
  patch(first: number): boolean {
    const edits = this.#editsSince(first);
    if (edits === undefined) return false;

    for (const [line, text] of edits.formatted) {
      line.marks = liveMarks(this.#state, text, line.marks).map(({ mark }) => mark);
    }
    return (
      [...edits.before].every(([line, length]) => this.#insertBefore(line, length, first)) &&
      [...edits.within].every((line) => this.reread(line))
    );
  }

  /** Rereads a contiguous line, which may have been split. */
  reread(line: Line): boolean {
    const state = this.#state;
    const open = line.open as Address;
    const close = line.close as Address;
    const { start, end } = this.#rangeOf(line);
    const isThere = ({ strand, element }: Address, index: number): boolean =>
      addressAt(state, strand, index).element === element;
    if (!isThere(open, start) || !isThere(close, end - 1)) return false;
    const [own, ...added] = this.#read(line, start, end) ?? [];
    if (own === undefined) return false;
    // A tree leaf that was blank at the last parse had no stored text under which to index it.
    const text = textIn(state, open.strand) as Container;
    if (!this.#contiguous.has(text)) this.#contiguous.set(text, [line]);

    const { after } = line;
    Object.assign(line, own, { after: added.length === 0 ? after : own.close });
    touch(line.entry);
    if (added.length === 0) return true;
    const lines = this.#add(added, line, 1);
    if (lines) (lines.at(-1) as Line).after = after;
    return lines !== undefined;
  }

  /** The first contiguous line that ends at or after `index`. */
  #lineFrom(text: Container, index: number): Line | undefined {
    const lines = this.#contiguous.get(text) ?? [];
    return lines[countWhile(lines, ({ close }) => indexOf(this.#state, close as Address) < index)];
  }

  /** The indexes of a contiguous line with its delimiters. */
  #rangeOf({ open, close }: Line): { start: number; end: number } {
    const state = this.#state;
    return { start: indexOf(state, open as Address), end: indexOf(state, close as Address) + 1 };
  }

  #editsSince(first: number): Edits | undefined {
    const { recent = [], commits } = this.#state;
    const edits: Edits = { within: new Set(), formatted: new Map(), before: new Map() };
    let next = first;
    for (const operation of recent.slice(countWhile(recent, ({ event }) => event < first))) {
      if (operation.event !== next || !this.#collect(operation, first, edits)) return undefined;
      next += eventsOf(operation);
    }
    return next === commits.graph.length ? edits : undefined;
  }

  /** Adds an operation to `edits`. Returns false if it may have changed anything else. */
  #collect(operation: Operation, first: number, edits: Edits): boolean {
    const { kind, event, item, key, ranges } = operation;
    const state = this.#state;
    const { owner, fields } = this.#layout;
    if (kind === TYPE) {
      const place = this.#placeOf(event);
      const line = place && this.#lineFrom(place.text, place.index);
      if (place === undefined || line === undefined) return false;
      if (this.#rangeOf(line).start < place.index) edits.within.add(line);
      else edits.before.set(line, (edits.before.get(line) ?? 0) + eventsOf(operation));
      return true;
    }
    if (kind === ERASE) {
      return ranges.every(({ start, end }) => {
        const [line, last] = [start, end - 1].map((element) => {
          const place = this.#placeOf(element);
          return place && this.lineAt(place.text, place.index);
        });
        return line !== undefined && line === last && edits.within.add(line);
      });
    }
    if (kind === MARK) return this.#format(operation, edits);
    // A new record, and its type, attributes and parent, matter only to a new block.
    if (kind === INSERT) {
      return state.containerAt(event, INSERT) === state.container(owner, recordsKey(fields));
    }
    if (kind > LEAVE) return false;
    if (item !== NONE) return (state.itemOf(item)?.id ?? NONE) >= first && this.#isInRecord(item);
    // A write without a key announces how far back its author may undo.
    return key === '' ? kind === WRITE : !key.startsWith(fields.name, 1);
  }

  /** Adds a new mark to the line that contains it. */
  #format({ event, item, key }: Operation, edits: Edits): boolean {
    const state = this.#state;
    const owner = state.itemOf(item);
    const text = owner && state.container(owner, key);
    if (text === undefined) return false;

    // A line has dropped the marks without effect (live-marks.ts). They could override a concurrent
    // mark that sorts before them, so the new one must be the last in the total order.
    const mark = all<Mark>(text.marks).findLast((each) => each.event <= event);
    if (mark?.event !== event || mark.name === MOVE_MARK) return false;
    const [placed] = placeMarks(state, text, [mark]);
    if (placed === undefined) return false;

    // An open end lies outside the text, where only a tree leaf has its delimiters.
    const line = this.lineAt(text, Math.max(placed.start, 0));
    const last = this.lineAt(text, Math.min(placed.end, text.length));
    if (line === undefined || line !== last) return false;

    line.marks.push(mark);
    edits.formatted.set(line, text);
    edits.within.add(line);
    return true;
  }

  #isInRecord(maker: number): boolean {
    const { owner, fields } = this.#layout;
    const records = this.#state.container(owner, recordsKey(fields));
    const { container } = this.#state.itemOf(maker) as Item;
    if (container === undefined || records === undefined) return false;
    // An attribute is an entry of a map in the record.
    const isAttribute = container.item.container === records && this.#isUnused(container.item);
    return container === records || isAttribute;
  }

  #isUnused(record: Item): boolean {
    return !this.#layout.entries.has(record);
  }

  #placeOf(element: number): { text: Container; index: number } | undefined {
    const text = this.#state.containerAt(element, TYPE);
    return text && { text, index: this.#state.elements.indexOf(text.head, element) };
  }

  /** Adds the blocks of the `length` new characters that directly precede `line`. */
  #insertBefore(line: Line, length: number, first: number): boolean {
    const { strand } = line.open as Address;
    const end = this.#rangeOf(line).start;
    if (line.slot !== undefined || line.strays.length > 0 || end < length) return false;
    const { head } = textIn(this.#state, strand) as Container;
    const ranges = this.#state.elements.rangesAt(head, end - length, length);
    if (ranges.some(({ start }) => start < first)) return false;
    const blocks = this.#read(line, end - length, end);
    return blocks !== undefined && this.#add(blocks, line, 0) !== undefined;
  }

  /** Reads the indexes [`start`, `end`) in or before `line`, if they hold complete blocks. */
  #read(line: Line, start: number, end: number): Block[] | undefined {
    const state = this.#state;
    const { strand } = line.open as Address;
    const text = textIn(state, strand);
    if (text === undefined) return undefined;
    // The delimiters of a tree leaf are implicit, at -1 and at the length.
    const from = Math.max(start, 0);
    const to = Math.min(end, text.length);
    const stored = state.textOf(text, state.elements.rangesAt(text.head, from, to - from));
    const words = (start < from ? OPEN : '') + stored + (end > to ? CLOSE : '');
    if (!BLOCKS.test(words)) return undefined;
    const marks = placeMarks(state, text, line.marks);
    const blocks: Block[] = [];
    let index = start;
    for (const block of words.slice(1).split(OPEN)) {
      const spans = spansOf(OPEN + block, index, marks, line.slot);
      if (spans === undefined) return undefined;
      blocks.push(blockAt(state, strand, index, block.length + 1, spans, marks));
      index += block.length + 1;
    }
    return blocks;
  }

  /** Inserts new lines directly before `neighbour` (`offset` 0) or after it (1). */
  #add(blocks: readonly Block[], neighbour: Line, offset: 0 | 1): Line[] | undefined {
    const layout = this.#layout;
    if (layout.isTree) return undefined;
    const text = textIn(this.#state, (neighbour.open as Address).strand) as Container;
    const stored = this.#contiguous.get(text) ?? [];
    const shownAt = layout.lines.indexOf(neighbour);
    const storedAt = stored.indexOf(neighbour);
    if (storedAt < 0) return undefined;
    const lines: Line[] = [];
    for (const block of blocks) {
      const at = shownAt + offset + lines.length;
      const entry = this.#place(block.open, layout.lines[at - 1], layout.lines[at]);
      if (entry === undefined) return undefined;
      const { slot } = neighbour;
      entry.line = { ...block, entry, strays: [], after: block.close, slot, isContiguous: true };
      layout.lines.splice(at, 0, entry.line);
      stored.splice(storedAt + offset + lines.length, 0, entry.line);
      lines.push(entry.line);
    }
    return lines;
  }

  /** Creates the entry of a new leaf between two lines, with any new containers around it. */
  #place(open: Address, previous: Line | undefined, next: Line | undefined): Entry | undefined {
    const layout = this.#layout;
    const record = layout.recordOf(open);
    const left = this.#pathTo(previous);
    const right = this.#pathTo(next);
    if (record === undefined || left === undefined || right === undefined) return undefined;
    const records = [...layout.ancestorsOf(record), record];
    const shared = (path: readonly Entry[]): number =>
      countLeading(path.slice(0, -1), (entry, depth) => entry.record === records[depth]);
    const isAfterPrevious = previous !== undefined && shared(left) >= shared(right);
    const path = isAfterPrevious ? left : right;
    const depth = shared(path);
    const created = records.slice(depth);
    // The new block would divide a container, or reuse a record.
    if (depth < countLeading(left, (entry, nth) => entry === right[nth])) return undefined;
    if (created.length === 0 || new Set(records).size < records.length) return undefined;
    if (!created.every((each) => this.#isUnused(each))) return undefined;

    let parent = path[depth - 1] ?? layout.root;
    let index = parent.children.indexOf(path[depth] as Entry) + (isAfterPrevious ? 1 : 0);
    touch(parent);
    const items = (layout.fields.records as ListField).items();
    for (const each of created) {
      const entry = entryOf(each, readItem(this.#state, each, items) as BlockData, parent);
      parent.children.splice(index, 0, entry);
      layout.entries.set(each, entry);
      [parent, index] = [entry, 0];
    }
    return parent;
  }

  /** The blocks from the top level down to a line. Undefined if concurrent edits left it irregular. */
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

/** The spans of a block's text. Undefined if any of its characters was moved to another slot. */
function spansOf(
  block: string,
  index: number,
  marks: readonly PlacedMark[],
  slot: Line['slot'],
): Span[] | undefined {
  const spans: Span[] = [];
  for (const span of splitByMarks(block, index, marks)) {
    if (takeSlot(span) !== slot) return undefined;
    const text = span.text.replace(OPEN, '').replace(CLOSE, '');
    if (text !== '') appendSpan(spans, { text, marks: span.marks });
  }
  return spans;
}

function blockAt(
  state: State,
  strand: Strand,
  start: number,
  length: number,
  spans: Span[],
  placed: readonly PlacedMark[],
): Block {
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

/** Marks a block and its containers as changed. */
function touch(entry: Entry): void {
  for (let each: Entry | undefined = entry; each; each = each.parent) each.revision += 1;
}
