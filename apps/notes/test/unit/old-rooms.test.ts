/** The notes that a release with one server kept in the store. */
import { Document } from '@ds/crdt/document';
import { Rooms, type RoomTransport } from '@ds/crdt/rooms';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import { moveOldRooms } from '../../src/old-rooms.ts';

const transport: RoomTransport = {
  self: 'server',
  channel: () => ({ send: () => 'queued', onMessage: () => () => {}, close: () => {} }),
  peers: () => [],
  onPeer: () => () => {},
};
const schema = { title: '' };
const access = () => 'write' as const;
const utf8 = new TextEncoder();

it('move to the journal with their history, and a corrupt one stays in the store', async () => {
  const store = new MemoryStore();
  const old = new Rooms({ transport, store, access });
  // The name of the corrupt room begins with that of another.
  const names = ['note', 'other'];
  for (const title of names)
    await old.change(title, schema, (note) => Object.assign(note, { title }));
  const versionOf = (rooms: Rooms) =>
    Document.load(rooms.read('note')!, { replica: 0, schema }).version();
  const version = versionOf(old);
  await old.close();
  const key = utf8.encode('rooms/note-x\0\0');
  await store.write([{ type: 'put', key, value: Uint8Array.of(9, 9, 9) }]);

  const journal = await openJournal({ store });
  for (const _ of ['first start', 'second start']) {
    const failures: unknown[] = [];
    const corrupt = await moveOldRooms(store, journal, (error) => failures.push(error));
    expect([...corrupt]).toEqual(['note-x']);
    expect(failures).toMatchObject([{ message: expect.stringContaining("'note-x'") }]);
    expect([...store.range({ prefix: utf8.encode('rooms/') })]).toMatchObject([{ key }]);
  }
  const rooms = new Rooms({ transport, journal, access });
  onTestFinished(() => rooms.close().then(() => journal.close()));
  for (const name of names) await rooms.load(name);
  expect(names.map((name) => rooms.value(name, schema).title)).toEqual(names);
  expect(versionOf(rooms)).toEqual(version);
});
