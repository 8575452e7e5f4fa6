/**
 * One user clears, pastes, moves or imports on a page with blank and repeated values, while another types
 * a word in every cell or paragraph. Each word must then be where it was typed.
 *
 * The model is a grid of objects, which keep their identity through the edit. A page of paragraphs is a
 * grid with one column.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { Fragment, type Node, type Schema, Slice } from 'prosemirror-model';
import * as tables from 'prosemirror-tables';
import { Document } from '../../src/document.ts';
import { content, importContent, sharedContent } from '../../src/prosemirror.ts';
import { Choices, wordsIn } from './choices.ts';
import { syncAll } from './replicas.ts';
import { type Cells, lineEnds, SCHEMAS } from './table-commands.ts';
import { TableEditor } from './table-editor.ts';

interface Place {
  /** `¶` separates the paragraphs of a cell that can have several. */
  value: string;
  /** The word that the colleague has typed here. */
  typed?: string;
}

type Grid = Place[][];

const NAMES = ['Ink', 'Pencil', 'Eraser', 'Glue', 'Notebook', 'Ruler'];
const HEADINGS = ['Item', 'North', 'South', 'East', 'West'];

const anyValue = (choose: Choices): Place => ({
  value: choose.of(['', '', 'yes', 'yes', 'no', 'up¶down']),
});
const anyRow = (choose: Choices, grid: Grid): number => 1 + choose.upTo(grid.length - 2);
const anyColumn = (choose: Choices, grid: Grid): number => 1 + choose.upTo(grid[0]!.length - 2);

function move<T>(list: T[], from: number, to: number): void {
  list.splice(to, 0, ...list.splice(from, 1));
}

function addRow(choose: Choices, grid: Grid): void {
  const row = grid[0]!.map(({ value }) =>
    value === 'Item' ? { value: 'Stapler' } : anyValue(choose),
  );
  grid.splice(1 + choose.upTo(grid.length - 1), 0, row);
}

function numberRows(grid: Grid): void {
  for (const [nth, [first]] of grid.entries()) first!.value = `${nth}.`;
}

function correct(choose: Choices, grid: Grid): void {
  for (const line of grid.flat()) {
    if (!choose.oneIn(4)) line.value = line.value.replace('costs abuot', 'costs about');
  }
}

/** Edits of the model, which a program or `setContent` then stores as a whole page. */
export const IMPORTS: Readonly<Record<string, (choose: Choices, grid: Grid) => void>> = {
  importValues(choose, grid) {
    for (const cell of grid.slice(1).flatMap((row) => row.slice(1))) {
      if (choose.oneIn(3)) Object.assign(cell, anyValue(choose));
    }
  },
  importRow: addRow,
  importRenumbered(choose, grid) {
    addRow(choose, grid);
    numberRows(grid);
  },
  importWithoutRow: (choose, grid) => void grid.splice(anyRow(choose, grid), 1),
  importColumn(choose, grid) {
    const column = anyColumn(choose, grid);
    for (const [nth, row] of grid.entries())
      row.splice(column, 0, nth ? anyValue(choose) : { value: 'Abroad' });
  },
  importWithoutColumn(choose, grid) {
    const column = anyColumn(choose, grid);
    for (const row of grid) row.splice(column, 1);
  },
  importSorted: (choose, grid) => move(grid, anyRow(choose, grid), anyRow(choose, grid)),
  importCorrectedText: correct,
};

/** A rectangle of cells, which the editor has selected. */
interface Selected {
  readonly editor: TableEditor;
  readonly rows: readonly [number, number];
  readonly columns: readonly [number, number];
  readonly cells: Grid;
}

/** Edits of the model, and of an editor through the commands of prosemirror-tables. */
export const COMMANDS: Readonly<
  Record<string, (choose: Choices, grid: Grid, at: Selected) => void>
> = {
  clear(_, __, { editor, cells }) {
    for (const cell of cells.flat()) cell.value = '';
    tables.deleteCellSelection(editor.state, editor.dispatch);
  },
  paste(choose, _, { editor, cells }) {
    for (const cell of cells.flat()) Object.assign(cell, anyValue(choose));
    const slice = new Slice(Fragment.from(tableOf(editor.state.schema, cells, false)), 0, 0);
    tables.handlePaste(editor.view, {} as ClipboardEvent, slice);
  },
  moveRow(choose, grid, { editor, rows: [from] }) {
    const to = choose.upTo(grid.length - 1);
    move(grid, from, to);
    tables.moveTableRow({ from, to })(editor.state, editor.dispatch);
  },
  moveColumn(choose, grid, { editor, columns: [from] }) {
    const to = choose.upTo(grid[0]!.length - 1);
    for (const row of grid) move(row, from, to);
    tables.moveTableColumn({ from, to })(editor.state, editor.dispatch);
  },
};

