import { expect, it } from 'vitest';
import { openClient, openListener } from '../support/clients.ts';
import { until } from '../support/cluster.ts';

/** More than the kernel's buffers hold, so that the later frames wait in the socket. */
const MESSAGES = 2_000;
const MESSAGE_BYTES = 9_000;

it('a frame that waits in the socket is not overwritten by later ones', async ({
  onTestFinished,
}) => {
  const patient = { deadAfterMs: 120_000 };
  const listener = await openListener('listener', { ...patient, maxQueuedBytes: 2 ** 25 });
  onTestFinished(() => listener.close());
  const client = openClient('ada', { listener: `ws://127.0.0.1:${listener.port}` }, patient);
  onTestFinished(() => client.close());
  const asBytes = (plain: unknown) => plain as Uint8Array;
  const received: number[] = [];
  client.channel('bulk', asBytes).onMessage((_, bytes) => received.push(bytes.at(-1)!));
  await until(() => [...listener.peers()].length === 1, 'the client');

  const sent = Array.from({ length: MESSAGES }, (_, n) => n % 251);
  const channel = listener.channel('bulk', asBytes);
  for (const mark of sent) {
    expect(channel.send('ada', new Uint8Array(MESSAGE_BYTES).fill(mark))).toBe('queued');
  }
  await until(() => received.length === MESSAGES, 'all messages');
  expect(received).toEqual(sent);
});
