/**
 * Parses the sequence (sequence.ts) into a tree of blocks. It needs no editor schema, and accepts
 * any sequence: text outside of delimiters forms a block without a record.
 *
 * Invariant: the tree is a function of the document's state, and contains every visible character
 * exactly once.
 * Cost: typing and deleting within a block rereads that block. Any other change rereads the field.
 */
import type { Container, Item, Mark } from '../document/contents.ts';
import { ERASE, eventsOf, NONE, type Operation, TYPE, WRITE } from '../document/operation.ts';
import type { Span } from '../document/rich-text.ts';
import type { Field } from '../document/schema.ts';
import type { State } from '../document/state.ts';
import type { Plain } from '../plain.ts';
import {
  type Address,
  AFTER_KEY,
  addressAt,
  appendSpan,
  CLOSE,
  deletedKey,
  FIRST,
  hasSameMarks,
  idOf,
  indexOf,
  LAST,
  MOVE_MARK,
  OPEN,
  PARENT_KEY,
  placeMarks,
  type Run,
  registerOf,
  SLOT,
  STRUCTURE,
  type Strand,
  splitByMarks,
  TEXT_KEY,
  textIn,
} from './sequence.ts';

export interface BlockData {
  readonly type: string;
  readonly attrs: { readonly [name: string]: Plain };
}

/** A block. A leaf has a `line`, and a container has `children`. */
export interface Entry {
  readonly record: Item | undefined;
  readonly data: BlockData;
  readonly parent: Entry | undefined;
  readonly children: Entry[];
  line: Line | undefined;
  /** Increases when text in the block changes. */
  revision: number;
}

/** The characters of a leaf block. Concurrent edits may have deleted either delimiter. */
export interface Line {
  readonly entry: Entry;
  readonly open: Address | undefined;
  close: Address | undefined;
  /** Delimiters before the line that have no effect. */
  readonly strays: Address[];
  runs: Run[];
  spans: Span[];
  /** The next block is inserted after this address. */
  after: Address;
  /** The slot that the line was moved to. */
  readonly slot: Plain | undefined;
  /** Whether both delimiters exist, with exactly the line's text between them. */
  isContiguous: boolean;
  /** Caches the marks that may cover the line. */
  marks?: readonly Mark[];
}

/** The fields that store one `content()` field. */
export interface ContentFields {
  readonly name: string;
  readonly tree: Field;
  readonly records: Field;
  /** The attributes of the top node. */
  readonly attrs: Field;
}

/** Text with equal marks, or one delimiter. */
interface Piece extends Span {
  readonly strand: Strand;
  readonly index: number;
  readonly slot: Plain | undefined;
  /** For the last piece of a moved range, the slot at which it appears. */
  after?: Piece;
}

export const NO_DATA: BlockData = Object.freeze({ type: '', attrs: Object.freeze({}) });
/** Beyond this number of new commits, rereading the field is cheaper than inspecting them. */
const MAX_INSPECTED_COMMITS = 200;
const MAX_DEPTH = 200;

export class Layout {
  readonly state: State;
  readonly owner: Item;
  readonly fields: ContentFields;
  /** The address before all content. */
  readonly start: Address;
  root: Entry = entryOf(undefined, NO_DATA, undefined);
  lines: Line[] = [];
  /** The first block of each record. */
  entries: Map<Item, Entry> = new Map();
  /** Whether the blocks are exactly those of the stored tree. */
  isTree = true;
  /** The contiguous lines of each strand, in stored order. */
  #contiguous: Map<Container | undefined, Line[]> = new Map();
  #treeParents: Map<Item, Item | undefined> = new Map();
  #events = -1;

  constructor(state: State, owner: Item, fields: ContentFields) {
    this.state = state;
    this.owner = owner;
    this.fields = fields;
    this.start = { strand: { item: owner, key: `t${fields.name}` }, element: FIRST };
  }

