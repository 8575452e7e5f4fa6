/**
 * Decides which cell of a table before a change is which cell after it, so that token-matching.ts
 * compares a blank or repeated value only with that of the same cell.
 *
 * A cell that no step has replaced is the same cell. Any other is the one where its row and its column
 * meet. Those are known by the steps, then by *clues*, and last by their order. A clue is the first leaf of a
 * cell that was reused or has a unique text, and so leads from that cell to a new one.
 *
 * Clues can disagree. A column goes where most of its clues lead. For a row, those in *key columns* count
 * first. Such a column has a clue in most cells, or no blank or repeated value, like one of names. Elsewhere
 * a value may be unique by chance. If a row's number and its name disagree, the more similar row wins.
 *
 * Cost: linear in the cells that the change spans, for each way in which their clues disagree.
 */

import { measure } from '../tables/table-geometry.ts';
import { type FlatBlock, mapped, type Retained } from './changed-blocks.ts';

export type Pair<T> = readonly [old: T, now: T];

export interface CellMatch {
  readonly cells: readonly Pair<FlatBlock>[];
  /** The leaves that their unique text identifies. */
  readonly leaves: Pair<FlatBlock>[];
}

/** A cell, with names for its row and column that are unique in its document. */
interface Cell {
  readonly block: FlatBlock;
  readonly row: number;
  readonly column: string;
}

/** The name of every cell that the change has added. */
const NEW_CELL = -1;

export function isCell({ node }: FlatBlock): boolean {
  return ['cell', 'header_cell'].includes(node.type.spec.tableRole);
}

/**
 * Pairs the cells, and sets `cell` on the blocks in them.
 * @param texts the unmatched leaves with a unique text
 */
export function matchCells(
  old: readonly FlatBlock[],
  now: readonly FlatBlock[],
  retained: readonly Retained[],
  texts: readonly Pair<FlatBlock>[],
): CellMatch {
  const oldCells = cellsOf(old);
  const newCells = cellsOf(now);
  const before = [...oldCells.values()];
  const after = [...newCells.values()];
  const cellsAround = ([a, b]: Pair<FlatBlock | undefined>): Pair<Cell>[] =>
    pairOf(oldCells.get(a?.cell), newCells.get(b?.cell));

  // A value that is pasted into a row is no clue: it replaces the one there, wherever it was before.
  const keptRowOf = (cell: Cell | undefined): number | undefined =>
    cell && mapped(retained, cell.row);
  const unpasted = texts.filter(([{ cell }]) => keptRowOf(oldCells.get(cell)) === undefined);
  const matched = old.flatMap((leaf) => pairOf(leaf, leaf.tokens[0]?.twin?.block));
  const clues = firstBy([...matched, ...unpasted].flatMap(cellsAround), ([cell]) => cell);
  const kept = before.flatMap((a) => pairOf(a, newCells.get(mapped(retained, a.block.position))));

  const byColumns = Map.groupBy(clues, ([a, b]) => `${a.column} ${b.column}`);
  const votes = [...byColumns.values()].sort((a, b) => b.length - a.length);
  const columns = pairAlong('column', before, after, [...kept, ...votes.flat()]);
  const keys = inKeyColumns(votes, before, after);

  const crossings = new Map(after.map((cell) => [`${cell.row} ${cell.column}`, cell]));
  const cellIn = (row: unknown, { column }: Cell): Cell | undefined =>
    crossings.get(`${row} ${columns.get(column)}`);
  const byRow = new Map<unknown, Cell>(after.map((cell) => [cell.row, cell]));
  const rows = pairAlong('row', before, after, [
    ...before.flatMap((cell) => pairOf(cell, byRow.get(keptRowOf(cell)))),
    ...mostSimilarFirst([...keys, ...uniqueRows(before, after)], before, cellIn),
    ...mostSimilarFirst(clues, before, cellIn),
  ]);

  const twins = new Map(kept);
  const taken = new Map(kept.map(([a, b]) => [b.block.position, a.block.position]));
  for (const cell of before) {
    const twin = cellIn(rows.get(cell.row), cell);
    if (!twin || twins.has(cell) || taken.has(twin.block.position)) continue;
    twins.set(cell, twin);
    taken.set(twin.block.position, cell.block.position);
  }

  // Outside a key column, a text does not leave one kept cell for another.
  const keyCells = new Set(keys.map(([cell]) => cell));
  const isByChance = ([a, b]: Pair<Cell>): boolean =>
    twins.has(a) && taken.has(b.block.position) && twins.get(a) !== b && !keyCells.has(a);
  const leaves = texts.filter((pair) => !cellsAround(pair).some(isByChance));
  for (const block of now)
    if (block.cell !== undefined) block.cell = taken.get(block.cell) ?? NEW_CELL;
  return { cells: Array.from(twins, ([a, b]) => [a.block, b.block]), leaves };
}

/**
 * Pairs the old and the new elements that have one key, in order. The key '' pairs nothing.
 * @param counts how many of them there must be on each side: one, equally many, or any number
 */
