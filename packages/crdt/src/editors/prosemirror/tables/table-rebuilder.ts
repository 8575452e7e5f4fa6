/**
 * Rebuilds a parsed table that disagrees with the keys of its rows and columns (table-grid.ts). It
 * changes only the layout, in the same way on every replica, and stores nothing.
 *
 * 1. Every row and cell gets its keys. One that has none follows its predecessor in the stored table.
 * 2. The present rows and columns are shown. A deleted or undone one is shown only while it has content
 *    that no other row or column can take.
 * 3. Cells that overlap become one cell, which covers their bounding rectangle and has all their blocks.
 *    That happens if two users fill one empty cell, or merge different cells with the same neighbour.
 * 4. A place without a cell gets a *vacant* one, which has no record and no line.
 * 5. A table that is stored in several parts is shown where its oldest cell is. The others split no container.
 *
 * Invariant: only blank cells are left out, and never all cells.
 */
import { indexInList } from '../../../document/fields/list.ts';
import { longestIncreasing } from '../../../document/fields/longest-increasing.ts';
import type { Item } from '../../../document/state/contents.ts';
import type { Plain } from '../../../encoding/plain.ts';
import {
  type BlockData,
  descendantsOf,
  type Entry,
  entryOf,
  type Line,
  linesOf,
  NO_DATA,
  type Rebuilt,
} from '../sequence/block-tree.ts';
import type { ParsedField } from '../sequence/parsed-field.ts';
import { type Address, appendSpan, isEqual } from '../sequence/sequence.ts';
import { type Area, spanOf } from './table-geometry.ts';
import { Axis, cellPlacesOf, positionBetween, rowKeyOf } from './table-keys.ts';

/** A stored cell with the keys that it names. It covers everything between those. */
interface KeyedCell {
  readonly entry: Entry;
  readonly rows: readonly string[];
  readonly columns: readonly string[];
}

/** The stored cells that are shown as one. */
interface Group extends Area {
  readonly cells: readonly KeyedCell[];
}

/** Another replica could store a diagonal of n cells, for which a reader would make n² vacant ones. */
const MAX_PLACES_PER_CELL = 100;

export class TableRebuilder {
  readonly #layout: ParsedField;
  /** The lines of the field in the order of the sequence, and the index of each. */
  readonly #stored: readonly Line[];
  readonly #ranks: ReadonlyMap<Line | undefined, number>;

  constructor(layout: ParsedField) {
    this.#layout = layout;
    this.#stored = layout.lines;
    this.#ranks = new Map(layout.lines.map((line, rank) => [line, rank]));
  }

