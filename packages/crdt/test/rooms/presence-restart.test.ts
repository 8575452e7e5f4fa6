import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { BATCH_MS } from '../../src/rooms/presence.ts';
import { PresenceClient } from '../../src/rooms/presence-client.ts';
import { PresenceServer } from '../../src/rooms/presence-server.ts';

const HEARTBEAT_MS = 10_000;

it.each([1, 4])(
  'a client sees the users of a restarted server that has made %i broadcasts',
  (count) => {
    const clock = new ManualClock();
    const start = (other: string, broadcasts: number) => {
      let members: string[] = [];
      const started = new PresenceServer(
        clock,
        () => members,
        (to, message) => to === 'self' && client.receive(message as never),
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
    clock.advance(HEARTBEAT_MS);
    expect(client.others.map(({ id }) => id)).toEqual(['after']);
  },
);
