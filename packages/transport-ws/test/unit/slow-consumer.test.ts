/** A client that asks and does not read costs a bounded amount, is cut off, and harms nobody. */
import { systemClock } from '@ds/clock';
import { Requests } from '@ds/transport';
import { afterEach, expect, it } from 'vitest';
import { openClient, openListener } from '../support/clients.ts';
import { until } from '../support/cluster.ts';
import { Wire } from '../support/wire.ts';

const ANSWERS = 1_500;
const ANSWER_BYTES = 1_000_000;
const closers: (() => Promise<unknown>)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

it('1,500 unread answers of 1 MB take a few megabytes, for a moment', async () => {
  const door = await openListener('door', { heartbeatIntervalMs: 100, deadAfterMs: 3_000 });
  closers.push(() => door.close());
  const wire = await Wire.open(door.port);
  closers.push(() => wire.close());
  const asIs = (plain: unknown): unknown => plain;
  const ports = { clock: systemClock, name: 'files', decodeRequest: asIs, decodeResponse: asIs };
  const serving = new Requests({ transport: door, ...ports });
  const file = new Uint8Array(ANSWER_BYTES);
  serving.serve(() => file);

  // Patient, so that it is the door that gives up.
  const options = { heartbeatIntervalMs: 100, deadAfterMs: 60_000 };
  const greedy = openClient('greedy', { door: wire.url }, options);
  closers.push(() => greedy.close());
  const modest = openClient('modest', { door: `ws://127.0.0.1:${door.port}` }, options);
  closers.push(() => modest.close());
  const clients = [greedy, modest];
  await until(() => clients.every((one) => [...one.peers()].length === 1), 'both clients');

  const asking = new Requests({ transport: greedy, ...ports });
  wire.deafen();
  const answers = Array.from({ length: ANSWERS }, () =>
    asking.request('door', 1, { timeoutMs: 30_000 }).catch((error: unknown) => error),
  );
  await until(() => serving.status().lostResponses > 0, 'the answers');
  expect(serving.status().heldBytes).toBeLessThanOrEqual(8 * 2 ** 20);
  const other = new Requests({ transport: modest, ...ports });
  expect(await other.request('door', 1, { timeoutMs: 5_000 })).toHaveLength(ANSWER_BYTES);

  await until(() => door.status().refused['too-slow'] === 1, 'the end of its patience');
  expect([...door.peers()]).toEqual(['modest']);
  expect(serving.status().heldBytes).toBe(0);
  wire.cut();
  await Promise.all(answers);
}, 60_000);
