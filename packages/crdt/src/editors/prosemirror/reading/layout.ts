/**
 * Keeps the *layout* of one `content()` field: its stored characters, parsed into a tree of blocks.
 *
 * The field is a sequence of characters that is spread over several stored texts, its *strands*. Each
 * leaf block is a *line*: its text between the delimiters `OPEN` and `CLOSE`. A block's *record* is an
 * item with its type and its parent's record. A document may also have blocks in a *tree* of list
 * items, whose leaves are strands too. sequence.ts explains this form.
 *
 * A *parse* reads the characters in the order in which they are shown (pieces.ts), and builds one *entry*
 * for each block from them (block-builder.ts). Last, it puts the cells of tables under their
 * columns (table-grid.ts). It accepts any sequence that concurrent edits can leave.
 *
 * Invariant: the blocks are a function of the document's state, and have each visible character once.
 * Cost: the commonest edits reread only their block (layout-patcher.ts). Any other change, such as an
 * undo, parses the whole field.
 */
import { countWhile } from '@ds/internal';
import { readItem } from '../../../document/fields/list.ts';
import type { Span } from '../../../document/fields/spans.ts';
import { INSERT, MOVE, REVERT } from '../../../document/history/operation.ts';
import type { Container, Item } from '../../../document/state/contents.ts';
import { type BlockData, entryOf, type Line } from '../sequence/block-tree.ts';
import { ParsedField } from '../sequence/parsed-field.ts';
import { type Address, hasSameMarks, indexOf, type Strand, textIn } from '../sequence/sequence.ts';
import { arrangeTables } from '../tables/table-grid.ts';
import { BlockBuilder } from './block-builder.ts';
import { LayoutPatcher } from './layout-patcher.ts';
import { applyMoves, readStrands } from './pieces.ts';

export class Layout extends ParsedField {
  readonly #patcher: LayoutPatcher = new LayoutPatcher(this);
  /** The number of events that the document had at the last update. */
  #eventCount = -1;

  /** Brings the layout up to date with the document. */
  update(): this {
    if (this.state.commits.graph.length === this.#eventCount) return this;
    if (this.#eventCount < 0 || !this.#patcher.patch(this.#eventCount)) this.#parse();
    this.#markAsCurrent();
    return this;
  }

  /** Makes the next update parse the field. */
  invalidate(): void {
    this.#eventCount = -1;
  }

  /** Like {@link update}, if the only change since then was to the text of `line`. */
  updateLine(line: Line): void {
    if (!line.isContiguous || !this.#patcher.reread(line)) this.#parse();
    this.#markAsCurrent();
  }

  /** Like {@link update}, if `patch` describes the only change since then. */
  updateBy(patch: (patcher: LayoutPatcher) => void): void {
    patch(this.#patcher);
    this.#markAsCurrent();
  }

  /** Whether a strand belongs to this field. */
  has({ item, key }: Strand): boolean {
    return item === this.owner ? key === this.start.strand.key : this.treeParents.has(item);
  }

  /** Returns the line and offset of the position before `index` in a strand, if a line has it. */
  locate(strand: Strand, index: number): { line: Line; offset: number } | undefined {
    const { state } = this;
    const text = textIn(state, strand);
    // A blank leaf of the tree may have no stored text yet.
    const empty = text ? undefined : this.entries.get(strand.item)?.line;
    if (text === undefined) return empty && { line: empty, offset: 0 };

    // The patcher has an index of the lines that are stored in one piece. The others need a search.
    const line = this.#patcher.lineAt(text, index);
    if (line) return { line, offset: index - indexOf(state, line.open as Address) - 1 };
    for (const each of this.lines) {
      if (each.isContiguous) continue;
      // The position after `OPEN` is the start of the line, even if a join has left its text elsewhere.
      const { open } = each;
      if (open && textIn(state, open.strand) === text && indexOf(state, open) + 1 === index) {
        return { line: each, offset: 0 };
      }

      let offset = 0;
      for (const run of each.runs) {
        const within = textIn(state, run.strand) === text ? index - indexOf(state, run) : -1;
        if (within >= 0 && within <= run.length) return { line: each, offset: offset + within };
        offset += run.length;
      }
    }
    return undefined;
  }

  #parse(): void {
    const { state, owner, fields } = this;
    fields.tree.read(state, owner, undefined);
    fields.records.read(state, owner, undefined);
    const before = this.entries;
    const attrs = fields.attrs.read(state, owner, this.root.data.attrs) as BlockData['attrs'];
    this.root = entryOf(undefined, { type: '', attrs }, undefined);
    this.lines = [];
    this.entries = new Map();
    this.identities.reset();

    const { pieces, treeParents, marks } = readStrands(state, this.start.strand, fields.tree.key);
    const { shown, voidSlots } = applyMoves(state, pieces);
    this.treeParents = treeParents;
    this.voidSlots = voidSlots;
    new BlockBuilder(this).build(shown);
    this.rebuiltTables = arrangeTables(this);

    for (const line of this.lines) {
      // Unchanged lines keep their spans, by which the rendered nodes and values are cached.
      const old = before.get(line.entry.identity as Item)?.line?.spans;
      if (old && areSameSpans(old, line.spans)) line.spans = old;
    }
    this.#patcher.reset(marks);
  }

  /**
   * Makes the next edit invalidate the cached values around the field, such as `document.value`. A change
   * of an item does so only if that item has been read since its last change. Call this before any such
   * value is cached.
   */
  watchTree(): void {
    const { state, owner, fields } = this;
    fields.tree.read(state, owner, undefined);
  }

  /** Ends every kind of update. */
  #markAsCurrent(): void {
    const { state, owner, fields } = this;
    const tree = state.container(owner, fields.tree.key);
    const records = state.container(owner, fields.records.key);
    // `document.onChange` must report the whole field, and not the paths of its stored form.
    if (tree) tree.isHidden = true;
    if (records) records.isHidden = true;
    // The records are read for the reason that `watchTree` gives, while the changed ones are known.
    if (records && !this.#readWrittenRecords(records)) fields.records.read(state, owner, undefined);
    this.#eventCount = state.commits.graph.length;
  }

  /**
   * Reads the records that were created or written since the last update. Returns false if those are
   * not known. A read of their list would visit all records between a table's and that of its new row.
   */
  #readWrittenRecords(records: Container): boolean {
    const { state } = this;
    const { recent = [] } = state;
    const operations = recent.slice(countWhile(recent, ({ event }) => event < this.#eventCount));
    if (operations[0]?.event !== this.#eventCount)
      return this.#eventCount === state.commits.graph.length;

    for (const { kind, event, item } of operations) {
      if (kind === REVERT || kind === MOVE) return false;
      // A write of an attribute names the entry in the record's map.
      let written = state.itemOf(kind === INSERT ? event : item);
      if (written?.key !== undefined) written = written.container?.item;
      if (written?.container === records) readItem(state, written, this.fields.records.items());
    }
    return true;
  }
}

function areSameSpans(a: readonly Span[], b: readonly Span[]): boolean {
  const isSame = (span: Span, nth: number): boolean =>
    span.text === b[nth]?.text && hasSameMarks(span, b[nth] as Span);
  return a.length === b.length && a.every(isSame);
}
