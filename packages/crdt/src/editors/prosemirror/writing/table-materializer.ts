/**
 * Stores a rebuilt table (table-rebuilder.ts) as it is shown.
 *
 * Writers find the place of an edit by the lines around it, so they need the stored table to equal the
 * shown one. This moves the lines that are out of order, stores the vacant cells, and erases the blank
 * ones that are not shown. It copies no text, so concurrent edits still apply, and it changes nothing
 * that users see.
 *
 * Text that has outlived its line is moved too, between its new delimiters. An `OPEN` in front of the text
 * as it lies would directly follow the previous line, and so take in what a colleague is typing at the end
 * of that line. The deleted characters before the text move with it, because an undo may restore them.
 *
 * Two users may both do this. Each vacant cell is then stored twice, and readers show the two as one.
 */
import type { Item } from '../../../document/state/contents.ts';
import { ancestryOf, type Entry, type Line, type Rebuilt } from '../sequence/block-tree.ts';
import { type Address, CLOSE, isEqual } from '../sequence/sequence.ts';
import type { SequenceWriter } from './sequence-writer.ts';

const GEOMETRY: readonly string[] = ['rowspan', 'colspan', 'colwidth'];

export class TableMaterializer {
  readonly #writer: SequenceWriter;
  readonly #rebuilt: Rebuilt;
  /** The characters to erase. That comes last, because insertions use them as positions. */
  readonly #erased: Address[];
  /** The end of the last line that is in place. */
  #after: Address;

  constructor(writer: SequenceWriter, rebuilt: Rebuilt) {
    this.#writer = writer;
    this.#rebuilt = rebuilt;
    this.#erased = [...rebuilt.leftovers];
    this.#after = rebuilt.start;
  }

  store(table: Entry): void {
    for (const row of table.children) {
      const record = this.#storeBlock(row, table.record as Item);
      for (const cell of row.children) this.#storeAttributes(cell, this.#storeTree(cell, record));
    }
    if (this.#rebuilt.isDisplaced) this.#pinOtherLines(table);
    this.#writer.erase(this.#erased);
    for (const record of this.#rebuilt.hiddenRecords) this.#writer.removeRecord(record);
  }

  /**
   * The table's lines have left gaps among other lines. There, one without `CLOSE` would now run into the
   * next text, and one without a record would join the container of the line before it.
   */
  #pinOtherLines(table: Entry): void {
    for (const line of this.#writer.layout.lines) {
      const { record, parent } = line.entry;
      const ancestry = ancestryOf(line.entry);
      const isInTable = ancestry.some(({ grid }) => grid);
      if (!record && !isInTable) this.#writer.markContainer(line, parent?.record);
      if (!line.close && !ancestry.includes(table)) this.#writer.insert(line.after, CLOSE);
    }
  }

  #storeTree(block: Entry, parent: Item): Item {
    const record = this.#storeBlock(block, parent);
    for (const child of block.children) this.#storeTree(child, record);
    return record;
  }

  /** Stores one block without its children, and returns its record. */
  #storeBlock(block: Entry, parent: Item): Item {
    const writer = this.#writer;
    const { line, children } = block;
    const isLeaf = children.length === 0;
    const isOpened = line?.open && writer.layout.recordOf(line.open) === block.record;

    let record = block.record as Item;
    if (isLeaf && !(isOpened && block.record)) {
      const made = writer.open(this.#after);
      this.#after = made.open;
      record = writer.adopt(block, made.record);
      if (line?.open) this.#erased.push(line.open);
    } else if (block.record === undefined) record = writer.adopt(block, writer.createRecord());

    if (line) this.#placeLine(line, record === block.record);
    if (isLeaf && !line?.close) this.#after = writer.insert(this.#after, CLOSE);
    if (writer.layout.ancestorsOf(record).at(-1) !== parent) writer.setParent(record, parent);
    return record;
  }

  #placeLine(line: Line, keepsOpen: boolean): void {
    const stays = this.#rebuilt.staying.has(line);
    if (stays && (keepsOpen || line.slot !== undefined)) {
      if (keepsOpen || line.close || line.runs.length > 0) this.#after = line.after;
      return;
    }
    const addresses = this.#writer.addressesOf(keepsOpen ? line : { ...line, open: undefined });
    this.#after = this.#writer.move(addresses, this.#after, stays ? 'with deleted' : undefined);
  }

  /** A cell is shown with the attributes of its copies, and the spans and widths that follow from its keys. */
  #storeAttributes({ data }: Entry, record: Item): void {
    const { attrs } = this.#writer.draftOf(record);
    for (const [name, value] of Object.entries(data.attrs)) {
      const isOutdated = GEOMETRY.includes(name) && !isEqual(attrs.get(name), value);
      if (isOutdated || !attrs.has(name)) attrs.set(name, value);
    }
    for (const name of GEOMETRY) if (!(name in data.attrs)) attrs.delete(name);
  }
}
