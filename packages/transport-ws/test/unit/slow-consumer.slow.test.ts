/** A client that never reads its responses uses bounded memory, and is disconnected alone. */
import { systemClock } from '@ds/clock';
import { Requests } from '@ds/transport';
import { afterEach, expect, it } from 'vitest';
import { openClient, openListener } from '../support/clients.ts';
import { until } from '../support/cluster.ts';
import { steadyClock } from '../support/steady-clock.ts';
import { Wire } from '../support/wire.ts';

const ANSWERS = 1_500;
const ANSWER_BYTES = 1_000_000;
const closers: (() => Promise<unknown>)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

it('1,500 unread responses of 1 MB use only a few megabytes, briefly', async () => {
  const listener = await openListener('listener', {
    clock: steadyClock(),
    heartbeatIntervalMs: 100,
    deadAfterMs: 3_000,
  });
  closers.push(() => listener.close());
  const wire = await Wire.open(listener.port);
  closers.push(() => wire.close());
  const asIs = (plain: unknown): unknown => plain;
  const ports = { clock: systemClock, name: 'files', decodeRequest: asIs, decodeResponse: asIs };
  const serving = new Requests({ transport: listener, ...ports });
  const file = new Uint8Array(ANSWER_BYTES);
  serving.serve(() => file);

  // A long client timeout ensures that the listener is the side that disconnects.
  const options = { heartbeatIntervalMs: 100, deadAfterMs: 60_000 };
  const greedy = openClient('greedy', { listener: wire.url }, options);
  closers.push(() => greedy.close());
  const modest = openClient('modest', { listener: `ws://127.0.0.1:${listener.port}` }, options);
  closers.push(() => modest.close());
  const clients = [greedy, modest];
  await until(() => clients.every((one) => [...one.peers()].length === 1), 'both clients');

  const asking = new Requests({ transport: greedy, ...ports });
  wire.deafen();
  const answers = Array.from({ length: ANSWERS }, () =>
    asking.request('listener', 1, { timeoutMs: 100_000 }).catch((error: unknown) => error),
  );
  await until(() => serving.status().lostResponses > 0, 'the answers');
  expect(serving.status().heldBytes).toBeLessThanOrEqual(8 * 2 ** 20);
  const other = new Requests({ transport: modest, ...ports });
  expect(await other.request('listener', 1, { timeoutMs: 100_000 })).toHaveLength(ANSWER_BYTES);

  await until(() => listener.status().refused['too-slow'] === 1, 'the too-slow disconnect');
  expect([...listener.peers()]).toEqual(['modest']);
  expect(serving.status().heldBytes).toBe(0);
  wire.cut();
  await Promise.all(answers);
});
