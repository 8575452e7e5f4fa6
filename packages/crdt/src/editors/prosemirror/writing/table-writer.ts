/**
 * Keeps the keys of a table's rows and columns (table-keys.ts) true while an editor, a draft or an import
 * edits it. Those edit a table like any other container, between two calls:
 *
 * 1. `prepare` stores the table as it is shown (table-materializer.ts), and writes any keys that it
 *    lacks. From then on the layout shows the table as stored, even while a draft has added only the
 *    first cells of a new column.
 * 2. `finish` reads the result. A row or column keeps the key that its old records name, and a new one
 *    gets a new key. The keys that are no longer used become absent. A table that is left with rows of
 *    different lengths loses its keys, until an edit makes it a rectangle again.
 *
 * A table that had no keys gets its indexes as keys, so two users who concurrently make its first edit
 * agree on them.
 *
 * Cost: linear in the changed rows, plus one step for each other row. Linear in the table if the columns
 * change, or if a cell spans several rows.
 */
import { longestIncreasing } from '../../../document/fields/longest-increasing.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { Layout } from '../reading/layout.ts';
import { type Entry, type Grid, type Line, linesOf } from '../sequence/block-tree.ts';
import { type Address, idOf, registerOf, TYPE_KEY } from '../sequence/sequence.ts';
import { type Geometry, measure, measureChanged } from '../tables/table-geometry.ts';
import {
  ADDED,
  Axis,
  type AxisName,
  cellPlacesOf,
  isKeyedTable,
  noteMoves,
  positionBetween,
  rowKeyOf,
  writePlace,
} from '../tables/table-keys.ts';
import type { SequenceWriter } from './sequence-writer.ts';
import { TableMaterializer } from './table-materializer.ts';

/** The key of each row or column. Undefined for one that has none yet. */
type Keys = readonly (string | undefined)[];

/** A table as `prepare` left it. */
interface Prepared {
  readonly grid: Grid;
  /** The revision of each row. A parse replaces all entries, so then every row counts as changed. */
  readonly revisions: ReadonlyMap<Entry, number>;
  /** The first event of the edit. */
  readonly firstEvent: number;
}

/** The latest writer of each field. All drafts and imports of one transaction must share it. */
const writers: WeakMap<Layout, TableWriter> = new WeakMap();

export class TableWriter {
  readonly #writer: SequenceWriter;
  readonly #prepared: Map<Item, Prepared> = new Map();
  /** The records that may be tables without keys. */
  readonly #candidates: Set<Item> = new Set();

  private constructor(writer: SequenceWriter) {
    this.#writer = writer;
    writer.transaction.beforeFinish(() => this.finish());
  }

