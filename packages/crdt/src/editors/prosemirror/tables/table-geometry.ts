/** Finds the rows and columns that each cell of a table covers, from the order and spans of the cells. */
import type { BlockData, Entry, Grid } from '../sequence/block-tree.ts';

/** The indexes that a cell covers, without `bottom` and `right`. */
export interface Area {
  readonly top: number;
  readonly bottom: number;
  readonly left: number;
  readonly right: number;
}

/** A row of parsed blocks, or of an editor's nodes. */
interface Row {
  readonly children: readonly { readonly data: Pick<BlockData, 'attrs'> }[];
}

export interface Geometry<R extends Row = Entry> {
  /** The rows that were measured. The areas count only these. */
  readonly rows: readonly R[];
  readonly cells: ReadonlyMap<R['children'][number], Area>;
  readonly width: number;
  /** Whether the cells cover a rectangle, without a hole or an overlap. */
  readonly isRectangle: boolean;
  readonly hasRowspans: boolean;
}

/** HTML's limit for `colspan`. */
const MAX_SPAN = 1000;

/** Reads the attribute `colspan` or `rowspan`, in which another replica may have stored anything. */
export function spanOf(value: unknown): number {
  return typeof value === 'number' && value >= 1 ? Math.min(Math.floor(value), MAX_SPAN) : 1;
}

/** Lays out the cells of some rows as HTML does: each takes the next free column of its row. */
export function measure<R extends Row>(rows: readonly R[]): Geometry<R> {
  const cells = new Map<R['children'][number], Area>();
  /** For each column, the first row that no cell covers yet. */
  const free: number[] = [];
  let isRectangle = true;
  let hasRowspans = false;

  for (const [top, row] of rows.entries()) {
    let left = 0;
    for (const cell of row.children) {
      while ((free[left] ?? 0) > top) left += 1;
      const bottom = top + spanOf(cell.data.attrs.rowspan);
      const right = left + spanOf(cell.data.attrs.colspan);
      cells.set(cell, { top, bottom: Math.min(bottom, rows.length), left, right });
      hasRowspans ||= bottom > top + 1;
      for (; left < right; left += 1) {
        isRectangle &&= (free[left] ?? 0) === top;
        free[left] = bottom;
      }
    }
  }

  isRectangle &&= free.every((end) => end === rows.length);
  return { rows, cells, width: free.length, isRectangle, hasRowspans };
}

/**
 * Measures only the `changed` rows of a table, if the other rows are sure to keep their columns. That
 * is so if each row stands by itself, and the changed ones have the old width. Otherwise it returns
 * undefined.
 * @param grid the table's grid before the change
 */
export function measureChanged(
  table: Entry,
  grid: Grid,
  changed: readonly Entry[],
): Geometry | undefined {
  if (!grid.isExact || grid.hasRowspans || changed.length === table.children.length)
    return undefined;
  const geometry = measure(changed);
  const hasOldWidth = changed.length === 0 || geometry.width === grid.columns.length;
  return geometry.isRectangle && !geometry.hasRowspans && hasOldWidth ? geometry : undefined;
}
