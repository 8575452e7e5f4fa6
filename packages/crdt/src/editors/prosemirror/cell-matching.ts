/**
 * Decides which cell of a table before a change is which cell after it, so that token-matching.ts can
 * compare each cell by itself.
 *
 * Text alone cannot say that. A table has many equal or blank cells, and a paste, a move or an import
 * replaces several cells at once. If the text of one cell were paired with that of another, a colleague's
 * concurrent edit would land under the wrong heading.
 *
 * 1. A cell whose position no step has replaced is the same cell.
 * 2. Rows and columns are paired by the cells that identify them: those of step 1, then those with the
 *    very same content object, which a move reuses, and then those with equal content. Content that
 *    several cells have identifies nothing.
 * 3. The other rows and columns are paired in order.
 * 4. Any other cell is the one that was where its row and its column meet.
 *
 * Cost: linear in each table of which the change replaces or alters a cell.
 */
import { countWhile } from '@ds/internal';
import type { Node } from 'prosemirror-model';
import { longestIncreasing } from '../../document/fields/longest-increasing.ts';
import { spanOf } from './table-geometry.ts';

/** A table of the old or the new document. */
export interface PlacedTable {
  readonly node: Node;
  readonly position: number;
}

export interface Cell {
  readonly node: Node;
  readonly position: number;
  readonly table: PlacedTable;
  readonly rowPosition: number;
  /** The indexes of its first row and its first column. */
  readonly row: number;
  readonly column: number;
}

/** A table that both documents have. */
export interface MatchedTable {
  readonly old: PlacedTable;
  readonly now: PlacedTable;
  /** The new cell for each old one that has been kept. */
  readonly cells: ReadonlyMap<Cell, Cell>;
}

/** Returns the new position of an old one, or undefined if a step has replaced it. */
type Mapping = (position: number) => number | undefined;

type Pair<T> = readonly [old: T, now: T];

export function isCell({ type }: Node): boolean {
  return type.spec.tableRole === 'cell' || type.spec.tableRole === 'header_cell';
}

/** Pairs the tables that have a position or the content of a cell in common, and then their cells. */
export function matchCells(
  old: readonly PlacedTable[],
  now: readonly PlacedTable[],
  map: Mapping,
): MatchedTable[] {
  if (old.length === 0 || now.length === 0) return [];
  const cells = new Map([...old, ...now].map((table) => [table, cellsOf(table)]));
  const cellsIn = (...tables: PlacedTable[]): Cell[] =>
    tables.flatMap((table) => cells.get(table) ?? []);

  const tables = new Map(byPosition(old, now, map));
  for (const keyOf of tables.size < old.length ? [contentObjectOf, contentTextOf] : []) {
    const pairs = byUniqueKey(cellsIn(...old), cellsIn(...now), keyOf);
    pairByMajority(tables, pairs, 'table');
  }
  return [...tables].map(([before, after]) => {
    return { old: before, now: after, cells: pairCells(cellsIn(before), cellsIn(after), map) };
  });
}

function pairCells(old: readonly Cell[], now: readonly Cell[], map: Mapping): Map<Cell, Cell> {
  const kept = byPosition(old, now, map);
  const cells = new Map(kept);
  if (kept.length === old.length || kept.length === now.length) return cells;

  // Values that are pasted into existing rows replace the cells there, even if they equal other cells.
  const inReplacedRows = old.filter(({ rowPosition }) => map(rowPosition) === undefined);
  const evidence = [
    kept,
    byUniqueKey(old, now, contentObjectOf),
    byUniqueKey(inReplacedRows, now, contentTextOf),
  ];

  const rowAt = new Map(now.map(({ rowPosition, row }) => [rowPosition, row]));
  const rows = new Map<number, number>();
  for (const { rowPosition, row } of old) {
    const other = rowAt.get(map(rowPosition) ?? -1);
    if (other !== undefined) rows.set(row, other);
  }
  const columns = new Map<number, number>();
  for (const pairs of evidence) {
    pairByMajority(rows, pairs, 'row');
    pairByMajority(columns, pairs, 'column');
  }
  pairInOrder(rows, old, now, 'row');
  pairInOrder(columns, old, now, 'column');

  const taken = new Set(cells.values());
  const free = now.filter((cell) => !taken.has(cell));
  const cellAt = new Map(free.map((cell) => [`${cell.row} ${cell.column}`, cell]));
  for (const cell of old) {
    const other = cellAt.get(`${rows.get(cell.row)} ${columns.get(cell.column)}`);
    if (other && !cells.has(cell)) cells.set(cell, other);
  }
  return cells;
}

