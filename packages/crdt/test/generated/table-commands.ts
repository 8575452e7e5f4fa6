/** What the users of a table do in generated histories (table-histories.ts), in editors and drafts. */
import { type Node, Schema } from 'prosemirror-model';
import { type Command, EditorState, TextSelection, type Transaction } from 'prosemirror-state';
import * as tables from 'prosemirror-tables';
import type {
  Block,
  BlocksDraft,
  GivenBlock,
} from '../../src/editors/prosemirror/sequence/blocks.ts';
import type { Choices } from './choices.ts';

const schemaWith = (cellContent: string): Schema =>
  new Schema({
    nodes: {
      doc: { content: 'block+' },
      p: { group: 'block', content: 'text*' },
      text: {},
      ...tables.tableNodes({ tableGroup: 'block', cellContent, cellAttributes: {} }),
    },
  });

/** A cell contains paragraphs, or is itself a text block. */
export type Cells = 'blocks' | 'text';

export const SCHEMAS: Readonly<Record<Cells, Schema>> = {
  blocks: schemaWith('p+'),
  text: schemaWith('text*'),
};

/** Returns a table of four rows and three columns between two paragraphs, with a word in each. */
export function firstPage(cells: Cells, choose: Choices): Node {
  const schema = SCHEMAS[cells];
  const word = (): Node => schema.text(choose.word());
  const line = (): Node => schema.node('p', null, word());
  const cell = (): Node => schema.node('table_cell', null, cells === 'text' ? word() : line());
  const row = (): Node => schema.node('table_row', null, choose.several(3, 3, cell));
  return schema.node('doc', null, [
    line(),
    schema.node('table', null, choose.several(4, 4, row)),
    line(),
  ]);
}

/** Returns the position at the end of each text block. */
export function lineEnds(doc: Node): number[] {
  const ends: number[] = [];
  doc.descendants((node, position) => {
    if (node.isTextblock) ends.push(position + node.nodeSize - 1);
  });
  return ends;
}

/** Returns a transaction at the state's cursor, or undefined if the command does not apply there. */
type EditorCommand = (state: EditorState, choose: Choices) => Transaction | undefined;

function standard(command: Command): EditorCommand {
  return (state) => {
    let made: Transaction | undefined;
    command(state, (change) => {
      made = change;
    });
    return made;
  };
}

/** Runs a command that adds cells, and types in some of those. */
function filling(command: Command): EditorCommand {
  return (state, choose) => {
    const change = standard(command)(state, choose);
    if (change === undefined || choose.oneIn(4)) return change;
    const back = change.mapping.invert();
    const added = lineEnds(change.doc).filter((end) => back.mapResult(end).deletedAcross);
    for (const end of added.reverse()) if (!choose.oneIn(4)) change.insertText(choose.word(), end);
    return change;
  };
}

function merging(axis: 'horiz' | 'vert'): EditorCommand {
  return (state, choose) => {
    const $cell = tables.cellAround(state.selection.$from);
    const $next = $cell && tables.nextCell($cell, axis, 1);
    // A merge of cells that are text blocks copies their text, so concurrent ones repeat it.
    if (!$cell || !$next || $next.nodeAfter!.isTextblock) return undefined;
    const selection = new tables.CellSelection($cell, $next);
    return standard(tables.mergeCells)(EditorState.create({ doc: state.doc, selection }), choose);
  };
}

/** Splits the last merged cell, wherever the cursor is. */
const splitCell: EditorCommand = ({ doc }, choose) => {
  let selection: tables.CellSelection | undefined;
  doc.descendants(({ attrs }, position) => {
    if (attrs.colspan > 1 || attrs.rowspan > 1)
      selection = tables.CellSelection.create(doc, position);
  });
  return selection && standard(tables.splitCell)(EditorState.create({ doc, selection }), choose);
};

