/** The page: the list of notes, and the one that the address names. */
import './style/page.css';
import './style/note.css';
import { type Entry, NOTEBOOK, NOTEBOOK_ROOM } from '../../src/notebook.ts';
import { isElsewhere } from './connection.ts';
import { share } from './documents.ts';
import { find } from './find.ts';
import { NoteCache } from './note-cache.ts';
import { NoteList } from './note-list.ts';
import { Notice } from './notice.ts';
import { OpenNote } from './open-note.ts';
import { Me, VISITOR } from './presence.ts';
import { ServerPanel } from './server-panel.ts';
import { StatusLine } from './status-line.ts';

const me = new Me();
const notice = new Notice();
const status = new StatusLine();
const shelf = new NoteCache(status);
const list = new NoteList();
const servers = new ServerPanel();
const all = await share(NOTEBOOK_ROOM, NOTEBOOK, VISITOR);
const notebook = all.document;
let open: OpenNote | undefined;
/** The note that is open or loading. */
let openId: string | undefined;
let shown: readonly Entry[] = [];

function create(event: Event): void {
  // Otherwise a space, typed before the editor has loaded, would press the button again.
  (event.currentTarget as HTMLElement).blur();
  const id = crypto.randomUUID();
  notebook.change(({ notes }) => notes.insert(0, { id }));
  location.hash = id;
}

/** Offers to restore the open note after a local or remote deletion. */
function offerBack(entry: Entry): void {
  notice.show(`“${entry.title.trim() || 'New note'}” is deleted.`, {
    label: 'Undo',
    run: () => {
      // Idempotent, so a concurrent restore does not duplicate the note.
      notebook.change(({ notes }) => notes.set(entry, { isDeleted: false }));
      location.hash = entry.id;
      notice.hide();
    },
  });
}

/** Shows the note that the address names, or the first one where there is room for both. */
function show(): void {
  const notes = notebook.value.notes.filter(({ isDeleted }) => !isDeleted);
  const before = shown.find(({ id }) => id === openId);
  if (before !== undefined && !notes.some(({ id }) => id === openId)) offerBack(before);
  shown = notes;
  const wanted = location.hash.slice(1);
  const isWide = matchMedia('(min-width: 720px)').matches;
  const entry = notes.find(({ id }) => id === wanted) ?? (isWide ? notes[0] : undefined);
  document.body.classList.toggle('reading', entry !== undefined);
  document.title = entry?.title.trim() || 'Notes';
  find('.empty').hidden = notes.length > 0;
  find('.open').hidden = entry === undefined;
  list.show(notes, entry?.id);
  showPeople();
  if (entry?.id === openId) return;
  openId = entry?.id;
  all.room.setPresence({ note: openId ?? '' });
  open?.close();
  open = undefined;
  if (entry !== undefined) void openNote(entry.id);
}

async function openNote(id: string): Promise<void> {
  const note = await shelf.take(id);
  // The user may have navigated to another note meanwhile.
  if (openId === id) open = new OpenNote(id, note, notebook, me.person);
}

function showPeople(): void {
  list.showPeople(all.room.status.others.filter(isElsewhere));
}

function tellName(): void {
  all.room.setPresence(me.person);
  open?.tellName(me.person);
}

status.follow(all);
notebook.onChange(show);
let wasConnected = false;
all.room.onStatus(() => {
  showPeople();
  if (wasConnected !== all.room.status.isConnected) void servers.refresh();
  wasConnected = all.room.status.isConnected;
  if (all.room.status.problem?.reason !== 'another-document') return;
  notice.show('The server has other notes now. Those that you see are on this device alone.', {
    label: 'Show the new ones',
    run: () => void all.kept.delete().then(() => location.reload()),
  });
});
addEventListener('hashchange', show);
for (const button of ['.new', '.first']) find(button).addEventListener('click', create);
// Until the notebook has loaded, a click would be lost.
find('.new').removeAttribute('disabled');
find('.back').addEventListener('click', () => {
  location.hash = '';
});
find('.delete').addEventListener('click', () => {
  const entry = notebook.value.notes.find(({ id }) => id === openId);
  if (entry !== undefined) {
    notebook.change(({ notes }) => notes.set(entry, { isDeleted: true }));
  }
});
me.onRename(tellName);
tellName();
show();
// Enables offline loading. If service workers are blocked, the page needs the network.
navigator.serviceWorker?.register('./offline.js').catch(() => {});