/** Lists a table's cells, each of which takes the next free column of its row. */
function cellsOf(table: PlacedTable): Cell[] {
  const cells: Cell[] = [];
  /** For each column, the first row that no cell covers yet. */
  const free: number[] = [];
  table.node.forEach((rowNode, rowOffset, row) => {
    const rowPosition = table.position + 1 + rowOffset;
    let column = 0;
    rowNode.forEach((node, offset) => {
      if (!isCell(node)) return;
      while ((free[column] ?? 0) > row) column += 1;
      cells.push({ node, position: rowPosition + 1 + offset, table, rowPosition, row, column });
      const end = column + spanOf(node.attrs.colspan);
      for (; column < end; column += 1) free[column] = row + spanOf(node.attrs.rowspan);
    });
  });
  return cells;
}

/** A change of a node's attributes replaces its own position, but keeps the next one. */
function byPosition<T extends { readonly position: number }>(
  old: readonly T[],
  now: readonly T[],
  map: Mapping,
): Pair<T>[] {
  const unpaired = new Map(now.map((each) => [each.position, each]));
  return old.flatMap((each): Pair<T>[] => {
    const position = map(each.position) ?? (map(each.position + 1) ?? 0) - 1;
    const other = unpaired.get(position);
    unpaired.delete(position);
    return other ? [[each, other]] : [];
  });
}

/** Pairs the cells whose key occurs exactly once in each list. */
function byUniqueKey(
  old: readonly Cell[],
  now: readonly Cell[],
  keyOf: (cell: Cell) => unknown,
): Pair<Cell>[] {
  if (old.length === 0) return [];
  const newByKey = Map.groupBy(now, keyOf);
  return [...Map.groupBy(old, keyOf)].flatMap(([key, same]): Pair<Cell>[] => {
    const others = key === undefined ? undefined : newByKey.get(key);
    return same.length === 1 && others?.length === 1 ? [[same[0] as Cell, others[0] as Cell]] : [];
  });
}

/** ProseMirror has one object for all empty content. */
function contentObjectOf({ node: { content } }: Cell): unknown {
  return content.size > 0 ? content : undefined;
}

/** Returns undefined for a blank cell. */
function contentTextOf({ node }: Cell): string | undefined {
  const line = node.childCount === 1 && node.firstChild?.isTextblock ? node.firstChild : node;
  return line.childCount > 0 ? JSON.stringify(node.content) : undefined;
}

/** Adds the pairs of tables, rows or columns on which the most pairs of cells agree. */
function pairByMajority<Name extends 'table' | 'row' | 'column'>(
  paired: Map<Cell[Name], Cell[Name]>,
  cells: readonly Pair<Cell>[],
  name: Name,
): void {
  const votes = [...Map.groupBy(cells, ([old]) => old[name]).values()].flatMap((pairs) => [
    ...Map.groupBy(pairs, ([, now]) => now[name]).values(),
  ]);
  const taken = new Set(paired.values());
  for (const [first] of votes.sort((a, b) => b.length - a.length)) {
    const [{ [name]: old }, { [name]: now }] = first as Pair<Cell>;
    if (paired.has(old) || taken.has(now)) continue;
    paired.set(old, now);
    taken.add(now);
  }
}

/**
 * Pairs the remaining rows or columns that follow the same unmoved one. Then it pairs those with equal
 * content, such as the blank rows that another row was moved past.
 */
function pairInOrder(
  paired: Map<number, number>,
  old: readonly Cell[],
  now: readonly Cell[],
  name: 'row' | 'column',
): void {
  const oldLines = Map.groupBy(old, (cell) => cell[name]);
  const newLines = Map.groupBy(now, (cell) => cell[name]);
  const sorted = (indexes: Iterable<number>): number[] => [...indexes].sort((a, b) => a - b);
  type KeyOf = (index: number) => unknown;
  const pairEqual = (oldKeyOf: KeyOf, newKeyOf: KeyOf): void => {
    const taken = new Set(paired.values());
    const free = Map.groupBy(sorted(new Set(newLines.keys()).difference(taken)), newKeyOf);
    for (const index of sorted(new Set(oldLines.keys()).difference(paired))) {
      const other = free.get(oldKeyOf(index))?.shift();
      if (other !== undefined) paired.set(index, other);
    }
  };

  const unmoved = longestIncreasing(sorted(paired.keys()), (index) => paired.get(index));
  const unmovedNow = unmoved.map((index) => paired.get(index) as number);
  pairEqual(
    (index) => countWhile(unmoved, (each) => each < index),
    (index) => countWhile(unmovedNow, (each) => each < index),
  );
  pairEqual(
    (index) => oldLines.get(index)?.map(contentTextOf).join(),
    (index) => newLines.get(index)?.map(contentTextOf).join(),
  );
}
