import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it, onTestFinished } from 'vitest';
import { Document, text } from '../../src/document.ts';
import { joinRoom, Rooms } from '../../src/rooms.ts';

it('joinRoom on the transport of Rooms advises a second transport', () => {
  const clock = new ManualClock();
  const transport = new MemoryNetwork({ clock }).join('a');
  const rooms = new Rooms({ transport, store: new MemoryStore(), access: () => 'write', clock });
  onTestFinished(() => rooms.close());

  const document = new Document({ replica: 1, schema: { note: text() } });
  expect(() => joinRoom(document, { name: 'notes', transport, clock })).toThrow(
    'use a second transport',
  );
});
