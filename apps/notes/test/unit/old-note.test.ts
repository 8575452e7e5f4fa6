/** The single note of release 0.1.0, before and after `@ds/migrate` converts it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Document } from '@ds/crdt/document';
import { Rooms, type RoomTransport } from '@ds/crdt/rooms';
import { convertNotesStore } from '@ds/migrate';
import type { Operation } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { expect, it, onTestFinished } from 'vitest';
import { NOTEBOOK, NOTEBOOK_ROOM, roomOf } from '../../src/notebook.ts';
import { openNotes } from '../../src/open-notes.ts';
import { NOTE, titleOf } from '../../web/src/editor/note-nodes.ts';

// insert(0, 'Hello cruel world'), delete(5, 6), insert(11, '\n'), insert(12, '!')
const OLD_UPDATES: readonly Operation[] = [
  '940100001148656c6c6f20637275656c20776f726c64',
  '9901111706',
  '8801170c0a',
  '210118',
].map((update, index) => ({
  type: 'put',
  key: Uint8Array.of(...Buffer.from('update/'), 0, 0, 0, 0, 0, 0, 0, index),
  value: Buffer.from(update, 'hex'),
}));

const noPeers: RoomTransport = {
  self: 'server',
  channel: () => ({ send: () => 'queued', onMessage: () => () => {}, close: () => {} }),
  peers: () => [],
  onPeer: () => () => {},
};

it('the server refuses a store with an unconverted note', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ds-notes-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const fileSystem = nodeFileSystem();
  const store = await openLsmStore({ directory: join(directory, 'store'), fileSystem });
  await store.write(OLD_UPDATES);
  await store.close();
  const opening = openNotes({
    directory,
    webDirectory: directory,
    serverProgram: '',
    onFailure: console.error,
  });
  await expect(opening).rejects.toThrow('convertNotesStore of @ds/migrate');
});

it("a converted note is listed, and matches the editor's schema", async () => {
  const store = new MemoryStore();
  await store.write(OLD_UPDATES);
  await convertNotesStore(store);
  const rooms = new Rooms({ transport: noPeers, store, access: () => 'write' });
  onTestFinished(() => rooms.close());
  const read = (room: string): Uint8Array => rooms.read(room) as Uint8Array;
  const { notes } = Document.load(read(NOTEBOOK_ROOM), { replica: 7, schema: NOTEBOOK }).value;
  expect(notes).toEqual([{ id: 'migrated', title: 'Hello world', isDeleted: false }]);
  const note = Document.load(read(roomOf('migrated')), { replica: 7, schema: NOTE });
  expect(titleOf(note)).toBe('Hello world');
  expect(note.value.body.slice(1)).toEqual([
    { type: 'line', attrs: {}, text: [{ text: '!', marks: {} }], children: [] },
  ]);
});