  /** Makes the first part the whole table, and removes the others. Returns whether it is shown so. */
  rebuild(parts: readonly Entry[]): boolean {
    const { state } = this.#layout;
    const table = parts[0] as Entry;
    const rowAxis = new Axis(state, table.record as Item, 'rows');
    const columnAxis = new Axis(state, table.record as Item, 'columns');
    const keyedRows = this.#keyRows(parts, rowAxis);
    const cells = this.#keyCells(keyedRows, columnAxis);
    const rowsByKey = new Map(keyedRows.toReversed());
    const hasRow = (key: string): boolean => rowsByKey.has(key) && rowAxis.isPresent(key);
    const hasColumn = (key: string): boolean => columnAxis.isPresent(key);

    const withContent = cells.filter(({ entry }) => !this.#isBlank(entry));
    const isPresent = (cell: KeyedCell): boolean =>
      cell.rows.some(hasRow) && cell.columns.some(hasColumn);
    // Nobody could delete a table of which nothing is shown, so its blank cells then count as content.
    const filled = withContent.length > 0 || cells.some(isPresent) ? withContent : cells;
    const rows = new ShownKeys(
      rowAxis.sorted([...rowsByKey.keys(), ...cells.flatMap((cell) => cell.rows)]),
      hasRow,
      filled.map((cell) => cell.rows),
    );
    const columns = new ShownKeys(
      columnAxis.sorted(cells.flatMap((cell) => cell.columns)),
      hasColumn,
      filled.map((cell) => cell.columns),
    );
    const places = rows.keys.length * columns.keys.length;
    if (places === 0 || places > MAX_PLACES_PER_CELL * cells.length) return false;

    // The rest changes the blocks, so first note what is stored.
    const stored = parts.map((part) => ({ part, lines: linesOf(part), age: this.#ageOf(part) }));
    const delimiters = parts.flatMap(descendantsOf).flatMap((block) => block.delimiters);

    const groups = groupCells(cells, rows, columns);
    const widths = widthsOf(cells);
    const shownRows = rows.keys.map((key, top) => {
      const row = rowsByKey.get(key) as Entry;
      const children = this.#cellsOfRow(table, groups, top, key, columns.keys, widths);
      return { row, children };
    });
    // A row that the cells above cover completely is stored as a blank leaf.
    for (const { row, children } of shownRows) {
      if (children.length > 0 || row.line?.entry !== row) adopt(row, children);
    }
    adopt(
      table,
      shownRows.map(({ row }) => row),
    );

    const lines = new Set(linesOf(table));
    const shownParts = stored.filter((each) => each.lines.some((line) => lines.has(line)));
    const main = (shownParts.length > 0 ? shownParts : stored).reduce((a, b) =>
      b.age < a.age ? b : a,
    );
    this.#replaceParts(parts, main.part);

    // Whether these cells are blank decides what is shown, so each edit of them needs a parse.
    const isAbsent = (cell: KeyedCell): boolean =>
      !cell.rows.every((key) => rowAxis.isPresent(key)) || !cell.columns.every(hasColumn);
    for (const { cells: merged } of new Set(groups.flat())) {
      if (merged.length === 1 && !merged.some(isAbsent)) continue;
      for (const line of linesOf((merged[0] as KeyedCell).entry)) line.isContiguous = false;
    }

    const all = stored.flatMap((each) => each.lines);
    const rebuilt = this.#differences(lines, main.lines, all, delimiters);
    table.grid = {
      rows: rows.keys,
      columns: columns.keys,
      isExact: false,
      hasRowspans: true,
      rebuilt,
    };
    return true;
  }

  /** Returns each stored row with its key. */
  #keyRows(parts: readonly Entry[], axis: Axis): [string, Entry][] {
    const rows = parts.flatMap(({ children }) => children);
    const named = rows.map(({ record }) => rowKeyOf(this.#layout.state, record));
    const sorted = axis.sorted(named.filter((key) => key !== undefined));
    const derived = new Map<Item | Entry, string>();
    let previous: string | undefined;
    return rows.map((row, nth) => {
      const id = row.record ?? row;
      previous = named[nth] ?? derived.get(id) ?? keyAfter(axis, sorted, previous);
      derived.set(id, previous);
      return [previous, row];
    });
  }

  #keyCells(rows: readonly [string, Entry][], axis: Axis): KeyedCell[] {
    const byRow = rows.map(([key, row]) => {
      // Text that lies directly in a row counts as its cell.
      const children = row.line?.spans.length ? [this.#textOf(row)] : row.children;
      return children.map((entry) => {
        const places = cellPlacesOf(this.#layout.state, entry.record);
        const lastRows = places.map(([lastRow]) => lastRow || key);
        return {
          entry,
          rows: [key, ...lastRows],
          columns: places.flatMap((place) => place.slice(1)),
        };
      });
    });

    const sorted = axis.sorted(byRow.flat().flatMap(({ columns }) => columns));
    const present = sorted.filter((key) => axis.isPresent(key));
    for (const cells of byRow) {
      // The cells of a new row take the columns in turn. A new cell among others makes a new column.
      const free = cells.every(({ columns }) => columns.length === 0) ? [...present] : [];
      let previous: string | undefined;
      for (const { entry, columns } of cells) {
        if (columns.length === 0) columns.push(...free.splice(0, spanOf(entry.data.attrs.colspan)));
        if (columns.length === 0) columns.push(keyAfter(axis, sorted, previous));
        previous = columns.at(-1);
      }
    }
    return byRow.flat();
  }

  /** Whether a cell has no text, and no block such as an image. */
  #isBlank(cell: Entry): boolean {
    const { nodes } = this.#layout.fields.schema;
    return linesOf(cell).every(
      ({ spans, entry }) =>
        spans.length === 0 &&
        (entry === cell || !entry.record || nodes[entry.data.type]?.isTextblock),
    );
  }

  /** Returns the cells that begin in the row `top`. */
  #cellsOfRow(
    table: Entry,
    groups: readonly (readonly Group[])[],
    top: number,
    row: string,
    columns: readonly string[],
    widths: ReadonlyMap<string, Plain>,
  ): Entry[] {
    const inRow = groups[top] as readonly Group[];
    // A vacant cell is a heading if its row ends with one.
    const model = inRow.at(-1) ?? groups.findLast((each) => each.length > 0)?.at(-1);
    const data = { ...NO_DATA, type: model?.cells[0]?.entry.data.type ?? '' };

    return columns.flatMap((column, left) => {
      const group = inRow[left];
      if (group && (group.top !== top || group.left !== left)) return [];
      if (group) return [this.#cellOf(group, columns.slice(left, group.right), widths)];
      const identity = this.#layout.identities.ofVacancy(table.record as Item, `${row} ${column}`);
      return [entryOf(undefined, data, undefined, identity)];
    });
  }

  /** Gives the first cell of a group the content and the area of them all. */
  #cellOf(
    { cells, top, bottom }: Group,
    columns: readonly string[],
    widths: ReadonlyMap<string, Plain>,
  ): Entry {
    const { entry: cell, columns: storedColumns } = cells[0] as KeyedCell;
    const filled = cells.map(({ entry }) => entry).filter((each) => !this.#isBlank(each));
    const byRank = (a: Line | undefined, b: Line | undefined): number =>
      (this.#ranks.get(a) ?? 0) - (this.#ranks.get(b) ?? 0);

    if (this.#layout.fields.schema.nodes[cell.data.type]?.isTextblock) {
      const lines = filled.flatMap(linesOf).sort(byRank);
      const line = lines.length > 1 ? joined(lines) : ((lines[0] ?? linesOf(cell)[0]) as Line);
      line.isContiguous &&= line.entry === cell;
      line.entry = cell;
      adopt(cell, []);
      cell.line = line;
    } else if (filled.some((each) => each !== cell)) {
      const blocks = filled.flatMap((each) => (each.line ? [this.#textOf(each)] : each.children));
      adopt(
        cell,
        blocks.sort((a, b) => byRank(linesOf(a)[0], linesOf(b)[0])),
      );
    }
    cell.data = withSpans(dataOf(cells), { rowspan: bottom - top, colspan: columns.length });
    if (cell.data.attrs.colwidth && !isEqual(columns, storedColumns)) {
      const colwidth = Object.freeze(columns.map((key) => widths.get(key) ?? 0));
      cell.data = { ...cell.data, attrs: Object.freeze({ ...cell.data.attrs, colwidth }) };
    }
    return cell;
  }

  /** Hands the line of a row or cell to a new block without a record. */
  #textOf(leaf: Entry): Entry {
    const line = leaf.line as Line;
    const identity = this.#layout.identities.ofText(line.runs[0]?.element as number);
    line.entry = { ...entryOf(undefined, NO_DATA, leaf, identity), line };
    line.isContiguous = false;
    return line.entry;
  }

  /** Records are listed in the order of their creation. */
  #ageOf({ children }: Entry): number {
    let age = Number.POSITIVE_INFINITY;
    for (const { record } of children.flatMap((row) => row.children)) {
      if (record?.place) age = Math.min(age, indexInList(this.#layout.state, record));
    }
    return age;
  }

  /** Puts the first part in the place of `main`, and takes the other parts out of the tree. */
  #replaceParts(parts: readonly Entry[], main: Entry): void {
    const table = parts[0] as Entry;
    for (const part of parts) if (part !== main) this.#detach(part);
    if (main.parent === undefined) return;
    main.parent.children[main.parent.children.indexOf(main)] = table;
    table.parent = main.parent;
  }

  /** Takes a block out of the tree, with the containers that it leaves empty. */
  #detach(block: Entry): void {
    const parent = block.parent as Entry;
    const index = parent.children.indexOf(block);
    parent.children.splice(index, 1);
    if (parent.children.length === 0 && parent.parent) this.#detach(parent);
    else this.#reunite(parent, index);
  }

  /** Joins the halves of a container that a part had split, as a parse will once the table is stored. */
  #reunite(parent: Entry, index: number): void {
    const [first, second] = [parent.children[index - 1], parent.children[index]];
    if (!first?.record || first.record !== second?.record || first.line || second.line) return;
    const seam = first.children.length;
    parent.children.splice(index, 1);
    adopt(first, [...first.children, ...second.children.splice(0)]);
    first.delimiters = [...first.delimiters, ...second.delimiters];
    this.#reunite(first, seam);
  }

  /** Compares the `shown` lines with those of the `main` part, and with `all` that the table stores. */
  #differences(
    shown: ReadonlySet<Line>,
    main: readonly Line[],
    all: readonly Line[],
    delimiters: readonly Address[],
  ): Rebuilt {
    const ranks = new Map(main.map((line) => [line, this.#ranks.get(line)]));
    const staying = new Set(longestIncreasing([...shown], (line) => ranks.get(line)));
    const first = main.reduce((least, line) => Math.min(least, ranks.get(line) ?? least), Infinity);

    const hidden = all.filter((line) => !shown.has(line));
    const leftovers = [
      ...delimiters,
      ...all.flatMap(({ strays }) => strays),
      ...hidden.flatMap(({ open, close }) => [open, close].filter((each) => each !== undefined)),
    ];
    return {
      staying,
      isDisplaced: staying.size < shown.size || main.length < all.length,
      start: this.#stored[first - 1]?.after ?? this.#layout.start,
      leftovers,
      hiddenRecords: hidden.flatMap(({ entry }) => entry.record ?? []),
    };
  }
}

/** The rows or the columns that a table shows. */
class ShownKeys {
  keys: string[] = [];
  /** For each key, the number of shown ones before it, and up to it. */
  readonly #ranges: Map<string, readonly [number, number]> = new Map();

  /** @param filled the keys that each cell with content names */
  constructor(
    sorted: readonly string[],
    isPresent: (key: string) => boolean,
    filled: readonly (readonly string[])[],
  ) {
    this.#show(sorted, isPresent);
    const isHomeless = (keys: readonly string[]): boolean => {
      const [from, to] = this.rangeOf(keys);
      return from === to;
    };
    const needed = new Set(filled.filter(isHomeless).map(([first]) => first));
    if (needed.size > 0) this.#show(sorted, (key) => needed.has(key) || isPresent(key));
  }

  /** Returns the indexes [from, to) of the shown keys that are among `keys` or between them. */
  rangeOf(keys: readonly string[]): [number, number] {
    let from = this.keys.length;
    let to = 0;
    for (const key of keys) {
      const [start, end] = this.#ranges.get(key) as readonly [number, number];
      from = Math.min(from, start);
      to = Math.max(to, end);
    }
    return [from, to];
  }

  #show(sorted: readonly string[], isShown: (key: string) => boolean): void {
    this.keys = [];
    for (const key of sorted) {
      const start = this.keys.length;
      if (isShown(key)) this.keys.push(key);
      this.#ranges.set(key, [start, this.keys.length]);
    }
  }
}

/** Returns the group that covers each place, by row and column. A vacant place is a hole in its row. */
function groupCells(cells: readonly KeyedCell[], rows: ShownKeys, columns: ShownKeys): Group[][] {
  const singles = cells.map((cell): Group => {
    const [top, bottom] = rows.rangeOf(cell.rows);
    const [left, right] = columns.rangeOf(cell.columns);
    return { cells: [cell], top, bottom, left, right };
  });
  // A group is shown as its first cell, which should be the one at its top left corner.
  singles.sort((a, b) => a.top - b.top || a.left - b.left);
  const order = new Map(singles.map(({ cells: [cell] }, nth) => [cell, nth]));

  const groups: Group[][] = rows.keys.map(() => []);
  const within = ({ top, bottom, left, right }: Area): Group[] =>
    groups.slice(top, bottom).flatMap((row) => row.slice(left, right));
  for (let group of singles) {
    // The bounding rectangle of two cells may reach further cells.
    const absorbed = new Set<Group>();
    for (
      let other = within(group)[0];
      other;
      other = within(group).find((each) => !absorbed.has(each))
    ) {
      absorbed.add(other);
      group = {
        cells: [...other.cells, ...group.cells].sort(
          (a, b) => Number(order.get(a)) - Number(order.get(b)),
        ),
        top: Math.min(group.top, other.top),
        bottom: Math.max(group.bottom, other.bottom),
        left: Math.min(group.left, other.left),
        right: Math.max(group.right, other.right),
      };
    }
    for (const row of groups.slice(group.top, group.bottom)) {
      for (let column = group.left; column < group.right; column += 1) row[column] = group;
    }
  }
  return groups;
}

/** Returns a key for a row or column that has none, and directly follows `previous`. */
function keyAfter(axis: Axis, sorted: readonly string[], previous: string | undefined): string {
  const all = previous === undefined ? sorted : axis.sorted([...sorted, previous]);
  const next = all[previous === undefined ? 0 : all.indexOf(previous) + 1];
  return positionBetween(previous && axis.positionOf(previous), next && axis.positionOf(next), '0');
}

/** Returns one line with the text of several, for a cell that is itself a text block. */
function joined(lines: readonly Line[]): Line {
  const spans: Line['spans'] = [];
  for (const span of lines.flatMap((line) => line.spans)) appendSpan(spans, span);
  const runs = lines.flatMap((line) => line.runs);
  const last = lines.at(-1) as Line;
  return { ...last, open: undefined, close: undefined, runs, spans, isContiguous: false };
}

/**
 * Returns the type and attributes of a group's first cell. Two users who each store one vacant cell have
 * both edited the same cell, so it also gets the attributes of the others that name the same keys.
 */
function dataOf(cells: readonly KeyedCell[]): BlockData {
  const { entry, rows, columns } = cells[0] as KeyedCell;
  const copies = cells.filter((each) => isEqual([each.rows, each.columns], [rows, columns]));
  if (copies.length === 1) return entry.data;
  const attrs = copies.toReversed().flatMap((each) => Object.entries(each.entry.data.attrs));
  return { type: entry.data.type, attrs: Object.freeze(Object.fromEntries(attrs)) };
}

/** Returns the known widths by column. A cell's `colwidth` has one for each of its columns, or 0. */
function widthsOf(cells: readonly KeyedCell[]): Map<string, Plain> {
  const widths = new Map<string, Plain>();
  for (const { entry, columns } of cells) {
    const { colwidth } = entry.data.attrs;
    if (!Array.isArray(colwidth) || colwidth.length !== columns.length) continue;
    for (const [nth, key] of columns.entries()) if (colwidth[nth]) widths.set(key, colwidth[nth]);
  }
  return widths;
}

function withSpans(data: BlockData, spans: Readonly<Record<string, number>>): BlockData {
  let { attrs } = data;
  for (const [name, span] of Object.entries(spans)) {
    const { [name]: stored = 1, ...others } = attrs;
    if (stored !== span) attrs = Object.freeze(span === 1 ? others : { ...others, [name]: span });
  }
  return attrs === data.attrs ? data : { type: data.type, attrs };
}

function adopt(parent: Entry, children: readonly Entry[]): void {
  parent.line = undefined;
  parent.children.length = 0;
  for (const child of children) {
    parent.children.push(child);
    child.parent = parent;
  }
}
