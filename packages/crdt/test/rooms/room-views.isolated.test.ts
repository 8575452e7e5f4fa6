/** What the server's reads of a room return, and what they cost. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { Commits } from '../../src/document/history/commits.ts';
import { counter, Document } from '../../src/document.ts';
import { RoomViews } from '../../src/rooms/room-views.ts';
import { prunedVersion } from '../../src/rooms/server-document.ts';
import { StoreLog } from '../../src/rooms/store-log.ts';

const schema = { clicks: counter() };

function openRoom() {
  const clock = new ManualClock();
  const log = new StoreLog(new MemoryStore(), 'a', { clock, pruneAfterMs: 60_000 });
  const writers = [1, 2].map((replica) => new Document({ replica, schema }));
  /** The writers take turns, so that their commits form no runs. Returns the new version. */
  const click = (times: number) => {
    for (let nth = 0; nth < times; nth += 1) {
      const [writer, other] = writers.reverse();
      const update = writer!.change(({ clicks }) => clicks.add(1));
      other!.apply(update);
      log.apply(update);
    }
    return { version: log.document.version(), prefix: log.events };
  };
  return { log, click, views: new RoomViews(log, Math.random) };
}

it('a read visits as many commits after a long history as after a short one', () => {
  const visitsAfter = (history: number): number => {
    const { click, views } = openRoom();
    views.savedValue(schema, click(history));
    views.latest(schema);
    const durable = click(2);
    click(2);

    const visits = vi.spyOn(Commits.prototype, 'startOf').mockClear();
    expect(views.savedValue(schema, durable).clicks).toBe(history + 2);
    expect(views.latest(schema).value.clicks).toBe(history + 4);
    return visits.mock.calls.length;
  };

  expect(visitsAfter(10)).toBeGreaterThan(0);
  expect(visitsAfter(500)).toBe(visitsAfter(10));
});

it('each saved version keeps its content, in whatever order they are read', () => {
  const { click, views } = openRoom();
  const versions = [click(0), click(1), click(1), click(1), click(1)];
  const order = [0, 2, 1, 2, 4, 3, 0];
  expect(order.map((nth) => views.savedValue(schema, versions[nth]!).clicks)).toEqual(order);
});

it('a quiet room serves both kinds of read from one replica', () => {
  const { click, views } = openRoom();
  const durable = click(3);
  expect(views.latest(schema).value).toBe(views.savedValue(schema, durable));
});

it.each([1, 4])('reads that come after every %i prunings miss nothing', (interval) => {
  const { log, click, views } = openRoom();
  for (let round = 0; round <= 8; round += 1) {
    const durable = click(3);
    click(1);
    Array.from(log.prune());
    if (round % interval !== 0) continue;
    expect(views.savedValue(schema, durable).clicks).toBe(4 * round + 3);
    expect(views.latest(schema).value.clicks).toBe(4 * round + 4);
  }
  expect(prunedVersion(log.document)).toBeDefined();
});
