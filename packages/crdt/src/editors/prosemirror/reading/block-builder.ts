/**
 * A step of a parse (layout.ts): builds the tree of blocks from the *pieces* of the sequence, in
 * the order in which they are shown. A piece is one delimiter, or some text with equal marks.
 *
 * Normally the pieces are `OPEN text CLOSE` for each leaf block, and those characters are its *line*.
 * `OPEN` leads to the leaf's *record*: the item with its type and the record of its container.
 * Containers have no characters, so neighbouring leaves that name the same container end up in one.
 *
 * Concurrent edits can delete any delimiter, so every order of pieces has a meaning:
 *
 * | Piece | While a line is open | Otherwise |
 * |---|---|---|
 * | `OPEN` | ends that line, and begins another | begins a line |
 * | text | is added to that line | begins a line without a record |
 * | `CLOSE` | ends that line | is a *stray*: it has no effect, and the next line keeps it for erasing |
 *
 * A line without a record is text that one user has typed while another deleted its block. The deletion
 * has put a mark on the block's range, which names its container, and the text stays in that container.
 * Two such texts can end up next to each other without a delimiter, so a change of that mark ends the line.
 */
import type { Item } from '../../../document/state/contents.ts';
import { withMergedMarks } from '../sequence/block-marks.ts';
import { type BlockData, type Entry, entryOf, type Line, NO_DATA } from '../sequence/block-tree.ts';
import type { ParsedField } from '../sequence/parsed-field.ts';
import { type Address, addressAt, appendSpan, CLOSE, OPEN } from '../sequence/sequence.ts';
import { Axis, cellPlacesOf, isKeyedTable, rowKeyOf } from '../tables/table-keys.ts';
import type { Piece } from './pieces.ts';

/** Fills the empty `root`, `lines` and `entries` of a layout. */
export class BlockBuilder {
  readonly #layout: ParsedField;
  readonly #ancestorsCache: Map<Item, readonly Item[]> = new Map();
  /** The blocks from the root down to the latest leaf. */
  readonly #path: Entry[];
  /** The strays since the latest line began. */
  #strays: Address[] = [];
  /** The open line. */
  #line: Line | undefined;
  /** Whether the open line has had an `OPEN`, and then only pieces that are stored directly after it. */
  #isContiguous = false;
  /** The container that the mark on the open line names. */
  #container: Piece['container'];
  /** The container whose own `OPEN` was the previous piece. */
  #reopened: Entry | undefined;

  constructor(layout: ParsedField) {
    this.#layout = layout;
    this.#path = [layout.root];
  }

  build(pieces: readonly Piece[]): void {
    let previous: Piece | undefined;
    for (const [nth, piece] of pieces.entries()) {
      const { text, strand, index, slot } = piece;
      const isAdjacent =
        previous?.strand === strand && previous.index + previous.text.length === index;
      this.#isContiguous &&= isAdjacent && slot === this.#line?.slot;
      const reopened = this.#reopened;
      this.#reopened = undefined;

      const isText = text !== OPEN && text !== CLOSE;
      if (isText && piece.container !== this.#container && this.#hasLostDelimiter(pieces, nth)) {
        this.#endUnclosedLine(previous);
        this.#line = undefined;
        this.#isContiguous = false;
      }
      this.#container = piece.container;

      if (text === OPEN) {
        this.#endUnclosedLine(previous);
        this.#open(piece);
      } else if (isText) this.#addText(piece, isAdjacent);
      else if (reopened) this.#addDelimiter(reopened, this.#addressOf(piece));
      else this.#close(piece);
      previous = piece;
    }
    this.#endUnclosedLine(previous);
  }

  /**
   * Whether the open line may run into the text of another block at the piece `nth`. Otherwise a user
   * has joined two lines with different marks.
   */
  #hasLostDelimiter(pieces: readonly Piece[], nth: number): boolean {
    if (this.#line?.open === undefined) return true;
    let end = nth;
    while (end < pieces.length && pieces[end]?.text !== OPEN && pieces[end]?.text !== CLOSE)
      end += 1;
    // After Enter in two cells of a deleted row, the `OPEN` in one meets the `CLOSE` in the other.
    return pieces[end]?.text !== CLOSE || this.#isInDeletedCell();
  }

  #isInDeletedCell(): boolean {
    const { state, editedTables } = this.#layout;
    const depth = this.#path.findLastIndex(({ record }) => isKeyedTable(state, record));
    const [table, row, cell] = this.#path.slice(depth).map(({ record }) => record);
    // During an edit, a row that was moved here still has the key of its former table.
    if (depth < 0 || table === undefined || editedTables.has(table)) return false;

