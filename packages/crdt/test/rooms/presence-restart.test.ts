import { ManualClock } from '@ds/clock/memory';
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { BATCH_MS } from '../../src/rooms/presence.ts';
import { PresenceClient } from '../../src/rooms/presence-client.ts';
import { PresenceServer } from '../../src/rooms/presence-server.ts';

const HEARTBEAT_MS = 10_000;

it.each([1, 3, 4].flatMap((count) => [0, 1].map((lost) => [count, lost])))(
  'a client sees the users of a restarted server that has made %i broadcasts, if %i lists are lost',
  (count, lost) => {
    const clock = new ManualClock();
    const random = seededRandom(count, 'servers');
    let toLose = 0;
    const start = (other: string, broadcasts: number) => {
      let members: string[] = [];
      const started = new PresenceServer(
        { clock, random },
        () => members,
        (to, message) => to === 'self' && toLose-- <= 0 && client.receive(message as never),
        () => {},
      );
      for (let x = 0; x < broadcasts; x += 1) {
        started.here(other, { x }, -1);
        clock.advance(BATCH_MS);
      }
      members = ['self'];
      return started;
    };
    const client = new PresenceClient(
      { x: 0 },
      {
        ...{ self: 'self', clock, heartbeatIntervalMs: HEARTBEAT_MS, changed() {} },
        send: (message) =>
          message.kind === 'here' && server.here('self', message.presence, message.seen),
      },
    );
    let server = start('before', 3);
    client.begin();
    clock.advance(BATCH_MS);
    server = start('after', count);
    toLose = lost;
    for (let beat = 0; beat <= lost; beat += 1) clock.advance(HEARTBEAT_MS);
    expect(client.others.map(({ id }) => id)).toEqual(['after']);
  },
);

it('a new user gets the full list even if a restarted server repeats its numbers', () => {
  const sent: unknown[] = [];
  const ports = { clock: new ManualClock(), random: () => 0 };
  const server = new PresenceServer(
    ports,
    () => [],
    (_, message) => sent.push(message),
    () => {},
  );
  server.here('self', { x: 0 }, 0);
  expect(sent).toMatchObject([{ isAll: true, number: 0 }]);
});