  /** Brings the layout up to date with the document. */
  update(): this {
    const { state, owner, fields } = this;
    const { length } = state.commits.graph;
    if (length === this.#events) return this;
    // Reading the items also makes their next change invalidate the owner's cached value.
    fields.tree.read(state, owner, undefined);
    fields.records.read(state, owner, undefined);
    const lines = this.#editedLines();
    if (lines === undefined || ![...lines].every((line) => this.#reread(line))) this.#parse();
    this.#events = length;
    return this;
  }

  /** Like {@link update}, if the only change since then was to the text of `line`. */
  updateLine(line: Line): void {
    if (!line.isContiguous || !this.#reread(line)) this.#parse();
    this.fields.tree.read(this.state, this.owner, undefined);
    this.#events = this.state.commits.graph.length;
  }

  /** Whether a strand belongs to this field. */
  has({ item, key }: Strand): boolean {
    return item === this.owner ? key === this.start.strand.key : this.#treeParents.has(item);
  }

  /** Returns the line and offset of the gap before `index` in a strand. */
  locate(strand: Strand, index: number): { line: Line; offset: number } | undefined {
    const { state } = this;
    const text = textIn(state, strand);
    const empty = text ? undefined : this.entries.get(strand.item)?.line;
    if (text === undefined) return empty && { line: empty, offset: 0 };
    const line = this.#contiguousAt(text, index);
    if (line) return { line, offset: index - indexOf(state, line.open as Address) - 1 };
    for (const each of this.lines) {
      if (each.isContiguous) continue;
      let offset = 0;
      for (const run of each.runs) {
        const within = textIn(state, run.strand) === text ? index - indexOf(state, run) : -1;
        if (within >= 0 && within <= run.length) return { line: each, offset: offset + within };
        offset += run.length;
      }
    }
    return undefined;
  }

  #contiguousAt(text: Container | undefined, index: number): Line | undefined {
    const lines = this.#contiguous.get(text) ?? [];
    let [low, high] = [0, lines.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (indexOf(this.state, lines[middle]?.close as Address) < index) low = middle + 1;
      else high = middle;
    }
    const line = lines[low];
    return line && indexOf(this.state, line.open as Address) < index ? line : undefined;
  }

  /** Returns the lines that new events edited, or undefined if they may have changed more. */
  #editedLines(): Set<Line> | undefined {
    const { commits } = this.state;
    const first = this.#events < 0 ? -1 : commits.indexOf(this.#events);
    if (first < commits.first || commits.length - first > MAX_INSPECTED_COMMITS) return undefined;
    const lines = new Set<Line>();
    let end = 0;
    for (let index = first; index < commits.length; index += 1) {
      for (const operation of commits.operationsOf(index)) {
        end = operation.event + eventsOf(operation);
        if (end > this.#events && !this.#collect(operation, lines)) return undefined;
      }
    }
    // The events of a running transaction are not in a commit yet.
    return end === commits.graph.length ? lines : undefined;
  }

  #collect({ kind, event, item, key, ranges }: Operation, lines: Set<Line>): boolean {
    const { state } = this;
    // A write without a key announces how far back its author may undo.
    if (kind !== TYPE && kind !== ERASE) return kind < TYPE && this.#isForeign(item, key, kind);
    const ends = kind === TYPE ? [event] : ranges.flatMap(({ start, end }) => [start, end - 1]);
    let previous: Line | undefined;
    return ends.every((element, nth) => {
      const text = state.containerAt(element, TYPE);
      if (text === undefined) return false;
      const line = this.#contiguousAt(text, state.elements.indexOf(text.head, element));
      if (line === undefined || (nth % 2 === 1 && line !== previous)) return false;
      previous = line;
      lines.add(line);
      return true;
    });
  }

  /** Whether an operation writes a register or entry that is not part of this field. */
  #isForeign(item: number, key: string, kind: number): boolean {
    if (item !== NONE) return false;
    return key === '' ? kind === WRITE : !key.startsWith(this.fields.name, 1);
  }

  /** Rereads a contiguous line. Returns false if it is no longer one. */
  #reread(line: Line): boolean {
    const { state } = this;
    const [open, close] = [line.open as Address, line.close as Address];
    const text = textIn(state, open.strand);
    if (text === undefined) return false;
    const [start, end] = [indexOf(state, open) + 1, indexOf(state, close)];
    const isThere = (address: Address, index: number): boolean =>
      addressAt(state, address.strand, index).element === address.element;
    if (!isThere(open, start - 1) || !isThere(close, end)) return false;
    const words = state.textOf(text, state.elements.rangesAt(text.head, start, end - start));
    if (words.search(STRUCTURE) >= 0) return false;
    line.marks ??= placeMarks(state, text)
      .filter((each) => each.start <= end && each.end >= start)
      .map(({ mark }) => mark);
    const spans: Span[] = [];
    for (const span of splitByMarks(words, start, placeMarks(state, text, line.marks))) {
      if (takeSlot(span) !== line.slot) return false;
      appendSpan(spans, span);
    }
    line.spans = spans;
    line.runs =
      end > start ? [{ ...addressAt(state, open.strand, start), length: end - start }] : [];
    for (let each: Entry | undefined = line.entry; each; each = each.parent) each.revision += 1;
    return true;
  }

