/** The commands, keys and pasting for tables. `@ds/crdt` merges concurrent edits of them by itself. */
import { baseKeymap } from 'prosemirror-commands';
import { keymap } from 'prosemirror-keymap';
import { Fragment, type Node, Slice } from 'prosemirror-model';
import { type Command, Plugin, Selection } from 'prosemirror-state';
import {
  addColumnAfter,
  addRow,
  addRowAfter,
  deleteColumn,
  deleteRow,
  deleteTable,
  goToNextCell,
  isInTable,
  selectedRect,
  tableEditing,
} from 'prosemirror-tables';
import type { EditorView } from 'prosemirror-view';
import { isBlank, nodes, startOf } from './note-nodes.ts';

const { line, table, table_row, table_cell, table_header, cell_line } = nodes.nodes;

const NEW_COLUMNS = 3;

/** Inserts a row of headings and two empty rows: above an empty line, or else below the cursor's block. */
const insertTable: Command = (state, dispatch) => {
  if (isInTable(state)) return false;
  const { doc, selection, tr } = state;
  const index = Math.min(selection.$head.index(0), doc.childCount - 1);
  const isInEmptyLine = index > 0 && isBlank(doc.child(index));
  const position = startOf(doc, isInEmptyLine ? index : index + 1);

  const rows = [table_header, table_cell, table_cell].map((cell) => {
    const cells = Array.from({ length: NEW_COLUMNS }, () => cell.create(null, cell_line.create()));
    return table_row.create(null, cells);
  });
  const lineBelow = position === doc.content.size ? [line.create()] : [];
  tr.insert(position, [table.create(null, rows), ...lineBelow]);
  dispatch?.(tr.setSelection(Selection.near(tr.doc.resolve(position + 1))).scrollIntoView());
  return true;
};

/** The commands of the buttons, by their `data-do`. */
export const TABLE_COMMANDS: Readonly<Record<string, Command>> = {
  table: insertTable,
  'add-row': addRowAfter,
  'add-column': addColumnAfter,
  'delete-row': deleteRow,
  'delete-column': deleteColumn,
  'delete-table': deleteTable,
};

/** Tab goes to the next cell. In the last one, it adds a row. */
const nextCell: Command = (state, dispatch) => {
  if (!isInTable(state)) return false;
  if (goToNextCell(1)(state, dispatch)) return true;
  const rect = selectedRect(state);
  const tr = addRow(state.tr, rect, rect.map.height);
  const newRow = tr.doc.resolve(rect.tableStart + rect.table.content.size + 1);
  dispatch?.(tr.setSelection(Selection.near(newRow)).scrollIntoView());
  return true;
};

/**
 * Backspace (-1) and Delete (1) stop at a table. ProseMirror would select all its cells, and the next
 * key would empty them. An empty line is still removed, and the cursor then moves away from the table.
 */
function stopAtTable(direction: -1 | 1): Command {
  return ({ doc, selection: { $head, empty }, tr }, dispatch) => {
    const { depth, parent, parentOffset } = $head;
    const index = $head.index(0);
    const isAtEdge =
      empty && depth === 1 && parentOffset === (direction < 0 ? 0 : parent.content.size);
    if (!isAtEdge || doc.maybeChild(index + direction)?.type !== table) return false;

    if (isBlank(parent) && doc.canReplace(index, index + 1)) {
      tr.delete($head.before(), $head.after());
      dispatch?.(tr.setSelection(Selection.near(tr.doc.resolve($head.before()), -direction)));
    }
    return true;
  };
}

/** For every key that deletes, such as Ctrl+Backspace. It must come before the base keymap. */
export const stoppingAtTables: Plugin = keymap(
  Object.fromEntries(
    Object.entries(baseKeymap).flatMap(([key, command]) => {
      if (command === baseKeymap.Backspace) return [[key, stopAtTable(-1)]];
      return command === baseKeymap.Delete ? [[key, stopAtTable(1)]] : [];
    }),
  ),
);

/** Lines that are pasted into a cell become lines of that cell, and the reverse. */
function fitPastedLines(slice: Slice, { state }: EditorView): Slice {
  const wanted = isInTable(state) ? cell_line : line;
  const fit = (node: Node): Node =>
    node.isTextblock && (wanted === cell_line || node.type === cell_line)
      ? wanted.create(null, node.content)
      : node;
  return new Slice(Fragment.from(slice.content.content.map(fit)), slice.openStart, slice.openEnd);
}

export const editingTables: readonly Plugin[] = [
  keymap({ Tab: nextCell, 'Shift-Tab': goToNextCell(-1) }),
  new Plugin({ props: { transformPasted: fitPastedLines } }),
  tableEditing(),
];
