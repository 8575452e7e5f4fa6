/** The open note: its editor, toolbar, presence, and its place in the list. */
import type { SharedContentRoom } from '@ds/crdt/prosemirror';
import type { Entry, Notebook } from '../../src/notebook.ts';
import { isElsewhere } from './connection.ts';
import { NoteEditor } from './editor/note-editor.ts';
import { titleOf } from './editor/note-nodes.ts';
import { find } from './find.ts';
import type { OpenedNote } from './note-cache.ts';
import { badges, type Person } from './presence.ts';
import { Toolbar } from './toolbar.ts';

/** Remote cursors in their colours, excluding this browser's other tabs. */
function cursorsIn(room: OpenedNote['room']): SharedContentRoom {
  return {
    onStatus: room.onStatus,
    setPresence: (presence) => room.setPresence(presence),
    get status() {
      const others = room.status.others.filter(isElsewhere);
      return {
        others: others.map((each) => ({ ...each, colour: `var(--colour-${each.colour})` })),
      };
    },
  };
}

export class OpenNote {
  readonly #id: string;
  readonly #shared: OpenedNote;
  readonly #notebook: Notebook;
  readonly #editor: NoteEditor;
  readonly #toolbar: Toolbar | undefined;
  readonly #people = find('.bar .people');
  readonly #ends: readonly (() => void)[];
  #hasBegun = false;

  constructor(id: string, shared: OpenedNote, notebook: Notebook, me: Person) {
    this.#id = id;
    this.#shared = shared;
    this.#notebook = notebook;
    const { document: note, room } = shared;
    const changed = (): void => this.#toolbar?.show();
    this.#editor = new NoteEditor({ parent: find('.sheet'), note, room: cursorsIn(room), changed });
    this.#toolbar = new Toolbar(this.#editor);
    this.#ends = [
      room.onStatus(() => this.#showOthers()),
      note.onChange((_change, origin) => {
        if (origin === 'local') this.#begin();
      }),
    ];
    this.tellName(me);
    this.#toolbar.show();
    this.#showOthers();
    // A note can open at any time. Taking the focus from a text field would send
    // the user's next keystrokes into the shared note.
    const isTypingElsewhere = document.activeElement instanceof HTMLInputElement;
    if (titleOf(note) === '' && !isTypingElsewhere) this.#editor.focus();
  }

  tellName({ name, colour }: Person): void {
    this.#shared.room.setPresence({ name, colour, isHere: true });
  }

  close(): void {
    for (const end of this.#ends) end();
    this.#shared.room.setPresence({ isHere: false });
    this.#people.replaceChildren();
    this.#toolbar?.close();
    this.#editor.close();
  }

  #showOthers(): void {
    const here = this.#shared.room.status.others.filter(({ isHere }) => isHere);
    this.#people.replaceChildren(...badges(here.filter(isElsewhere)));
  }

  get #entry(): Entry | undefined {
    return this.#notebook.value.notes.find(({ id }) => id === this.#id);
  }

  /** Moves a note to the top of the list on its first edit. */
  #begin(): void {
    const entry = this.#entry;
    if (this.#hasBegun || entry === undefined) return;
    this.#hasBegun = true;
    if (this.#notebook.value.notes[0] === entry) return;
    this.#notebook.change(({ notes }) => notes.move(entry, 0));
  }
}
