/** The buttons above a note, and those below it for a table. Each shows whether it applies where the cursor is. */
import { isInTable } from 'prosemirror-tables';
import type { LineKind, MarkName } from '../../src/notebook.ts';
import { become, toggle } from './editor/commands.ts';
import type { NoteEditor } from './editor/note-editor.ts';
import { MARKS } from './editor/note-nodes.ts';
import { TABLE_COMMANDS } from './editor/tables.ts';
import { find } from './find.ts';

export class Toolbar {
  readonly #editor: NoteEditor;
  readonly #tableTools = find('.table-tools');
  readonly #buttons = [find('.tools'), this.#tableTools].flatMap((bar) => [
    ...bar.querySelectorAll('button'),
  ]);
  readonly #closed = new AbortController();

  constructor(editor: NoteEditor) {
    this.#editor = editor;
    const { signal } = this.#closed;
    for (const button of this.#buttons) {
      // The cursor stays in the note, and with it the keyboard of a phone.
      button.addEventListener('pointerdown', (event) => event.preventDefault(), { signal });
      button.addEventListener('click', () => this.#do(button.dataset.do as string), { signal });
    }
  }

  show(): void {
    const editor = this.#editor;
    this.#tableTools.hidden = !editor.can(isInTable);
    for (const button of this.#buttons) {
      const what = button.dataset.do as string;
      const tableCommand = TABLE_COMMANDS[what];
      if (tableCommand) button.disabled = !editor.can(tableCommand);
      else if (what === 'undo') button.disabled = !editor.canUndo;
      else if (what === 'redo') button.disabled = !editor.canRedo;
      else {
        const applies = isMark(what) ? editor.isMarked(what) : editor.kind === what;
        button.ariaPressed = String(applies);
      }
    }
  }

  close(): void {
    this.#closed.abort();
    this.#tableTools.hidden = true;
  }

  #do(what: string): void {
    if (what === 'undo') this.#editor.undo();
    else if (what === 'redo') this.#editor.redo();
    else if (isMark(what)) this.#editor.run(toggle(what));
    else this.#editor.run(TABLE_COMMANDS[what] ?? become(what as LineKind));
  }
}

function isMark(what: string): what is MarkName {
  return (MARKS as readonly string[]).includes(what);
}
