/** `@ds/transport-nats` with default options: a channel for messages, `Requests` for round trips. */
import { systemClock } from '@ds/clock';
import { Requests } from '@ds/transport';
import { openNatsTransport } from '@ds/transport-nats';
import { ownVersion } from '../contender.ts';
import { run, TIMEOUT_MS } from './load.ts';

const name = '@ds/transport-nats';
const configuration = 'defaults: batched, authenticated, encrypted';
const key = Uint8Array.from({ length: 32 }, (_, i) => i);

await run({ name, version: ownVersion(name), configuration }, async (url, self, other) => {
  const transport = await openNatsTransport({ self, cluster: 'bench', key, servers: [url] });
  const channel = transport.channel('one-way', bytes);
  const requests = new Requests({
    transport,
    clock: systemClock,
    name: 'echo',
    decodeRequest: bytes,
    decodeResponse: bytes,
  });
  requests.serve((_from, request) => request);
  let resume: (() => void) | undefined;
  channel.onDrain(() => resume?.());
  return {
    send: (payload) => {
      const result = channel.send(other, payload);
      if (result === 'unreachable') throw new Error(`the connection to the ${other} was lost`);
      return result === 'queued';
    },
    drained: () => new Promise((resolve) => (resume = resolve)),
    onMessage: (handle) => channel.onMessage((_from, payload) => handle(payload)),
    request: (payload) => requests.request(other, payload, { timeoutMs: TIMEOUT_MS }),
    ready: () =>
      new Promise((resolve) => {
        if ([...transport.peers()].includes(other)) resolve();
        else transport.onPeer(() => resolve());
      }),
    close: () => transport.close(),
  };
});

function bytes(plain: unknown): Uint8Array {
  if (!(plain instanceof Uint8Array)) throw new TypeError('the payload must be bytes');
  return plain;
}
