import { systemClock } from '@ds/clock';
import { Requests } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { BINARY_CHANNEL } from '../../src/binary/protocol.ts';
import { BinaryClient } from '../../src/client/binary-client.ts';

const asIs = (plain: unknown): unknown => plain;
const undecodable = (): never => {
  throw new TypeError('not a request');
};

it.each([
  ['cannot decode the request', undecodable],
  ['answers in an unknown encoding', asIs],
])('a call fails without retries when the node %s', async (_, decodeRequest) => {
  const network = new MemoryNetwork({ clock: systemClock });
  const node = new Requests({
    transport: network.join('node'),
    clock: systemClock,
    name: BINARY_CHANNEL,
    decodeRequest,
    decodeResponse: asIs,
  });
  node.serve(() => ['v2', 'result']);
  await using client = new BinaryClient({ nodes: ['node'], transport: network.join('client') });

  await expect(client.get(Uint8Array.of(1))).rejects.toMatchObject({ code: 'KV_PROTOCOL' });
  expect(client.retries).toBe(0);
  node.close();
});