function moving(axis: 'row' | 'column'): EditorCommand {
  return (state, choose) => {
    if (!tables.isInTable(state)) return undefined;
    const { map, top, left } = tables.selectedRect(state);
    // These commands of prosemirror-tables can drop the text of a merged cell.
    if (new Set(map.map).size < map.map.length) return undefined;
    const command =
      axis === 'row'
        ? tables.moveTableRow({ from: top, to: choose.upTo(map.height - 1), select: false })
        : tables.moveTableColumn({ from: left, to: choose.upTo(map.width - 1), select: false });
    return standard(command)(state, choose);
  };
}

function lineBeside(side: 'before' | 'after'): EditorCommand {
  return ({ schema, selection, tr }, choose) =>
    tr.insert(selection.$from[side](1), schema.node('p', null, schema.text(choose.word())));
}

const type: EditorCommand = ({ tr }, choose) => tr.insertText(choose.word());

export const EDITOR_COMMANDS: Readonly<Record<string, EditorCommand>> = {
  type,
  typeMore: type,
  typeAgain: type,
  enter: ({ selection, tr }, choose) =>
    selection.$from.parent.type.name === 'p'
      ? tr.split(selection.from).insertText(choose.word())
      : undefined,
  clear: ({ selection: { $from }, tr }) => tr.delete($from.start(), $from.end()),
  addRowBefore: filling(tables.addRowBefore),
  addRowAfter: filling(tables.addRowAfter),
  addColumnBefore: filling(tables.addColumnBefore),
  addColumnAfter: filling(tables.addColumnAfter),
  deleteRow: standard(tables.deleteRow),
  deleteColumn: standard(tables.deleteColumn),
  mergeRight: merging('horiz'),
  mergeDown: merging('vert'),
  splitCell,
  moveRow: moving('row'),
  moveColumn: moving('column'),
  toggleHeaderRow: standard(tables.toggleHeaderRow),
  lineBefore: lineBeside('before'),
  lineAfter: lineBeside('after'),
};

/** A table without merged cells, with a row and a column of it. */
interface DraftTarget {
  readonly rows: BlocksDraft;
  readonly row: number;
  readonly column: number;
  newCell(): GivenBlock;
}

export const DRAFT_COMMANDS: Readonly<Record<string, (target: DraftTarget) => void>> = {
  addRowInDraft({ rows, row, newCell }) {
    const children = Array.from({ length: rows.at(0).children.length }, newCell);
    rows.insert(row + 1, { type: 'table_row', children });
  },
  addColumnInDraft({ rows, column, newCell }) {
    for (const { children } of rows) children.insert(column + 1, newCell());
  },
  deleteRowInDraft({ rows, row }) {
    if (rows.length > 1) rows.delete(row);
  },
  deleteColumnInDraft({ rows, column }) {
    if (rows.at(0).children.length === 1) return;
    for (const { children } of rows) children.delete(column);
  },
  moveRowInDraft: ({ rows, row }) => rows.move(row, 0),
  typeInDraft({ rows, row, column, newCell }) {
    const cell = rows.at(row).children.at(column);
    const { text, children = [] } = newCell();
    if (text === undefined) cell.children.push(...children);
    else cell.text.insert(cell.text.length, text);
  },
};

/** Returns undefined if the table has merged cells, whose spans a program would have to maintain. */
export function draftTarget(
  body: BlocksDraft,
  value: readonly Block[],
  cells: Cells,
  choose: Choices,
): DraftTarget | undefined {
  const table = value.find(({ type }) => type === 'table');
  const all = table?.children.flatMap(({ children }) => children) ?? [];
  if (!table || all.some(({ attrs }) => attrs.colspan || attrs.rowspan)) return undefined;
  return {
    rows: body.at(table).children,
    row: choose.upTo(table.children.length - 1),
    column: choose.upTo(table.children[0]!.children.length - 1),
    newCell() {
      const text = choose.word();
      return {
        type: 'table_cell',
        ...(cells === 'text' ? { text } : { children: [{ type: 'p', text }] }),
      };
    },
  };
}

/** Runs an editor's command at the end of a line. */
export function runCommand(
  doc: Node,
  name: string,
  end: number,
  choose: Choices,
): Transaction | undefined {
  const state = EditorState.create({ doc, selection: TextSelection.create(doc, end) });
  return EDITOR_COMMANDS[name]!(state, choose);
}
