/** What a join costs the network and the server. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { Document, text } from '../../src/document.ts';
import { decompressUpdate, UpdateCompressor } from '../../src/rooms/compressed-updates.ts';
import { joinRoom, Rooms, type RoomTransport } from '../../src/rooms.ts';
import { BitWriter } from '../../src/text/huffman.ts';

const schema = { note: text() };
const PAGE = 'Some ordinary words. '.repeat(1_000);

afterEach(() => void vi.restoreAllMocks());

const spyOnCompressions = () => vi.spyOn(BitWriter.prototype, 'finish');

function openServer() {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock });
  const transport = network.join('server');
  const rooms = new Rooms({ transport, clock, store: new MemoryStore(), access: () => 'write' });
  onTestFinished(() => rooms.close());
  const type = (words: string) => rooms.change('a', schema, ({ note }) => note.insert(0, words));

  const join = (replica: number) => {
    const client = { document: new Document({ replica, schema }), bytes: 0 };
    const inner = network.join(`client-${replica}`);
    const metered: RoomTransport = {
      self: inner.self,
      peers: () => ['server'],
      onPeer: () => () => {},
      channel(name, decode) {
        const channel = inner.channel(name, decode);
        return {
          close: () => channel.close(),
          send: (to, message) => channel.send(to, message),
          onMessage: (handle) =>
            channel.onMessage((from, message) => {
              if (message.kind === 'update') client.bytes += message.bytes.length;
              handle(from, message);
            }),
        };
      },
    };
    joinRoom(client.document, { name: 'a', transport: metered, clock });
    return client;
  };
  return { clock, rooms, type, join };
}

it('compresses a history once for a burst of clients, also while somebody types', async () => {
  const { clock, rooms, type, join } = openServer();
  for (let page = 0; page < 20; page += 1) await type(PAGE);
  const compressions = spyOnCompressions();

  const clients = [];
  for (let replica = 1; replica <= 4; replica += 1) {
    clients.push(join(replica));
    await type('x');
    await clock.run(100);
  }

  // The history takes two updates.
  expect(compressions).toHaveBeenCalledTimes(2);
  for (const { document, bytes } of clients) {
    expect(document.value).toEqual(rooms.value('a', schema));
    expect(bytes).toBeLessThan(PAGE.length);
  }
});

it('compresses the short history of a new client, but not the edits that it forwards', async () => {
  const { clock, rooms, type, join } = openServer();
  for (const character of PAGE.slice(0, 300)) await type(character);
  const client = join(1);
  await clock.run(100);
  expect(client.document.value).toEqual(rooms.value('a', schema));
  expect(client.bytes).toBeLessThan(client.document.updateSince().length / 3);

  const compressions = spyOnCompressions();
  await type(PAGE.slice(0, 2_000));
  await clock.run(100);
  expect([client.document.value.note.length, compressions.mock.calls.length]).toEqual([2_300, 0]);
});

it('reuses a result only for an update that it covers most of, and not forever', async () => {
  const clock = new ManualClock();
  const compressor = new UpdateCompressor(clock);
  const compressions = spyOnCompressions();
  const isReused = (words: string): boolean => {
    compressions.mockClear();
    const sent = compressor.compress(new TextEncoder().encode(words));
    expect(new TextDecoder().decode(decompressUpdate(sent))).toBe(words);
    return compressions.mock.calls.length === 0;
  };

  expect([`${PAGE}a`, `${PAGE}a`, `${PAGE}ab`].map(isReused)).toEqual([false, true, true]);
  expect([`${PAGE}b`, PAGE, PAGE + PAGE].map(isReused)).toEqual([false, false, false]);
  await clock.run(10_001);
  expect(isReused(PAGE)).toBe(false);
});

it('rejects a truncated update, and one that expands beyond the size of any message', () => {
  const compressor = new UpdateCompressor(new ManualClock());
  const largest = compressor.compress(new Uint8Array(2 ** 19));
  expect(decompressUpdate(largest).length).toBe(2 ** 19);

  const tooLarge = compressor.compress(new Uint8Array(2 ** 20));
  for (const bytes of [largest.subarray(0, -1), tooLarge]) {
    expect(() => decompressUpdate(bytes)).toThrow(
      expect.objectContaining({ code: 'CRDT_MALFORMED' }),
    );
  }
});
