import { ManualClock } from '@ds/clock/memory';
import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { onTestFinished, vi } from 'vitest';
import * as browser from '../../src/browser.ts';
import { Document, text } from '../../src/document.ts';
import * as rooms from '../../src/rooms.ts';
import { SharedStorage } from '../browser/shared-storage.ts';
import { MemoryJournal } from '../rooms/memory-journal.ts';

const none = { args: () => [] };
const transport = () => new MemoryNetwork({ clock: new ManualClock() }).join('a');

sweepValidation(rooms, {
  CrdtError: 'constructed only by this package',
  Rooms: {
    args: () => [
      {
        transport: transport(),
        store: new MemoryStore(),
        access: () => 'write',
        onChange: () => {},
        onFailure: () => {},
        maxDocumentBytes: 1000,
        pruneAfterMs: 60_000,
        maxRoomsPerPeer: 10,
        maxBytesPerSecond: 1000,
        lingerMs: 10,
        exchangeMs: 10,
        clock: new ManualClock(),
        random: () => 0.5,
      },
    ],
    methods: {
      status: none,
      recheck: { args: () => ['a'] },
      load: { args: () => ['a'] },

      read: { args: () => ['a'] },
      value: { args: () => ['a', { note: '' }], anyKey: ['1', '1.note'] },
      assign: { args: () => ['a', { note: '' }, () => ({})], anyKey: ['1', '1.note'] },
      change: { args: () => ['a', { note: '' }, () => {}], anyKey: ['1', '1.note'] },
      delete: { args: () => ['a'] },
      close: none,
    },
  },
  importRooms: {
    args: () => [
      {
        store: new MemoryStore(),
        journal: new MemoryJournal(),
        clock: new ManualClock(),
        random: () => 0.5,
      },
    ],
  },
  joinRoom: {
    args: () => [
      new Document({ replica: 1, schema: { note: text() } }),
      {
        name: 'a',
        transport: transport(),
        presence: { name: '' },
        exchangeMs: 10,
        clock: new ManualClock(),
      },
    ],
    anyKey: ['0', '1.presence'],
    methods: { setPresence: { args: () => [{ name: 'a' }], anyKey: ['0'] }, leave: none },
    close: (room: rooms.Room) => room.leave(),
  },
});

sweepValidation(browser, {
  CrdtError: 'constructed only by this package',
  UnsentDocuments: {
    args: () => {
      // Node has Web Locks, but the rest is missing or warns.
      vi.stubGlobal('addEventListener', () => {});
      vi.stubGlobal('localStorage', { setItem() {}, removeItem() {} });
      onTestFinished(() => void vi.unstubAllGlobals());
      return [{ name: 'a', open: async () => {}, onProblem: () => {} }];
    },
    methods: { close: none },
    close: (unsent: browser.UnsentDocuments) => unsent.close(),
  },
  openDocument: {
    args: () => {
      const storage = async () => new SharedStorage().tab();
      const { random } = Math;
      const schema = { note: text() };
      return [{ name: 'a', schema, storage, random, clock: new ManualClock() }];
    },
    anyKey: ['0.schema', '0.schema.note'],
  },
});
