/**
 * The cache of open notes: recently viewed ones, which keep their undo history, and those with
 * unsent edits, also of a tab that has closed.
 */
import { UnsentDocuments } from '@ds/crdt/browser';
import { type Notebook, roomOf } from '../../src/notebook.ts';
import { type Shared, share } from './documents.ts';
import { NOTE } from './editor/note-nodes.ts';
import { keepTitleListed } from './listed-title.ts';
import { WRITER } from './presence.ts';
import type { StatusLine } from './status-line.ts';

export type OpenedNote = Shared<typeof NOTE, typeof WRITER>;

const MAX_OPEN = 20;
/** Prefixes of the marks in localStorage. Only the pages of 0.15.0 set the first. */
const UNSENT = 'notes.unsent.';
const NEW = 'notes.new.';

export class NoteCache {
  readonly #status: StatusLine;
  readonly #notebook: Notebook;
  readonly #unsent = new UnsentDocuments({ name: 'notes', open: (id) => this.take(id) });
  /** Least recently viewed first. */
  readonly #notes: Map<string, Promise<OpenedNote>> = new Map();
  /** The notes that were created in this browser, and have never reached the server. */
  readonly #created: Set<string> = new Set();

  constructor(status: StatusLine, notebook: Notebook) {
    this.#status = status;
    this.#notebook = notebook;
    for (const id of marked(UNSENT)) void this.take(id).then(() => mark(UNSENT + id, false));
  }

  /** Records that this browser has created the note, so that it can be written offline. */
  create(id: string): void {
    this.#created.add(id);
    mark(NEW + id, true);
  }

  /** Whether the note was created in this browser, by any tab, and has never reached the server. */
  isNew(id: string): boolean {
    return this.#created.has(id) || marked(NEW).includes(id);
  }

  take(id: string): Promise<OpenedNote> {
    const note = this.#notes.get(id) ?? this.#open(id);
    this.#notes.delete(id);
    this.#notes.set(id, note);
    void this.#tidy();
    return note;
  }

  async #open(id: string): Promise<OpenedNote> {
    const note = await share(roomOf(id), NOTE, WRITER);
    this.#status.follow(note);
    const forgetCreation = (): void => {
      if (!note.room.status.hasSynced) return;
      this.#created.delete(id);
      mark(NEW + id, false);
    };
    const ends = [
      note.room.onStatus(forgetCreation),
      this.#unsent.track(id, note.room),
      keepTitleListed(id, note, this.#notebook),
      () => this.#status.leave(note),
      note.close,
    ];
    const close = (): void => {
      for (const end of ends) end();
    };
    return { ...note, close };
  }

  async #tidy(): Promise<void> {
    for (const [id, opening] of [...this.#notes].slice(0, -MAX_OPEN)) {
      const note = await opening;
      if (!note.room.status.isSaved || this.#notes.size <= MAX_OPEN) continue;
      this.#notes.delete(id);
      note.close();
    }
  }
}

function marked(prefix: string): string[] {
  try {
    const names = Object.keys(localStorage).filter((name) => name.startsWith(prefix));
    return names.map((name) => name.slice(prefix.length));
  } catch {
    // Storage is blocked, so nothing was stored either.
    return [];
  }
}

function mark(name: string, isSet: boolean): void {
  try {
    if (isSet) localStorage.setItem(name, '');
    else localStorage.removeItem(name);
  } catch {
    // Storage is full. The status line warns the user to keep the page open.
  }
}