export function pairsByKey<T>(
  old: Iterable<T>,
  now: Iterable<T>,
  counts: 'one' | 'equal' | 'any',
  keyOf: (element: T) => unknown,
): Pair<T>[] {
  const oldByKey = Map.groupBy(old, keyOf);
  return [...Map.groupBy(now, keyOf)].flatMap(([key, after]) => {
    const before = oldByKey.get(key) ?? [];
    const isEqual = before.length === after.length;
    const fits = { one: isEqual && after.length === 1, equal: isEqual, any: true }[counts];
    return fits && key !== '' ? after.flatMap((each, nth) => pairOf(before[nth], each)) : [];
  });
}

/** Returns one pair, or none if a side is missing. */
function pairOf<T>(old: T | undefined, now: T | undefined): Pair<T>[] {
  return old && now ? [[old, now]] : [];
}

function firstBy<T>(elements: readonly T[], keyOf: (element: T) => unknown): T[] {
  return Array.from(Map.groupBy(elements, keyOf).values(), ([first]) => first as T);
}

/** @param votes the clues, grouped by the two columns that they join */
function inKeyColumns(
  votes: readonly Pair<Cell>[][],
  old: readonly Cell[],
  now: readonly Cell[],
): Pair<Cell>[] {
  const columns = [old, now].map((cells) => Map.groupBy(cells, ({ column }) => column));
  const areDistinct = (cells: readonly Cell[]): boolean =>
    new Set(['', ...cells.map(({ block }) => block.node.textContent)]).size > cells.length;
  return votes.flatMap((clues) => {
    const both = (clues[0] as Pair<Cell>).map(
      ({ column }, side) => columns[side]?.get(column) ?? [],
    );
    return both.some((cells) => 2 * clues.length > cells.length) || both.every(areDistinct)
      ? clues
      : [];
  });
}

/** A row of repeated values may still be unique as a whole. Returns a clue for each such row. */
function uniqueRows(old: readonly Cell[], now: readonly Cell[]): Pair<Cell>[] {
  const firstOfEach = (cells: readonly Cell[]): Cell[] => firstBy(cells, ({ row }) => row);
  return pairsByKey(firstOfEach(old), firstOfEach(now), 'one', ({ block: { parent } }) => {
    return (
      parent?.node.textContent && parent.node.children.map((cell) => cell.textContent).join('\n')
    );
  });
}

/** Sorts clues by the number of equal cells in their two rows, and then by the size of those. */
function mostSimilarFirst(
  clues: readonly Pair<Cell>[],
  old: readonly Cell[],
  cellIn: (newRow: number, cell: Cell) => Cell | undefined,
): Pair<Cell>[] {
  const rows = Map.groupBy(old, ({ row }) => row);
  const rated = firstBy(clues, ([a, b]) => `${a.row} ${b.row}`).map((clue) => {
    const equal = (rows.get(clue[0].row) ?? []).filter((cell) =>
      cellIn(clue[1].row, cell)?.block.node.content.eq(cell.block.node.content),
    );
    const size = equal.reduce((sum, { block }) => sum + block.node.nodeSize, 0);
    return { clue, count: equal.length, size };
  });
  return rated.sort((a, b) => b.count - a.count || b.size - a.size).map(({ clue }) => clue);
}

/**
 * Pairs the rows, or the columns, by the first clue of which both are still free. Any other takes the place
 * after its predecessor, if that is free.
 */
function pairAlong(
  axis: 'row' | 'column',
  old: readonly Cell[],
  now: readonly Cell[],
  clues: readonly Pair<Cell>[],
): Map<unknown, unknown> {
  const twins = new Map<unknown, unknown>();
  const free = new Set<unknown>(now.map((cell) => cell[axis]));
  const successors = new Map([...free].map((name, nth, all) => [all[nth - 1], name]));
  const add = (a: unknown, b: unknown): void => {
    if (!twins.has(a) && free.delete(b)) twins.set(a, b);
  };

  for (const [a, b] of clues) add(a[axis], b[axis]);
  let previous: unknown;
  for (const name of new Set(old.map((cell) => cell[axis]))) {
    add(name, successors.get(previous));
    previous = twins.get(name) ?? previous;
  }
  return twins;
}

/** Names each cell by its position, and returns the cells by their names. */
function cellsOf(blocks: readonly FlatBlock[]): Map<number | undefined, Cell> {
  for (const block of blocks) block.cell = isCell(block) ? block.position : block.parent?.cell;
  const all = blocks.filter(isCell).map((block) => ({ block, data: block.node }));
  const cells = new Map<number | undefined, Cell>();
  for (const [table, inTable] of Map.groupBy(all, ({ block }) => block.parent?.parent?.position)) {
    const rows = Map.groupBy(inTable, ({ block }) => block.parent).values();
    for (const [{ block }, { left }] of measure([...rows].map((children) => ({ children })))
      .cells) {
      const row = block.parent?.position ?? -1;
      cells.set(block.position, { block, row, column: `${table} ${left}` });
    }
  }
  return cells;
}
