/** The editor of one note: binds the shared document, key bindings and dragging. */
import { redo, type SharedContentRoom, sharedContent, undo } from '@ds/crdt/prosemirror';
import { type Command, EditorState, Plugin } from 'prosemirror-state';
import { EditorView } from 'prosemirror-view';
import type { MarkName } from '../../../src/notebook.ts';
import { writing } from './commands.ts';
import { dragging, moveLine } from './dragging.ts';
import { pastingLineBreaks } from './line-breaks.ts';
import { LineView } from './line-view.ts';
import { isBlank, isUnwritten, type Note, nodes } from './note-nodes.ts';
import { fromPlainText, toPlainText } from './plain-text.ts';
import { editingTables } from './tables.ts';
import { editingTitle } from './title.ts';

export interface NoteEditorOptions {
  readonly parent: HTMLElement;
  readonly note: Note;
  /** Provides the remote cursors. */
  readonly room: SharedContentRoom;
  /** The cursor has moved, or the note has changed. */
  readonly changed: () => void;
}

export class NoteEditor {
  readonly #view: EditorView;
  readonly #note: Note;

  constructor({ parent, note, room, changed }: NoteEditorOptions) {
    this.#note = note;
    const step =
      (way: -1 | 2): Command =>
      (state, dispatch) => {
        const index = state.selection.$head.index(0);
        if (index > 0 && index + way > 0) {
          dispatch?.(moveLine(state, index, index + way).scrollIntoView());
        }
        return true;
      };
    const keys = { 'Alt-ArrowUp': step(-1), 'Alt-ArrowDown': step(2) };
    const plugins = [
      sharedContent(note, ['body'], { room }),
      ...writing(keys),
      editingTitle,
      pastingLineBreaks,
      ...editingTables,
      dragging,
      new Plugin({ view: () => ({ update: changed }) }),
    ];
    this.#view = new EditorView(parent, {
      state: EditorState.create({ schema: nodes, plugins }),
      nodeViews: { line: (node, view, position) => new LineView(node, view, position) },
      attributes: ({ doc }) => ({
        'aria-label': 'The note',
        role: 'textbox',
        'aria-multiline': 'true',
        class: `${isBlank(doc.child(0)) ? 'untitled' : ''} ${isUnwritten(doc) ? 'unwritten' : ''}`,
      }),
      clipboardTextSerializer: toPlainText,
      clipboardTextParser: fromPlainText,
    });
  }

  get canUndo(): boolean {
    return this.#note.canUndo;
  }

  get canRedo(): boolean {
    return this.#note.canRedo;
  }

  focus(): void {
    this.#view.focus();
  }

  /** Runs a toolbar command. */
  run(command: Command): void {
    command(this.#view.state, this.#view.dispatch, this.#view);
    this.#view.focus();
  }

  can(command: Command): boolean {
    return command(this.#view.state);
  }

  undo(): void {
    this.run(undo);
  }

  redo(): void {
    this.run(redo);
  }

  isMarked(name: MarkName): boolean {
    const { storedMarks, selection, doc } = this.#view.state;
    const { from, to, empty, $head } = selection;
    const mark = nodes.marks[name];
    if (empty) return mark.isInSet(storedMarks ?? $head.marks()) !== undefined;
    return doc.rangeHasMark(from, to, mark);
  }

  get kind(): string | undefined {
    return this.#view.state.selection.$head.parent.attrs.kind;
  }

  close(): void {
    this.#view.destroy();
  }
}