    const rowKey = rowKeyOf(state, row);
    const [, column] = cellPlacesOf(state, cell)[0] ?? [];
    return (
      (rowKey !== undefined && !new Axis(state, table, 'rows').isPresent(rowKey)) ||
      (column !== undefined && !new Axis(state, table, 'columns').isPresent(column))
    );
  }

  #open(piece: Piece): void {
    const open = this.#addressOf(piece);
    const record = this.#layout.recordOf(open);

    // A blank leaf that has got children may still have its two delimiters, also after some of those
    // children. They must not begin a second, blank block.
    const container = record && this.#path.find((each) => each.record === record && !each.line);
    if (container) this.#addDelimiter(container, open);
    this.#reopened = container;
    this.#line = container ? undefined : this.#beginLine(piece, open, record);
    this.#isContiguous = !container;
  }

  #addText(piece: Piece, isAdjacent: boolean): void {
    const { text, strand, marks } = piece;
    const { runs, spans } = (this.#line ??= this.#beginLine(piece));
    // A piece that is stored directly after the previous one extends that one's run.
    const run = isAdjacent ? runs.pop() : undefined;
    const { element } = run ?? this.#addressOf(piece);
    runs.push({ strand, element, length: (run?.length ?? 0) + text.length });
    appendSpan(spans, { text, marks });
  }

  #close(piece: Piece): void {
    const line = this.#line;
    if (line === undefined) {
      this.#strays.push(this.#addressOf(piece));
      return;
    }
    line.close = this.#addressOf(piece);
    line.after = piece.after ? this.#endOf(piece) : line.close;
    line.isContiguous = this.#isContiguous;
    this.#line = undefined;
    this.#isContiguous = false;
  }

  #endUnclosedLine(lastPiece: Piece | undefined): void {
    if (this.#line) this.#line.after = this.#endOf(lastPiece as Piece);
  }

  /** Adds a leaf. */
  #beginLine(first: Piece, open?: Address, record?: Item): Line {
    if (record) {
      this.#enterContainers(this.#layout.ancestorsOf(record, this.#ancestorsCache), first);
    } else this.#enterMarkedContainer(first);

    const entry = this.#addEntry(record, first);
    entry.line = {
      entry,
      open,
      close: undefined,
      strays: this.#strays,
      runs: [],
      spans: [],
      after: open ?? this.#layout.start,
      slot: first.slot,
      isContiguous: false,
      marks: [],
    };
    this.#strays = [];
    this.#layout.lines.push(entry.line);
    return entry.line;
  }

  /**
   * Finds the container of a leaf without a record. If no mark names one, the leaf becomes a sibling of
   * the leaf before it. The lines of a table with keys all get that mark, so it then follows the table.
   */
  #enterMarkedContainer(first: Piece): void {
    const layout = this.#layout;
    const path = this.#path;
    const container = layout.recordNamed(first.container);
    if (container) {
      const ancestors = layout.ancestorsOf(container, this.#ancestorsCache);
      this.#enterContainers([...ancestors.filter((each) => each !== container), container], first);
    } else if (first.container === '') path.length = 1;
    else {
      const table = path.findLastIndex(({ record }) => isKeyedTable(layout.state, record));
      path.length = table > 0 ? table : Math.max(path.length - 1, 1);
    }
  }

  /** Makes `#path` consist of the containers with these records, and adds those that it lacks. */
  #enterContainers(records: readonly Item[], first: Piece): void {
    const path = this.#path;
    let depth = 0;
    while (depth < records.length && path[depth + 1]?.record === records[depth]) depth += 1;

    // The new leaf may name the previous leaf as its container. If that is blank, it becomes one. If
    // it has text, it must stay a leaf, so a second block with the same record gets the children.
    const leaf = path[depth]?.line;
    if (leaf?.spans.length === 0) this.#turnIntoContainer(leaf);
    else if (leaf) depth -= 1;

    path.length = depth + 1;
    for (const record of records.slice(depth)) this.#addEntry(record, first);
  }

  #turnIntoContainer({ entry, open, close, strays }: Line): void {
    this.#layout.lines.pop();
    entry.line = undefined;
    entry.delimiters = [open, close].filter((each) => !!each);
    this.#strays.push(...strays, ...entry.delimiters);
  }

  #addDelimiter(container: Entry, delimiter: Address): void {
    container.delimiters = [...container.delimiters, delimiter];
    this.#strays.push(delimiter);
  }

  /** Appends a block to the last one of `#path`, and to `#path`. */
  #addEntry(record: Item | undefined, first: Piece): Entry {
    const { identities, entries } = this.#layout;
    const parent = this.#path.at(-1) as Entry;
    const identity = record
      ? identities.ofRecord(record, entries)
      : identities.ofText(this.#addressOf(first).element);
    const stored = record?.value as BlockData | undefined;
    const data = record && stored ? withMergedMarks(this.#layout, record, stored) : NO_DATA;
    const entry = entryOf(record, data, parent, identity);
    parent.children.push(entry);
    this.#path.push(entry);
    entries.set(identity, entry);
    return entry;
  }

  #addressOf({ strand, index }: Piece): Address {
    return addressAt(this.#layout.state, strand, index);
  }

  /** Returns the address after which to insert what must be shown directly after a piece. */
  #endOf(piece: Piece): Address {
    const { strand, index, text } = piece.after ?? piece;
    return addressAt(this.#layout.state, strand, index + text.length - 1);
  }
}
