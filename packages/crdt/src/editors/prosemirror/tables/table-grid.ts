/**
 * The last step of a parse (layout.ts): checks each table against the keys of its rows and columns
 * (table-keys.ts), and gives it a `Grid`.
 *
 * A table *agrees* with its keys if it is stored in one piece as a rectangle, in which all cells of a
 * column name the same key, the keys are present and in order, and every line has a record. Every writer
 * leaves a table like that, so only concurrent edits and undo can break it. A table that agrees is shown
 * as it is stored. Any other is rebuilt from its keys (table-rebuilder.ts).
 *
 * The check tolerates what a writer that knows nothing of keys does to a table: it adds rows and cells
 * without a place, reorders them, and changes spans without updating the places.
 *
 * Cost: linear in the cells. After a patch, linear in the changed rows, plus one step for each other row.
 */
import { type Item, latest } from '../../../document/state/contents.ts';
import type { State } from '../../../document/state/state.ts';
import {
  ancestryOf,
  descendantsOf,
  type Entry,
  type Grid,
  type Line,
  linesOf,
} from '../sequence/block-tree.ts';
import type { ParsedField } from '../sequence/parsed-field.ts';
import { ATTRS_KEY, isEqual } from '../sequence/sequence.ts';
import { type Geometry, measure, measureChanged } from './table-geometry.ts';
import {
  Axis,
  type AxisName,
  cellPlacesOf,
  isKeyedTable,
  isMoveWithoutKeys,
  rowKeyOf,
} from './table-keys.ts';
import { TableRebuilder } from './table-rebuilder.ts';

/** Gives the tables of a new parse their grids. Returns those that it has rebuilt, inner ones first. */
export function arrangeTables(layout: ParsedField): Entry[] {
  const { state, entries, editedTables } = layout;
  const isTable = ({ line, record }: Entry): boolean =>
    !line && isKeyedTable(state, record) && !editedTables.has(record as Item);
  // A block that is inserted between two rows splits a table into several *parts* with one record.
  const tables = Map.groupBy([...entries.values()].filter(isTable), ({ record }) => record);

  const rebuilt: Entry[] = [];
  let rebuilder: TableRebuilder | undefined;
  for (const all of [...tables.values()].reverse()) {
    // Rebuilding an inner table may have emptied a part.
    const parts = all.filter(({ children }) => children.length > 0);
    const [table] = parts;
    if (table === undefined) continue;
    table.grid = parts.length === 1 ? gridAsStored(layout, table) : undefined;
    if (table.grid) continue;
    rebuilder ??= new TableRebuilder(layout);
    if (rebuilder.rebuild(parts)) rebuilt.push(table);
  }
  if (rebuilder) reindex(layout);
  return rebuilt;
}

/**
 * Lists the lines and blocks as they are shown. The blocks that share a record are numbered anew, as a
 * parse will number them once the tables are stored. A draft would otherwise edit the wrong one.
 */
function reindex(layout: ParsedField): void {
  const { root, entries, identities } = layout;
  layout.lines = linesOf(root);
  entries.clear();
  for (const block of root.children.flatMap(descendantsOf)) {
    if (block.record) block.identity = identities.ofRecord(block.record, entries);
    entries.set(block.identity as Item, block);
  }
}

/** Collects the rows that a patch of the layout changes (layout-patcher.ts), to check them afterwards. */
export class ChangedTables {
  readonly #rows: Map<Entry, Set<Entry>> = new Map();
  #needsParse = false;

  /** Notes a new or changed block. Returns whether it is a table with a grid, or a row or cell of one. */
  add(block: Entry): boolean {
    const ancestry = ancestryOf(block);
    this.#needsParse ||= ancestry.some(({ grid }) => grid?.rebuilt);
    const depth = ancestry.slice(0, 3).findIndex(({ grid }) => grid);
    if (depth < 0) return false;

    const rows = this.#rows.get(ancestry[depth] as Entry) ?? new Set();
    this.#rows.set(ancestry[depth] as Entry, rows);
    if (depth > 0) rows.add(ancestry[depth - 1] as Entry);
    return true;
  }