  static of(writer: SequenceWriter): TableWriter {
    const latest = writers.get(writer.layout);
    if (latest && latest.#writer.transaction === writer.transaction) return latest;
    const made = new TableWriter(writer);
    writers.set(writer.layout, made);
    return made;
  }

  /**
   * Begins an edit of the tables among `blocks`. Returns whether it has replaced the layout's entries.
   * @param isPadded whether the user sees a table's short rows filled with empty cells
   */
  prepare(blocks: Iterable<Entry>, isPadded?: (table: Entry) => boolean): boolean {
    const { layout } = this.#writer;
    const { root } = layout;
    const tables = new Set<Item>();
    for (const block of blocks) {
      const { record, identity, grid } = block;
      if (!record || this.#prepared.has(record) || tables.has(record)) continue;
      if (grid) tables.add(record);
      else if (identity === record && this.#lacksKeys(record)) {
        if (this.#giveFirstKeys(record, isPadded?.(block))) tables.add(record);
      }
    }

    // The lines of a displaced table are not in the order of the sequence, and other blocks may lie
    // among them. That would also mislead an edit outside the table.
    for (const { record, grid } of layout.update().rebuiltTables) {
      if (grid?.rebuilt?.isDisplaced || tables.has(record as Item)) this.#begin(record as Item);
    }
    for (const record of tables) this.#begin(record);
    return layout.root !== root;
  }

  /** Notes a new block, which may have become a table by the end of the edit. */
  add(record: Item): void {
    this.#candidates.add(record);
  }

  /** Ends the edit. The end of the transaction does so too. */
  finish(): void {
    for (const [record, prepared] of this.#prepared) {
      this.#prepared.delete(record);
      this.#end(record, prepared);
    }
    for (const record of this.#candidates) {
      if (this.#lacksKeys(record)) this.#giveFirstKeys(record, false);
    }
    this.#candidates.clear();
  }

  /** prosemirror-tables and TipTap give the types of a table's parts a `tableRole`. */
  #roleOf(type: unknown): unknown {
    return this.#writer.layout.fields.schema.nodes[type as string]?.spec.tableRole;
  }

  #lacksKeys(record: Item): boolean {
    const { state } = this.#writer.layout;
    return (
      this.#roleOf(registerOf(state, record, TYPE_KEY)) === 'table' && !isKeyedTable(state, record)
    );
  }

  /** Returns the entry of a table that is stored in one piece. */
  #find(record: Item): Entry | undefined {
    const { entries, identities } = this.#writer.layout.update();
    const isOther = (each: Entry): boolean => each.record === record && each.identity !== record;
    const isSplit = identities.isShared(record) && [...entries.values()].some(isOther);
    return isSplit ? undefined : entries.get(record);
  }

  /** Returns whether the table could have keys. Otherwise `finish` tries again. */
  #giveFirstKeys(record: Item, isPadded: boolean | undefined): boolean {
    const { layout } = this.#writer;
    const table = this.#find(record);
    const geometry = measure(table?.children ?? []);
    const hasRole = ({ record: own, identity, data }: Entry, ...roles: string[]): boolean =>
      own === identity && roles.includes(this.#roleOf(data.type) as string);
    const isTable =
      geometry.width > 0 &&
      geometry.rows.every((row) => hasRole(row, 'row')) &&
      [...geometry.cells.keys()].every((cell) => hasRole(cell, 'cell', 'header_cell'));
    if (!table || !isTable || !(geometry.isRectangle || isPadded)) {
      this.#candidates.add(record);
      return false;
    }

    const indexes = (length: number): string[] => Array.from({ length }, (_, nth) => `${nth}`);
    const keys = { rows: indexes(table.children.length), columns: indexes(geometry.width) };
    this.#writeKeys(table, geometry, keys, '');
    this.#describeLines(record, geometry, 0);
    if (!geometry.isRectangle) layout.invalidate();
    return true;
  }

  #begin(record: Item): void {
    const { layout, transaction } = this.#writer;
    if (this.#prepared.has(record)) return;
    // A patch keeps a rebuilt table right, but not the addresses that storing it needs.
    if (layout.update().entries.get(record)?.grid?.rebuilt) layout.invalidate();
    const shown = layout.update().entries.get(record);
    if (shown?.grid === undefined) return;

    const { grid } = shown;
    const start = layout.state.commits.graph.length;
    layout.editedTables.add(record);
    // `finish` must release the table even if the rest of this method fails.
    this.#prepared.set(record, { grid, revisions: new Map(), firstEvent: start });
    if (grid.rebuilt) {
      this.#writePresence(record, grid, grid);
      new TableMaterializer(this.#writer, grid.rebuilt).store(shown);
      layout.invalidate();
    }

    const table = this.#find(record);
    if (table === undefined) return;
    const geometry = measureChanged(table, grid, []) ?? measure(table.children);
    const isSameShape =
      !grid.rebuilt || (geometry.isRectangle && geometry.width === grid.columns.length);
    if (!isSameShape || table.children.length !== grid.rows.length) return;
    this.#writeKeys(table, geometry, grid, '');
    if (transaction.state.commits.graph.length > start)
      this.#describeLines(record, geometry, start);
    this.#prepared.set(record, {
      grid: table.grid as Grid,
      revisions: new Map(table.children.map((row) => [row, row.revision])),
      firstEvent: layout.state.commits.graph.length,
    });
  }