  #parse(): void {
    const { state, owner, fields } = this;
    const before = this.entries;
    const attrs = fields.attrs.read(state, owner, this.root.data.attrs) as BlockData['attrs'];
    this.root = entryOf(undefined, { type: '', attrs }, undefined);
    this.lines = [];
    this.entries = new Map();
    this.#contiguous = new Map();
    this.#build(this.#applyMoves(this.#storedPieces()));
    for (const key of [`l${fields.name}`, recordsKey(fields)]) {
      const list = state.container(owner, key);
      if (list) list.isHidden = !this.isTree;
    }
    const indexes = new Map<Line, number>();
    for (const line of this.lines) {
      const { record } = line.entry;
      // Unchanged lines keep their spans, by which the rendered nodes and values are cached.
      const old = record && before.get(record)?.line?.spans;
      if (old && areSameSpans(old, line.spans)) line.spans = old;
      if (!line.isContiguous) continue;
      const open = line.open as Address;
      const text = textIn(state, open.strand);
      if (text === undefined) continue;
      const lines = this.#contiguous.get(text) ?? [];
      this.#contiguous.set(text, lines);
      lines.push(line);
      if (line.slot !== undefined) indexes.set(line, indexOf(state, open));
    }
    if (indexes.size === 0) return;
    const at = (line: Line): number => indexes.get(line) ?? indexOf(state, line.open as Address);
    for (const lines of this.#contiguous.values()) lines.sort((a, b) => at(a) - at(b));
  }

