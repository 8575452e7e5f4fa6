/** Programs written against earlier releases keep working. */
import { expect, it } from 'vitest';
import {
  type ClientDoor,
  openClientDoor,
  openClientListener,
  openClientTransport,
  openWebSocketTransport,
} from '../../src/index.ts';

const listener = { self: 'a', listen: { port: 0 }, authenticate: () => undefined };

it('openClientDoor is an alias of openClientListener', async () => {
  expect(openClientDoor).toBe(openClientListener);
  await using opened: ClientDoor = await openClientDoor({ ...listener, heartbeatMs: 100 });
  expect(opened.port).toBeGreaterThan(0);
});

it('heartbeatMs sets heartbeatIntervalMs on nodes, listeners and clients', async () => {
  // Valid with the default intervals, so the error shows that the old name took effect.
  const tooSlow = { heartbeatMs: 20_000, deadAfterMs: 30_000 };
  const message = 'deadAfterMs must be at least twice heartbeatIntervalMs';
  const key = new Uint8Array(16);
  await expect(openWebSocketTransport({ self: 'a', key, ...tooSlow })).rejects.toThrow(message);
  await expect(openClientListener({ ...listener, ...tooSlow })).rejects.toThrow(message);
  expect(() => openClientTransport({ self: 'b', nodes: {}, ...tooSlow })).toThrow(message);
});