  #end(record: Item, { grid, revisions, firstEvent }: Prepared): void {
    const { layout, transaction } = this.#writer;
    const table = this.#find(record);
    layout.editedTables.delete(record);
    if (!table?.children.length) {
      // What others are adding to a deleted table is shown only if it has content.
      if (!layout.entries.has(record)) this.#writePresence(record, grid, { rows: [], columns: [] });
      else layout.invalidate();
      return;
    }

    const changed = table.children.filter((row) => revisions.get(row) !== row.revision);
    const partial = measureChanged(table, grid, changed);
    const geometry = partial ?? measure(table.children);
    if (!geometry.isRectangle) {
      writePlace(transaction, record, false);
      layout.invalidate();
      return;
    }

    const rows = this.#keptRows(table, grid.rows);
    const columns = partial ? grid.columns : this.#keptColumns(geometry, grid.columns);
    this.#writeKeys(table, geometry, { rows, columns }, ADDED, grid);
    this.#describeLines(record, geometry, firstEvent);
  }

  /** Returns the old key of each row that has one. */
  #keptRows({ children }: Entry, old: Keys): Keys {
    const unused = new Set(old);
    const kept = children.map(({ record }) => {
      const key = rowKeyOf(this.#writer.layout.state, record);
      return unused.delete(key) ? key : undefined;
    });
    // A row whose last cell is merged into the row above becomes a blank leaf, with a new record.
    return withSkippedKeys(kept, old, (nth) => children[nth]?.children.length === 0);
  }

  /** Returns the old key of each column that has one. A cell may have moved, so the majority decides. */
  #keptColumns({ cells, width }: Geometry, old: Keys): Keys {
    const votes = new Map<string, { index: number; key: string; count: number }>();
    const underOldCells = new Set<number>();
    for (const [{ record }, { left, right }] of cells) {
      const [, ...keys] = cellPlacesOf(this.#writer.layout.state, record).at(-1) ?? [];
      for (let index = left; index < right && keys.length > 0; index += 1) {
        underOldCells.add(index);
        if (keys.length !== right - left) continue;
        const key = keys[index - left] as string;
        const count = (votes.get(`${index} ${key}`)?.count ?? 0) + 1;
        votes.set(`${index} ${key}`, { index, key, count });
      }
    }

    const unused = new Set(old);
    const kept = Array.from<string | undefined>({ length: width });
    for (const { index, key } of [...votes.values()].sort((a, b) => b.count - a.count)) {
      if (kept[index] === undefined && unused.delete(key)) kept[index] = key;
    }
    // A cell whose span has changed does not say which of its columns is which.
    return withSkippedKeys(kept, old, (index) => underOldCells.has(index));
  }

  /**
   * Completes the `known` keys of a table, and stores them with the places of the measured rows' cells.
   * @param ending ends each new key
   * @param old the keys before the edit
   */
  #writeKeys(
    table: Entry,
    geometry: Geometry,
    known: Record<AxisName, Keys>,
    ending: string,
    old: Record<AxisName, Keys> = known,
  ): void {
    const { layout, transaction } = this.#writer;
    const record = table.record as Item;
    // A new key is unique because it contains the id of its row, or of a cell in its column.
    const makers: Record<AxisName, Entry[]> = { rows: table.children, columns: [] };
    for (const [cell, { left, right }] of geometry.cells) {
      for (let index = left; index < right; index += 1) {
        if (right - left === 1 || !makers.columns[index]) makers.columns[index] = cell;
      }
    }
    const complete = (name: AxisName): string[] =>
      this.#putInOrder(new Axis(layout.state, record, name), known[name], (nth) => {
        return idOf(layout.state, (makers[name][nth]?.record ?? record).id) + ending;
      });
    const rows = complete('rows');
    const columns = complete('columns');

    writePlace(transaction, record, true);
    this.#writePresence(record, old, { rows, columns });
    for (const [nth, row] of table.children.entries()) {
      if (row.record) writePlace(transaction, row.record, rows[nth] as string);
    }
    for (const [cell, { top, bottom, left, right }] of geometry.cells) {
      const lastRow = bottom - top > 1 ? (rows[bottom - 1] as string) : '';
      if (cell.record)
        writePlace(transaction, cell.record, [lastRow, ...columns.slice(left, right)]);
    }

    // The table now agrees with its keys, so these writes need no parse.
    layout.updateBy(() => {
      table.grid = { rows, columns, isExact: true, hasRowspans: geometry.hasRowspans };
    });
  }

  /** Makes the missing keys, and stores a new position for as few of the others as possible. */
  #putInOrder(axis: Axis, known: Keys, suffixOf: (nth: number) => string): string[] {
    const sorted = axis.sorted(known.filter((key) => key !== undefined));
    const ranks = new Map<string | undefined, number>(sorted.map((key, rank) => [key, rank]));
    const staying = longestIncreasing(known, (key) => ranks.get(key)) as string[];

    let next = 0;
    let previous: string | undefined;
    return known.map((key, nth) => {
      const following = staying[next];
      const limit = following && axis.positionOf(following);
      if (key !== undefined && key === following) {
        next += 1;
        previous = limit;
        return key;
      }
      previous = positionBetween(previous, limit, suffixOf(nth));
      if (key !== undefined) axis.setPosition(this.#writer.transaction, key, previous);
      return key ?? previous;
    });
  }

  #writePresence(table: Item, old: Record<AxisName, Keys>, now: Record<AxisName, Keys>): void {
    const { layout, transaction } = this.#writer;
    for (const name of ['rows', 'columns'] as const) {
      const axis = new Axis(layout.state, table, name);
      const kept = new Set(now[name]);
      for (const key of new Set([...old[name], ...kept])) {
        if (key !== undefined) axis.setPresent(transaction, key, kept.has(key));
      }
    }
  }

  /** Stores what readers must know about the lines that the edit has added to a table, or moved. */
  #describeLines(table: Item, { cells }: Geometry, firstEvent: number): void {
    const { layout, transaction } = this.#writer;
    const ownLines = (block: Entry): Line[] => {
      if (block.line) return [block.line];
      return this.#roleOf(block.data.type) === 'table' ? [] : block.children.flatMap(ownLines);
    };
    const isNew = (address: Address | undefined): boolean =>
      address !== undefined && address.element >= Math.max(firstEvent, transaction.firstEvent);

    let hasMoved = false;
    for (const cell of cells.keys()) {
      // An undo of the edit would take away the delimiters of a new line, but not what a colleague has
      // typed between them by then. The mark keeps such text in its cell.
      for (const line of cell.record ? ownLines(cell) : []) {
        if (isNew(line.open) && isNew(line.close)) this.#writer.markContainer(line, cell.record);
      }
      hasMoved ||= linesOf(cell).some(({ slot, after }) => slot !== undefined && isNew(after));
    }
    if (hasMoved) noteMoves(transaction, table);

    // Neither changes a table that agrees with its keys.
    layout.updateBy(() => {});
  }
}

/**
 * Fills each run of unknown keys with the `old` keys that the known ones skip there, if those are as
 * many, and `isOld` holds for each index of the run.
 */
function withSkippedKeys(known: Keys, old: Keys, isOld: (index: number) => boolean): Keys {
  const keys = [...known];
  for (let start = keys.indexOf(undefined); start >= 0;) {
    let end = start;
    while (end < keys.length && keys[end] === undefined) end += 1;
    const from = start === 0 ? 0 : old.indexOf(keys[start - 1]) + 1;
    const skipped = old.slice(from, end === keys.length ? old.length : old.indexOf(keys[end]));
    const isSame =
      skipped.length === end - start &&
      skipped.every((key, nth) => isOld(start + nth) && !keys.includes(key));
    if (isSame) keys.splice(start, skipped.length, ...skipped);
    start = keys.indexOf(undefined, end);
  }
  return keys;
}
