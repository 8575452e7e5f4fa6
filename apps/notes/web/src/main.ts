/**
 * The page: the list of notes, and the one that the address names.
 *
 * Only the user's own navigation changes the open note. Whatever others create, reorder or delete,
 * the user's next keystroke goes where the previous one went.
 */
import './style/page.css';
import './style/note.css';
import { NOTEBOOK, NOTEBOOK_ROOM } from '../../src/notebook.ts';
import { isElsewhere } from './connection.ts';
import { share } from './documents.ts';
import { find } from './find.ts';
import { NoteCache } from './note-cache.ts';
import { NoteList } from './note-list.ts';
import { NotePane } from './note-pane.ts';
import { Notice } from './notice.ts';
import { Me, VISITOR } from './presence.ts';
import { ServerPanel } from './server-panel.ts';
import { StatusLine } from './status-line.ts';

const me = new Me();
const notice = new Notice();
const status = new StatusLine();
const keptList = new NoteList('.notes.kept');
const deletedList = new NoteList('.bin .notes');
const servers = new ServerPanel();
const all = await share(NOTEBOOK_ROOM, NOTEBOOK, VISITOR);
const notebook = all.document;
const shelf = new NoteCache(status, notebook);
const pane = new NotePane({ shelf, all, me });

function create(event: MouseEvent): void {
  // Otherwise a space, typed before the editor has loaded, would press the button again.
  (event.currentTarget as HTMLElement).blur();
  // A double click is one press.
  if (event.detail > 1) return;
  const id = crypto.randomUUID();
  shelf.create(id);
  history.pushState(null, '', `#${id}`);
  notebook.change(({ notes }) => notes.insert(0, { id }));
}

/** Idempotent, so a double click deletes one note, and concurrent restores do not duplicate it. */
function setDeleted(isDeleted: boolean): void {
  const entry = notebook.value.notes.find(({ id }) => id === location.hash.slice(1));
  if (entry !== undefined) notebook.change(({ notes }) => notes.set(entry, { isDeleted }));
}

function show(): void {
  const { notes: entries, purged } = notebook.value;
  const notes = entries.filter(({ id, isDeleted }) => !(isDeleted && purged[id] === true));
  const kept = notes.filter(({ isDeleted }) => !isDeleted);
  const deleted = notes.filter(({ isDeleted }) => isDeleted);
  // Where there is room for both, the first note opens beside the list, and the address then names it.
  if (location.hash === '' && kept[0] !== undefined && matchMedia('(min-width: 720px)').matches) {
    history.replaceState(null, '', `#${kept[0].id}`);
  }
  const wanted = location.hash.slice(1);
  const entry = notes.find(({ id }) => id === wanted);

  document.body.classList.toggle('reading', wanted !== '');
  document.title = entry?.title.trim() || 'Notes';
  find('.empty').hidden = kept.length > 0 || wanted !== '';
  find('.open').hidden = wanted === '';
  find('.bin').hidden = deleted.length === 0;
  keptList.show(kept, wanted);
  deletedList.show(deleted, wanted);
  showPeople();
  pane.show(entry);
}

/** Reloads the page without the address of its note. */
function startAfresh(): void {
  history.replaceState(null, '', location.pathname);
  location.reload();
}

function showPeople(): void {
  const people = all.room.status.others.filter(isElsewhere);
  for (const list of [keptList, deletedList]) list.showPeople(people);
}

function tellName(): void {
  all.room.setPresence(me.person);
  pane.tellName();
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
    run: () => void all.kept.delete().then(startAfresh),
  });
});
addEventListener('hashchange', show);
for (const button of ['.new', '.first']) find(button).addEventListener('click', create);
// Until the notebook has loaded, a click would be lost.
find('.new').removeAttribute('disabled');
find('.back').addEventListener('click', () => {
  location.hash = '';
});
find('.delete').addEventListener('click', () => setDeleted(true));
find('.deleted .act').addEventListener('click', () => setDeleted(false));
me.onRename(tellName);
tellName();
show();
// Enables offline loading. If service workers are blocked, the page needs the network.
navigator.serviceWorker?.register('./offline.js').catch(() => {});
