import { zeroCopy } from '@ds/transport/internal';
import { expect, it } from 'vitest';
import { openClient, openListener } from '../support/clients.ts';
import { until } from '../support/cluster.ts';

it('only a zero-copy channel receives views, and only of large arrays', async ({
  onTestFinished,
}) => {
  const listener = await openListener('listener');
  onTestFinished(() => listener.close());
  const client = openClient('ada', { listener: `ws://127.0.0.1:${listener.port}` });
  onTestFinished(() => client.close());
  const asArrays = (plain: unknown) => plain as Uint8Array[];
  const received: Uint8Array[] = [];
  const decoders = { views: zeroCopy(asArrays), copies: asArrays };
  for (const [name, decode] of Object.entries(decoders)) {
    listener.channel(name, decode).onMessage((_, arrays) => received.push(...arrays));
  }
  await until(() => [...client.peers()].length === 1, 'the listener');

  const sent = [new Uint8Array(9_000).fill(1), new Uint8Array(600).fill(2)];
  for (const name of Object.keys(decoders)) client.channel(name, asArrays).send('listener', sent);
  await until(() => received.length === 4, 'both messages');
  expect(received).toEqual([...sent, ...sent]);
  const areViews = received.map(({ buffer, length }) => buffer.byteLength > length);
  expect(areViews).toEqual([true, false, false, false]);
});