/** Returns the name of the edit that ran, with the count 1. */
export async function runReplacingEdit(seed: number): Promise<Record<string, number>> {
  const choose = new Choices(seed);
  const name = choose.of(Object.keys({ ...COMMANDS, ...IMPORTS }));
  const cells: Cells = choose.oneIn(3) ? 'text' : 'blocks';
  const schema = SCHEMAS[cells];
  const hasHeader = choose.oneIn(2);
  const isText = name.endsWith('Text');
  const grid = firstGrid(choose, name);
  const pageOf = (): Node => {
    const lines = grid.flat().map((place) => schema.node('p', null, textOf(schema, place)));
    return schema.node('doc', null, isText ? lines : tableOf(schema, grid, hasHeader));
  };

  const [author, typist] = choose
    .of([
      [1, 2],
      [2, 1],
    ])
    .map((replica) => {
      const document = new Document({ replica, schema: { body: content(schema) } });
      return { document, editor: new TableEditor(cells, [sharedContent(document, ['body'])]) };
    });
  const { document, editor } = author!;
  const store = (page: Node): void => {
    if (choose.oneIn(2)) document.change(({ body }) => importContent(body, page.toJSON()));
    else editor.dispatch(editor.state.tr.replaceWith(0, editor.doc.content.size, page.content));
  };
  await Promise.resolve();
  store(pageOf());
  syncAll([document, typist!.document]);

  const typing = typist!.editor.state.tr;
  const ends = lineEnds(typing.doc).filter((end) => {
    const $end = typing.doc.resolve(end);
    return $end.depth < 4 || $end.indexAfter(-1) === $end.node(-1).childCount;
  });
  const places = grid.flat();
  for (const [nth, place] of [...places.entries()].reverse()) {
    // A row's number is a unique text too, and takes the typing along when it passes to another row.
    if (/^\d\.$/.test(place.value)) continue;
    place.typed = wordsIn(choose.word())[0]!;
    typing.insertText(place.typed, ends[nth]!);
  }
  typist!.editor.dispatch(typing);

  const before = editor.doc;
  if (name in COMMANDS) COMMANDS[name]!(choose, grid, select(choose, grid, editor));
  else {
    IMPORTS[name]!(choose, grid);
    store(pageOf());
  }
  const story = `${name} turned\n${before} into\n${editor.doc}, and the merge gave\n`;
  syncAll([document, typist!.document]);
  ok(editor.doc.eq(typist!.editor.doc), `${story}two different pages`);

  // A deleted row or column stays for the words that were typed in it, and has nothing else.
  const orphans = new Set(
    places.filter((place) => !grid.flat().includes(place)).map(({ typed }) => typed),
  );
  const shown = (
    isText
      ? editor.doc.children.map((line) => [line])
      : editor.doc.firstChild!.children.map((row) => row.children)
  )
    .map((row) => row.filter(({ textContent }) => !orphans.delete(textContent)).map(placeOf))
    .filter((row) => row.length > 0);
  const expected = grid.map((row) =>
    row.map(({ value, typed = '' }) => ({ value: value.replace('¶', ''), typed })),
  );
  deepStrictEqual([shown, orphans.size], [expected, 0], `${story}${editor.doc}`);
  return { [name]: 1 };
}

function firstGrid(choose: Choices, edit: string): Grid {
  const names = NAMES.slice(0, 3 + choose.upTo(3));
  if (edit.endsWith('Text')) {
    return names.map((name) => [
      choose.oneIn(3) ? anyValue(choose) : { value: `${name} costs abuot 5` },
    ]);
  }
  const headings = HEADINGS.slice(0, 3 + choose.upTo(2));
  const rows = names.map((value) => [{ value }, ...headings.slice(1).map(() => anyValue(choose))]);
  const grid: Grid = [headings.map((value) => ({ value })), ...rows];
  if (edit === 'importRenumbered') {
    for (const row of grid) row.unshift({ value: '' });
    numberRows(grid);
  }
  return grid;
}

function select(choose: Choices, grid: Grid, editor: TableEditor): Selected {
  const rangeIn = ({ length }: readonly unknown[]): [number, number] => {
    const from = choose.upTo(length - 1);
    return [from, from + choose.upTo(length - 1 - from)];
  };
  const rows = rangeIn(grid);
  const columns = rangeIn(grid[0]!);
  const { map, width } = tables.TableMap.get(editor.doc.firstChild!);
  const corner = (nth: 0 | 1): number => 1 + map[rows[nth] * width + columns[nth]]!;
  const selection = tables.CellSelection.create(editor.doc, corner(0), corner(1));
  editor.dispatch(editor.state.tr.setSelection(selection));
  const cells = grid
    .slice(rows[0], rows[1] + 1)
    .map((row) => row.slice(columns[0], columns[1] + 1));
  return { editor, rows, columns, cells };
}

function textOf(schema: Schema, { value }: Place): Node[] {
  return value === '' ? [] : [schema.text(value)];
}

/** Equal cells share one node, as the blank ones in a new table of TipTap do. */
function tableOf(schema: Schema, grid: Grid, hasHeader: boolean): Node {
  const nodes = new Map<string, Node>();
  const cellOf = (place: Place, type: string): Node => {
    const lines = place.value
      .split('¶')
      .map((value) => schema.node('p', null, textOf(schema, { value })));
    const inner = schema.nodes[type]!.isTextblock ? textOf(schema, place) : lines;
    return nodes.getOrInsert(`${type} ${place.value}`, schema.node(type, null, inner));
  };
  const rows = grid.map((row, nth) => {
    const type = hasHeader && nth === 0 ? 'table_header' : 'table_cell';
    return schema.node(
      'table_row',
      null,
      row.map((place) => cellOf(place, type)),
    );
  });
  return schema.node('table', null, rows);
}

function placeOf({ textContent }: Node): Place {
  const typed = wordsIn(textContent).join('');
  return { value: textContent.replace(typed, '').replace('¶', ''), typed };
}
