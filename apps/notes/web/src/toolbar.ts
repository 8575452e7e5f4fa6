/** The buttons above a note. Each shows whether it applies where the cursor is. */
import type { LineKind, MarkName } from '../../src/notebook.ts';
import { become, toggle } from './editor/commands.ts';
import type { NoteEditor } from './editor/note-editor.ts';
import { MARKS } from './editor/note-nodes.ts';
import { find } from './find.ts';

export class Toolbar {
  readonly #editor: NoteEditor;
  readonly #buttons = [...find('.tools').querySelectorAll('button')];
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
    for (const button of this.#buttons) {
      const what = button.dataset.do as string;
      if (what === 'undo') button.disabled = !editor.canUndo;
      else if (what === 'redo') button.disabled = !editor.canRedo;
      else {
        const applies = isMark(what) ? editor.isMarked(what) : editor.kind === what;
        button.ariaPressed = String(applies);
      }
    }
  }

  close(): void {
    this.#closed.abort();
  }

  #do(what: string): void {
    if (what === 'undo') this.#editor.undo();
    else if (what === 'redo') this.#editor.redo();
    else this.#editor.run(isMark(what) ? toggle(what) : become(what as LineKind));
  }
}

function isMark(what: string): what is MarkName {
  return (MARKS as readonly string[]).includes(what);
}
