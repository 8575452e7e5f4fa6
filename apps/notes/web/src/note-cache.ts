/**
 * The cache of open notes: recently viewed ones, which keep their undo history, and those with
 * unsent edits. The browser's next page reopens the latter, or their offline edits would not be
 * sent until the user opened them.
 */
import { roomOf } from '../../src/notebook.ts';
import { type Shared, share } from './documents.ts';
import { NOTE } from './editor/note-nodes.ts';
import { WRITER } from './presence.ts';
import type { StatusLine } from './status-line.ts';

export type OpenedNote = Shared<typeof NOTE, typeof WRITER>;

const MAX_OPEN = 20;
const UNSENT = 'notes.unsent.';

export class NoteCache {
  readonly #status: StatusLine;
  /** Least recently viewed first. */
  readonly #notes: Map<string, Promise<OpenedNote>> = new Map();

  constructor(status: StatusLine) {
    this.#status = status;
    for (const id of unsent()) void this.take(id);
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
    const remember = (): void => mark(id, !note.room.status.isSaved);
    note.room.onStatus(remember);
    // Offline a note that was there before is unsaved from the start, and no change will say so.
    remember();
    return note;
  }

  async #tidy(): Promise<void> {
    for (const [id, opening] of [...this.#notes].slice(0, -MAX_OPEN)) {
      const note = await opening;
      if (!note.room.status.isSaved || this.#notes.size <= MAX_OPEN) continue;
      this.#notes.delete(id);
      this.#status.leave(note);
      note.close();
    }
  }
}

function unsent(): string[] {
  try {
    const names = Object.keys(localStorage).filter((name) => name.startsWith(UNSENT));
    return names.map((name) => name.slice(UNSENT.length));
  } catch {
    // Storage is blocked, so nothing was stored either.
    return [];
  }
}

function mark(id: string, isUnsent: boolean): void {
  try {
    if (isUnsent) localStorage.setItem(UNSENT + id, '');
    else localStorage.removeItem(UNSENT + id);
  } catch {
    // Storage is full. The status line warns the user to keep the page open.
  }
}
