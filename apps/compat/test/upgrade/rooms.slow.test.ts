/** Room servers and clients of the previous release beside the current ones. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ManualClock } from '@ds/clock/memory';
import { openJournal } from '@ds/journal';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { beforeAll, describe, expect, it } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './released-rooms.ts';

type Release = typeof current;

/** Typed key by key, its history is large enough to be compressed. */
const PAGE = 'Some ordinary words. '.repeat(150);

const isSkipped = !hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true';

describe.skipIf(isSkipped)('rooms of the previous release', () => {
  let released: Release;

  beforeAll(async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ds-released-rooms-'));
    const checkout = join(directory, PREVIOUS_RELEASE);
    const file = join(directory, 'rooms.mjs');
    extractRelease(PREVIOUS_RELEASE, checkout);
    await bundle(fileURLToPath(new URL('released-rooms.ts', import.meta.url)), checkout, file);
    released = await import(pathToFileURL(file).href);
    return () => rmSync(directory, { recursive: true, force: true });
  }, 120_000);

  it('share a journal with ours, and each serves the clients of both', async () => {
    const clock = new ManualClock();
    const journal = await openJournal({ store: new MemoryStore(), clock });
    const failures: unknown[] = [];
    const onFailure = (error: unknown): void => void failures.push(error);
    const servers = [released, current].map(({ Rooms, text }) => {
      const network = new MemoryNetwork({ clock });
      const transport = network.join('server');
      const rooms = new Rooms({ transport, journal, clock, access: () => 'write', onFailure });
      return { network, rooms, schema: { note: text() } };
    });

    const clients = [];
    let expected = '';
    for (const { network } of [...servers, ...servers.toReversed()]) {
      for (const { Document, joinRoom, text } of [released, current]) {
        const replica: string = `client-${clients.length}`;
        const document = new Document({ replica, schema: { note: text() } });
        const transport = network.join(replica);
        for (const peer of transport.peers()) if (peer !== 'server') network.cut(replica, peer);
        const room = joinRoom(document, { name: 'a', transport, clock });
        clients.push({ document, room });
        await clock.run(1_000);
        expect([room.status.isLoaded, document.value.note]).toEqual([true, expected]);

        // Each pairing writes once, and then joins once more to read what all have written.
        if (clients.length > 4) continue;
        for (const key of PAGE) document.change(({ note }) => note.insert(note.length, key));
        expected += PAGE;
        await clock.run(1_000);
      }
    }

    for (const { document, room } of clients) {
      expect([room.status.isSaved, document.value.note]).toEqual([true, expected]);
      room.leave();
    }
    for (const { rooms, schema } of servers) {
      expect(rooms.value('a', schema).note).toBe(expected);
      await rooms.close();
    }
    await journal.close();
    expect(failures).toEqual([]);
  }, 120_000);
});
