/** The cost of a keystroke and of a new row in a large table, for the author and a receiver together. */
import type { Measurements } from '../contender.ts';
import { cpuMs } from '../timing.ts';
import type { Kit, RecordingReplica } from './editor-kit.ts';
import { HeadlessEditor } from './growth.ts';

const ROWS = 50;
const COLUMNS = 8;
/** Few rows are added to each table, so that it keeps about its size. */
const COUNTS = { keystroke: 100, 'new row': 5 } as const;
const WARM_UP_TABLES = 10;
const TABLES = 10;

type Edit = keyof typeof COUNTS;

const EDITS = Object.keys(COUNTS) as Edit[];
const rowName = (edit: Edit): string => `table of ${ROWS} by ${COLUMNS}: ${edit}`;

export const TABLE_ROWS: readonly string[] = EDITS.map(rowName);

export function tableMeasurements<R extends RecordingReplica>(
  kit: Kit,
  open: (id: number) => R,
): Measurements {
  const { schema, state, tables } = kit;
  const several = <T>(length: number, make: () => T): T[] => Array.from({ length }, make);
  const cell = () =>
    schema.node('table_cell', null, schema.node('paragraph', null, schema.text('12.50')));
  const row = () => schema.node('table_row', null, several(COLUMNS, cell));

  function openEditor(id: number) {
    const replica = open(id);
    const plugins = [...replica.plugins, tables.tableEditing()];
    return { replica, editor: new HeadlessEditor(kit, { ...replica, plugins }) };
  }

  /** Returns the mean CPU time of an edit in a new table. */
  async function measure(edit: Edit): Promise<number> {
    const writer = openEditor(1);
    const reader = openEditor(2);
    await Promise.resolve();
    const { editor } = writer;
    editor.dispatch(editor.state.tr.insert(0, schema.node('table', null, several(ROWS, row))));
    reader.replica.apply(writer.replica.updateFor(reader.replica));
    const { doc, tr } = editor.state;
    editor.dispatch(tr.setSelection(state.Selection.near(doc.resolve(doc.content.size >> 1))));

    const takeUpdate = writer.replica.recordUpdates();
    const ms = cpuMs(() => {
      for (let nth = 0; nth < COUNTS[edit]; nth += 1) {
        if (edit === 'keystroke') editor.keystroke();
        else tables.addRowAfter(editor.state, (change) => editor.dispatch(change));
        reader.replica.apply(takeUpdate());
      }
    });
    if (!editor.state.doc.eq(reader.editor.state.doc)) throw new Error('the editors differ');
    return ms / COUNTS[edit];
  }

  async function meanOf(edit: Edit): Promise<number> {
    for (let nth = 0; nth < WARM_UP_TABLES; nth += 1) await measure(edit);
    let sum = 0;
    for (let nth = 0; nth < TABLES; nth += 1) sum += await measure(edit);
    return sum / TABLES;
  }

  return Object.fromEntries(EDITS.map((edit) => [rowName(edit), () => meanOf(edit)]));
}
