/** Tracks the notes that the browser's next page must open to send their offline edits. */
import { Document } from '@ds/crdt/document';
import { joinRoom, type RoomTransport } from '@ds/crdt/rooms';
import { afterEach, expect, it, vi } from 'vitest';
import type { NOTE } from '../../web/src/editor/note-nodes.ts';
import { NoteCache } from '../../web/src/note-cache.ts';

const nobody: RoomTransport = {
  self: 'page',
  channel: () => ({ send: () => 'queued', onMessage: () => () => {}, close: () => {} }),
  peers: () => [],
  onPeer: () => () => {},
};

vi.mock('../../web/src/presence.ts', () => ({ WRITER: {} }));
/** Each note was there before, and the server is not. */
vi.mock('../../web/src/documents.ts', () => ({
  share: async (name: string, schema: typeof NOTE) => {
    const document = new Document({ replica: 1, schema });
    document.change(({ body }) => body.push({ type: 'title', text: 'from yesterday' }));
    return { document, room: joinRoom(document, { name, transport: nobody }) };
  },
}));

afterEach(() => vi.unstubAllGlobals());

it('remembers a note of earlier days that somebody writes in while offline', async () => {
  const kept: Record<string, unknown> = {
    setItem: (name: string, text: string) => {
      kept[name] = text;
    },
    removeItem: (name: string) => delete kept[name],
  };
  vi.stubGlobal('localStorage', kept);
  const shelf = new NoteCache({ follow() {}, leave() {} } as never);
  const { document, room } = await shelf.take('plans');
  document.change(({ body }) => body.at(0).text.set('for today'));
  room.leave();
  expect(Object.keys(kept)).toContain('notes.unsent.plans');
});
