/** What a server holds while it waits for `access`. */
import { describe, expect, it } from 'vitest';
import { MAX_HELD_BYTES, Outbox } from '../../src/rooms/outbox.ts';
import { type PendingJoin, PendingJoins } from '../../src/rooms/pending-joins.ts';
import type { RoomMessage } from '../../src/rooms/room-message.ts';

describe('an outbox', () => {
  function setUp() {
    const sent: string[] = [];
    const time = { nowMs: 1_000 };
    const outbox = new Outbox({
      name: 'a',
      clock: { monotonic: () => time.nowMs },
      exchangeMs: 100,
      send: (to, { kind }) => sent.push(`${to} ${kind}`),
    });
    const send = (to: string, length = 1) =>
      outbox.send(to, { room: 'a', kind: 'update', bytes: new Uint8Array(length) } as RoomMessage);
    return { sent, time, outbox, send };
  }

  it('sends a paused member nothing until it is admitted again', () => {
    const { sent, time, outbox, send } = setUp();
    for (const peer of ['ben', 'eve', 'ben']) {
      outbox.pause(peer);
      send(peer);
    }
    send('alice');
    time.nowMs += 100;
    for (const _ of [1, 2]) send('eve');
    expect(sent.splice(0)).toEqual(['alice update', 'eve refused']);
    outbox.discard('eve');
    for (const peer of ['ben', 'eve']) outbox.resume(peer);
    expect(sent).toEqual(['ben update', 'ben update']);
  });

  it('holds a limited number of bytes, and frees them after a pause', () => {
    const { outbox, send } = setUp();
    for (const _ of [1, 2]) {
      outbox.pause('eve');
      expect([send('eve', MAX_HELD_BYTES), send('eve')]).toEqual(['queued', 'saturated']);
      expect(outbox.discard('eve')).toHaveLength(1);
    }
  });
});

describe('pending joins', () => {
  function setUp() {
    const joins = new PendingJoins();
    const start = (room: string, during = () => {}) => {
      let [join, finish] = [undefined as unknown as PendingJoin, () => {}];
      const decided = new Promise<void>((resolve) => (finish = resolve));
      const ran = joins.run(room, (given) => {
        join = given;
        during();
        return decided;
      });
      const end = () => {
        finish();
        return ran;
      };
      return { ...join, decided, end };
    };
    return { joins, start };
  }

  it('notice each recheck of their room, also after another join has ended', async () => {
    const { joins, start } = setUp();
    const [first, second, other] = [start('a'), start('a'), start('b')];
    await first.end();
    for (const room of ['a', undefined, 'unknown']) joins.invalidate(room);
    expect([second.rechecks(), other.rechecks()]).toEqual([2, 1]);
  });

  it('leave nothing behind', async () => {
    const { joins, start } = setUp();
    const join = start('a');
    joins.invalidate('a');
    await join.end();
    expect(start('a').rechecks()).toBe(0);
  });

  it('wait for the newest join, even if `access` itself has started it', () => {
    const { start } = setUp();
    let newest: ReturnType<typeof start> | undefined;
    const first = start('a', () => void (newest = start('a')));
    expect(first.successor()).toBe(newest?.decided);
    expect(newest?.successor()).toBeUndefined();
  });
});
