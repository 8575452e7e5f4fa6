/**
 * The place of the open note. It shows the editor, or says why there is none.
 *
 * A note that this browser has never received is empty here, whatever it holds on the server. It
 * gets no editor until it has arrived, or the user would take it for blank.
 */
import type { Entry, NOTEBOOK } from '../../src/notebook.ts';
import type { Shared } from './documents.ts';
import { find } from './find.ts';
import type { NoteCache, OpenedNote } from './note-cache.ts';
import { OpenNote } from './open-note.ts';
import type { Me, VISITOR } from './presence.ts';

export interface NotePaneOptions {
  readonly shelf: NoteCache;
  /** The notebook. */
  readonly all: Shared<typeof NOTEBOOK, typeof VISITOR>;
  readonly me: Me;
}

/** The time from the user's choice of a note until the next. */
interface Visit {
  readonly id: string;
  note?: OpenedNote;
  stopListening?: () => void;
  editor?: OpenNote;
}

export class NotePane {
  readonly #options: NotePaneOptions;
  readonly #absent = find('.absent');
  #visit: Visit | undefined;

  constructor(options: NotePaneOptions) {
    this.#options = options;
    options.all.room.onStatus(() => this.#update());
    for (const event of ['online', 'offline']) addEventListener(event, () => this.#update());
  }

  /** A deleted note stays open, so that nothing is lost if somebody is typing in it. */
  show(entry: Entry | undefined): void {
    find('.deleted').hidden = entry?.isDeleted !== true;
    find<HTMLButtonElement>('.delete').disabled = entry?.isDeleted !== false;
    if (entry?.id !== this.#visit?.id) {
      const former = this.#visit;
      // First, because closing an editor can change the notebook, which calls this method again.
      this.#visit = entry && { id: entry.id };
      former?.stopListening?.();
      former?.editor?.close();
      this.#options.all.room.setPresence({ note: entry?.id ?? '' });
      if (this.#visit !== undefined) void this.#load(this.#visit);
    }
    this.#update();
  }

  tellName(): void {
    this.#visit?.editor?.tellName(this.#options.me.person);
  }

  async #load(visit: Visit): Promise<void> {
    const note = await this.#options.shelf.take(visit.id);
    // The user may have navigated to another note meanwhile.
    if (visit !== this.#visit) return;
    visit.note = note;
    visit.stopListening = note.room.onStatus(() => this.#update());
    this.#update();
  }

  #update(): void {
    const { shelf, all, me } = this.#options;
    const visit = this.#visit;
    const note = visit?.note;
    if (visit && note && (this.#hasArrived(note) || shelf.isNew(visit.id))) {
      // Opening the editor sets the presence, and with it the status.
      visit.stopListening?.();
      visit.editor ??= new OpenNote(visit.id, note, all.document, me.person);
    }
    this.#absent.hidden = visit?.editor !== undefined;
    this.#absent.textContent = this.#absent.hidden ? '' : this.#whyAbsent();
  }

  /** A server with other notes answers with an empty document for each of the former ones. */
  #hasArrived({ room, document }: OpenedNote): boolean {
    return this.#isReplaced() ? document.value.body.length > 0 : room.status.hasSynced;
  }

  #isReplaced(): boolean {
    return this.#options.all.room.status.problem?.reason === 'another-document';
  }

  #whyAbsent(): string {
    const { isConnected, isLoaded } = this.#options.all.room.status;
    const visit = this.#visit;
    if (visit === undefined && isLoaded) return 'There is no such note.';
    // Until this browser's own copy has been read, it is not known whether the server is needed.
    if (visit !== undefined && visit.note === undefined) return 'Loading…';
    if (this.#isReplaced()) return 'This note is not on this device, and no longer on the server.';
    if (!isConnected || !navigator.onLine) {
      return 'This note is not available offline. It opens when you are back online.';
    }
    return visit?.note?.room.status.problem ? 'This note is unavailable.' : 'Loading…';
  }
}