  /** Updates the grids. Returns false if a table must be rebuilt, which takes a parse. */
  check(layout: ParsedField): boolean {
    if (this.#needsParse) return false;
    for (const [table, rows] of this.#rows) {
      if (layout.editedTables.has(table.record as Item)) continue;
      if (!isKeyedTable(layout.state, table.record)) return false;
      table.grid = gridAsStored(layout, table, [...rows]);
      if (table.grid === undefined) return false;
    }
    return true;
  }
}

/**
 * Returns the grid of a table that agrees with its keys, and undefined for any other.
 * @param changed the only rows that have changed since the table got its present grid
 */
function gridAsStored(
  layout: ParsedField,
  table: Entry,
  changed?: readonly Entry[],
): Grid | undefined {
  const { state, fields } = layout;
  const partial = changed && table.grid && measureChanged(table, table.grid, changed);
  const geometry = partial ?? measure(table.children);
  if (!geometry.isRectangle) return undefined;

  // Text that has outlived its block can lie directly in a row, or make a container of a text block.
  const hasStrayText = ({ line, children }: Entry): boolean =>
    !!line?.spans.length ||
    children.some((cell) => !cell.line && fields.schema.nodes[cell.data.type]?.isTextblock);
  if (geometry.rows.some((row) => hasStrayText(row) || hasLineWithoutRecord(row))) return undefined;

  const rows = table.children.map(({ record }) => rowKeyOf(state, record));
  const known = partial
    ? (table.grid as Grid).columns
    : Array.from<undefined>({ length: geometry.width });
  const columns = columnsOf(state, geometry, known);
  const areValid = (name: AxisName, keys: Grid[AxisName]): boolean => {
    const axis = new Axis(state, table.record as Item, name);
    const named = keys.filter((key) => key !== undefined);
    const sorted = axis.sorted(named);
    if (sorted.length < named.length || !named.every((key) => axis.isPresent(key))) return false;
    const isMoved = ({ slot }: Line): boolean =>
      isMoveWithoutKeys(state, table.record as Item, slot);
    return sorted.every((key, nth) => key === named[nth]) || linesOf(table).some(isMoved);
  };
  if (!columns || !areValid('rows', rows) || !areValid('columns', columns)) return undefined;

  const isExact = [...geometry.cells].every(([{ record }, { top, bottom, left, right }]) => {
    const place = [bottom - top > 1 ? rows[bottom - 1] : '', ...columns.slice(left, right)];
    return isEqual(cellPlacesOf(state, record), [place]);
  });
  return { rows, columns, isExact, hasRowspans: geometry.hasRowspans };
}

/** Only table-materializer.ts can give such a line a record and keep other cells' text out of it. */
function hasLineWithoutRecord({ line, record, grid, children }: Entry): boolean {
  // An inner table has had its own check.
  return line ? !record : !grid && children.some(hasLineWithoutRecord);
}

/** Adds the keys that the cells name to the `known` ones. Returns undefined if two disagree. */
function columnsOf(
  state: State,
  { cells }: Geometry,
  known: Grid['columns'],
): Grid['columns'] | undefined {
  const columns = [...known];
  for (const [{ record }, { left, right }] of cells) {
    const [, ...keys] = cellPlacesOf(state, record).at(-1) ?? [];
    // A writer without keys leaves the place of a merged cell as it was. It may then delete the cell's
    // first column, and the cell would seem to be under the wrong heading.
    if (keys.length !== right - left || hasHadColspan(state, record as Item)) continue;
    for (const [nth, key] of keys.entries()) {
      columns[left + nth] ??= key;
      if (columns[left + nth] !== key) return undefined;
    }
  }

  // Those cells still name the columns that no other cell does.
  for (const [{ record }, { left, right }] of columns.includes(undefined) ? cells : []) {
    const [, ...keys] = cellPlacesOf(state, record).at(-1) ?? [];
    for (const [nth, key] of keys.length === right - left ? keys.entries() : []) {
      if (!columns.includes(key)) columns[left + nth] ??= key;
    }
  }
  return columns;
}

function hasHadColspan(state: State, cell: Item): boolean {
  return latest(state.container(cell, ATTRS_KEY)?.entries.get('colspan')) !== undefined;
}
