/** Retention and restoring of deleted notes. */
import { Document } from '@ds/crdt/document';
import { Rooms, type RoomTransport } from '@ds/crdt/rooms';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { DeletedNotes } from '../../src/deleted-notes.ts';
import { NOTEBOOK, NOTEBOOK_ROOM, roomOf } from '../../src/notebook.ts';

const nobody: RoomTransport = {
  self: 'server',
  channel: () => ({ send: () => 'queued', onMessage: () => () => {}, close: () => {} }),
  peers: () => [],
  onPeer: () => () => {},
};

it('are purged after the retention period, unless they are restored first', async () => {
  const store = new MemoryStore();
  let nowMs = 1_000;
  const deleted = new DeletedNotes({ store, keepMs: 500, nowMs: () => nowMs });
  const rooms = new Rooms({ transport: nobody, store, access: () => 'write' });
  const notebook = new Document({ replica: 1, schema: NOTEBOOK });
  const note = new Document({ replica: 1, schema: { title: '' } });
  note.change((draft) => Object.assign(draft, { title: 'Plans' }));
  const keep = (room: string, document: { save(): Uint8Array }): Promise<void> => {
    const key = new Uint8Array([...new TextEncoder().encode(`rooms/${room}`), 0, 0]);
    return store.write([{ type: 'put', key, value: document.save() }]);
  };
  const mark = async (id: string, isDeleted: boolean): Promise<void> => {
    const entry = notebook.value.notes.find((each) => each.id === id);
    notebook.change(({ notes }) => notes.set(entry as never, { isDeleted }));
    await keep(NOTEBOOK_ROOM, notebook);
    await deleted.sweep(rooms);
  };
  notebook.change(({ notes }) => notes.push({ id: 'a' }, { id: 'b' }, { id: 'c' }));
  for (const id of 'abc') await keep(roomOf(id), note);
  await mark('a', true);
  await mark('b', true);
  nowMs += 499;
  await mark('b', false);
  expect([...'abc'].map((id) => rooms.read(roomOf(id)) !== undefined)).toEqual([true, true, true]);
  nowMs += 1;
  await deleted.sweep(rooms);
  expect([...'abc'].map((id) => rooms.read(roomOf(id)) !== undefined)).toEqual([false, true, true]);
  expect([...'abc'].map((id) => deleted.has(roomOf(id)))).toEqual([true, false, false]);
  const { purged } = Document.load(rooms.read(NOTEBOOK_ROOM)!, {
    replica: 2,
    schema: NOTEBOOK,
  }).value;
  expect(purged).toEqual({ a: true });
  await rooms.close();
});

it('are not duplicated by concurrent restores', () => {
  const pages = [1, 2].map((replica) => new Document({ replica, schema: NOTEBOOK }));
  const [one, two] = pages as [(typeof pages)[0], (typeof pages)[0]];
  two.apply(one.change(({ notes }) => notes.push({ id: 'a', title: 'Plans' })));
  const [entry] = one.value.notes;
  two.apply(one.change(({ notes }) => notes.set(entry as never, { isDeleted: true })));
  const back = pages.map((page) => {
    return page.change(({ notes }) => notes.set(0, { isDeleted: false }));
  });
  one.apply(back[1] as Uint8Array);
  two.apply(back[0] as Uint8Array);
  for (const page of pages) {
    expect(page.value.notes).toEqual([{ id: 'a', title: 'Plans', isDeleted: false }]);
  }
});
