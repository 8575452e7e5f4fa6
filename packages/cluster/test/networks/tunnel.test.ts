import { deepStrictEqual } from 'node:assert';
import { ManualClock } from '@ds/clock/memory';
import { measurePlain } from '@ds/transport/internal';
import { MemoryNetwork } from '@ds/transport/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeTunnelMessage, Tunnel } from '../../src/member/clients/client-tunnel.ts';

const MAX_BYTES = 16_384;
const CLIENT = 'client/1';

/** Members a and b, which echo what their clients send, and the client of a. */
async function deploy() {
  const clock = new ManualClock();
  const network = new MemoryNetwork({ clock, maxMessageBytes: MAX_BYTES });
  const events: string[] = [];
  const [tunnel] = ['a', 'b'].map((self) => {
    const own = new Tunnel({ self, maxMessageBytes: MAX_BYTES, clock });
    const clients = own.clients(undefined);
    const echo = clients.channel('echo', (plain) => plain);
    echo.onMessage((from, message) => echo.send(from, message));
    clients.onPeer(({ kind, peer }) => events.push(`${self}: ${kind} ${peer}`));
    own.start(network.join(self));
    return own;
  }) as [Tunnel];
  const received: unknown[] = [];
  const client = { isBehind: false };
  const attach = async (id: string): Promise<void> => {
    tunnel.attach({
      id,
      deliver: (member, _, message) => !client.isBehind && received.push([member, message]) > 0,
      onMember: (event, member) => events.push(`${id}: ${event} ${member}`),
    });
    await clock.advance(600);
  };
  const send = async (member: string, message: unknown): Promise<void> => {
    tunnel.send(member, 'echo', message, measurePlain(message));
    await clock.advance(10);
  };
  await attach(CLIENT);
  return { clock, network, tunnel, events, received, client, attach, send };
}

it('a client reaches its own member and the others, with messages of any valid size', async () => {
  const { events, received, send } = await deploy();
  expect(events).toEqual([`a: up ${CLIENT}`, `b: up ${CLIENT}`, `${CLIENT}: up b`]);
  const sent = ['a', 'b'].flatMap((member) =>
    [0, MAX_BYTES - 3].map((size) => [member, new Uint8Array(size).fill(7)] as const),
  );
  for (const [member, message] of sent) await send(member, message);
  deepStrictEqual(received, sent);
});

it('both ends see a failed connection, and reconnect', async () => {
  const { clock, network, events } = await deploy();
  events.length = 0;
  network.cut('a', 'b');
  await clock.advance(600);
  expect(events.splice(0).sort()).toEqual([`b: down ${CLIENT}`, `${CLIENT}: down b`]);
  network.heal('a', 'b');
  await clock.advance(600);
  expect(events).toEqual([`b: up ${CLIENT}`, `${CLIENT}: up b`]);
});

it('a client learns of a reply that it was too slow for, and its successor replaces it', async () => {
  const { clock, tunnel, events, client, attach, send } = await deploy();
  events.length = 0;
  client.isBehind = true;
  await send('b', 'lost');
  await clock.advance(600);
  expect(events.splice(0)).toEqual([`${CLIENT}: down b`, `${CLIENT}: up b`]);
  tunnel.detach();
  await attach('client/2');
  expect(events.filter((event) => event.startsWith('b'))).toEqual([
    `b: down ${CLIENT}`,
    'b: up client/2',
  ]);
});

it('a malformed message, or one in the name of a named token, is rejected with a TypeError', async () => {
  const valid = ['request', CLIENT, ['message', 'echo', 1]];
  expect(decodeTunnelMessage(valid)).toBe(valid);
  expect(() => decodeTunnelMessage(['hello', 'token-k3f90az/1'])).toThrow(TypeError);
  const rejects = (at: number, replacement: unknown): void => {
    expect(() => decodeTunnelMessage((valid as unknown[]).with(at, replacement))).toThrow(
      TypeError,
    );
  };
  await fc.assert(fc.property(fc.nat(2), fc.anything({ depthSize: 'medium' }), rejects), {
    seed: 1,
  });
});