  /** Returns the pieces of all strands in stored order. */
  #storedPieces(): Piece[] {
    const { state, owner, fields } = this;
    const pieces: Piece[] = [];
    this.#readStrand(this.start.strand, false, pieces);
    this.isTree = pieces.length === 0;
    this.#treeParents = new Map();
    const childrenOf = (item: Item, key: string): readonly Item[] => {
      const list = state.container(item, key);
      return list ? (list.order ?? state.itemsOf(list)) : [];
    };
    const pending = childrenOf(owner, `l${fields.name}`).toReversed();
    for (const item of pending) this.#treeParents.set(item, undefined);
    for (let item = pending.pop(); item; item = pending.pop()) {
      const children = childrenOf(item, 'lchildren');
      const count = pieces.length;
      const strand = { item, key: TEXT_KEY };
      if (children.length === 0 || textIn(state, strand)?.length) {
        this.#readStrand(strand, true, pieces);
        const own = pieces.slice(count);
        const isWhole = own[0]?.index === -1 && own.at(-1)?.text === CLOSE;
        const isPlain = own.slice(1, -1).every(({ text }) => text.search(STRUCTURE) < 0);
        if (!isWhole || !isPlain || registerOf(state, item, deletedKey(LAST))) this.isTree = false;
      }
      const { length } = pieces;
      this.#readStrand({ item, key: AFTER_KEY }, false, pieces);
      if (pieces.length > length || registerOf(state, item, PARENT_KEY) !== undefined) {
        this.isTree = false;
      }
      for (const child of children.toReversed()) {
        this.#treeParents.set(child, item);
        pending.push(child);
      }
    }
    return pieces;
  }

  #readStrand(strand: Strand, isLeaf: boolean, pieces: Piece[]): void {
    const { state } = this;
    const text = textIn(state, strand);
    if (text === undefined && !isLeaf) return;
    const stored = text ? state.textOf(text) : '';
    const has = (element: number): boolean =>
      isLeaf && !registerOf(state, strand.item, deletedKey(element));
    const words = (has(FIRST) ? OPEN : '') + stored + (has(LAST) ? CLOSE : '');
    let index = has(FIRST) ? -1 : 0;
    for (const span of splitByMarks(words, index, text ? placeMarks(state, text) : [])) {
      const slot = takeSlot(span);
      for (const part of span.text.split(/([\uFDD0-\uFDD2])/)) {
        if (part !== '') pieces.push({ text: part, marks: span.marks, strand, index, slot });
        index += part.length;
      }
    }
  }

  /** Replaces each slot with the pieces that were moved to it. */
  #applyMoves(stored: readonly Piece[]): readonly Piece[] {
    const { state } = this;
    const ids = new Map<Piece, string>();
    for (const piece of stored) {
      if (piece.text !== SLOT) continue;
      ids.set(piece, idOf(state, addressAt(state, piece.strand, piece.index).element));
    }
    if (ids.size === 0) return stored;
    // A move is void if its slot is gone, or lies in a cycle of concurrently moved ranges.
    for (let valid = new Set<unknown>(ids.values()); ; ) {
      const moved = new Map<unknown, Piece[]>([...valid].map((id) => [id, []]));
      const top: Piece[] = [];
      for (const piece of stored) (moved.get(piece.slot) ?? top).push(piece);
      const result: Piece[] = [];
      const reached = new Set<unknown>();
      const pending = top.reverse().map((piece) => ({ piece, after: piece }));
      for (let next = pending.pop(); next; next = pending.pop()) {
        const { piece, after } = next;
        const id = ids.get(piece);
        if (id === undefined) {
          result.push(after === piece ? piece : { ...piece, after });
          continue;
        }
        if (valid.has(id)) reached.add(id);
        for (const [nth, each] of (moved.get(id) ?? []).toReversed().entries()) {
          pending.push({ piece: each, after: nth === 0 ? after : each });
        }
      }
      if (reached.size === valid.size) return result;
      valid = reached;
    }
  }

  #build(pieces: readonly Piece[]): void {
    const { state } = this;
    const addressOf = ({ strand, index }: Piece): Address => addressAt(state, strand, index);
    const parents = new Map<Item, readonly Item[]>();
    /** The blocks from the root to the last leaf. */
    const path: Entry[] = [this.root];
    let strays: Address[] = [];
    let line: Line | undefined;
    let last: Piece | undefined;
    const add = (record: Item | undefined): Entry => {
      const parent = path.at(-1) as Entry;
      const entry = entryOf(record, (record?.value as BlockData) ?? NO_DATA, parent);
      parent.children.push(entry);
      path.push(entry);
      if (record && !this.entries.has(record)) this.entries.set(record, entry);
      return entry;
    };
    const begin = ({ slot }: Piece, open?: Address, record?: Item): Line => {
      const above = record && this.#ancestorsOf(record, parents);
      if (above) {
        let depth = 0;
        while (depth < above.length && path[depth + 1]?.record === above[depth]) depth += 1;
        const leaf = path[depth]?.line;
        if (leaf?.spans.length === 0) {
          // An empty leaf that has children is a container.
          this.lines.pop();
          strays.push(...leaf.strays, ...[leaf.open, leaf.close].filter((each) => !!each));
          leaf.entry.line = undefined;
        } else if (leaf) depth -= 1;
        path.length = depth + 1;
        for (const each of above.slice(depth)) add(each);
      } else if (path.length > 1) path.pop();
      const entry = add(record);
      const after = open ?? this.start;
      const isContiguous = false;
      entry.line = {
        entry,
        open,
        close: undefined,
        strays,
        runs: [],
        spans: [],
        after,
        slot,
        isContiguous,
      };
      strays = [];
      this.lines.push(entry.line);
      return entry.line;
    };
    let isAdjacent = false;
    for (const piece of pieces) {
      const { text, strand, index } = piece;
      const follows = last?.strand === strand && last.index + last.text.length === index;
      isAdjacent &&= follows && piece.slot === line?.slot;
      last = piece;
      if (text === OPEN) {
        const open = addressOf(piece);
        const record = this.#recordOf(open);
        // A leaf that became a container keeps its delimiters, possibly among its children.
        const isStray = record && path.some((each) => each.record === record && !each.line);
        if (isStray) strays.push(open);
        line = isStray ? undefined : begin(piece, open, record);
        isAdjacent = !isStray;
      } else if (text !== CLOSE) {
        line ??= begin(piece);
        const run = follows ? line.runs.pop() : undefined;
        const { element } = run ?? addressOf(piece);
        line.runs.push({ strand, element, length: (run?.length ?? 0) + text.length });
        appendSpan(line.spans, { text, marks: piece.marks });
      } else if (line === undefined) strays.push(addressOf(piece));
      else {
        line.close = addressOf(piece);
        line.after = piece.after ? addressOf(piece.after) : line.close;
        line.isContiguous = isAdjacent;
        line = undefined;
        isAdjacent = false;
      }
    }
    for (const each of this.lines) {
      const run = each.close ? undefined : each.runs.at(-1);
      if (run) each.after = addressAt(state, run.strand, indexOf(state, run) + run.length - 1);
    }
  }

  #recordOf({ strand, element }: Address): Item | undefined {
    if (element === FIRST) return strand.item;
    const { graph } = this.state.commits;
    return this.#record(graph.replicaOf(element), graph.sequenceOf(element) - 1);
  }

  #record(replica: number, sequence: number): Item | undefined {
    const isId = Number.isInteger(replica) && Number.isInteger(sequence) && sequence >= 0;
    const event = isId ? this.state.commits.graph.eventOf(replica, sequence) : -1;
    const item = event < 0 ? undefined : this.state.itemOf(event);
    if (item === undefined || item.id !== event) return undefined;
    const records = this.state.container(this.owner, recordsKey(this.fields));
    return this.#treeParents.has(item) || (records && item.place?.list === records)
      ? item
      : undefined;
  }

  /** Returns the containers of a block, outermost first. A cycle is cut where it repeats. */
  #ancestorsOf(record: Item, cache: Map<Item, readonly Item[]>): readonly Item[] {
    const parent = this.#parentOf(record);
    if (parent === undefined) return [];
    let above = cache.get(parent);
    if (above === undefined) {
      const chain = new Set<Item>();
      let each: Item | undefined = parent;
      for (; each && !chain.has(each) && chain.size < MAX_DEPTH; each = this.#parentOf(each)) {
        chain.add(each);
      }
      cache.set(parent, (above = [...chain].reverse()));
    }
    return above;
  }

  #parentOf(record: Item): Item | undefined {
    const id = registerOf(this.state, record, PARENT_KEY);
    if (typeof id !== 'string') return this.#treeParents.get(record);
    const [replica = -1, sequence = -1] = id.split('.').map(Number);
    return this.#record(replica, sequence);
  }
}

export function recordsKey({ name }: ContentFields): string {
  return `l${name}// blocks`;
}

/** Returns the lines of a block and its descendants. */
export function linesOf({ line, children }: Entry): Line[] {
  return line ? [line] : children.flatMap(linesOf);
}

function entryOf(record: Item | undefined, data: BlockData, parent: Entry | undefined): Entry {
  return { record, data, parent, children: [], line: undefined, revision: 0 };
}

/** Removes the move mark from a new span, and returns its value. */
function takeSlot({ marks }: Span): Plain | undefined {
  const slot = marks[MOVE_MARK];
  if (slot !== undefined) delete (marks as Record<string, Plain>)[MOVE_MARK];
  return slot;
}

function areSameSpans(a: readonly Span[], b: readonly Span[]): boolean {
  const isSame = (span: Span, nth: number): boolean =>
    span.text === b[nth]?.text && hasSameMarks(span, b[nth] as Span);
  return a.length === b.length && a.every(isSame);
}
