/** Clients of `@ds/transport-ws` that reach their listeners through the gateway. */
import { openClientListener, openClientTransport } from '@ds/transport-ws';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../support/deployment.ts';
import { backend, open, read, settingsFor } from '../support/fixtures.ts';

/** Heartbeats would complete the waiting polls. */
const QUIET = { heartbeatIntervalMs: 100_000, deadAfterMs: 200_000, handshakeTimeoutMs: 60_000 };

async function echoBackend(): Promise<string> {
  const authenticate = () => ({ id: 'alice' });
  const listen = { port: 0 };
  const listener = await openClientListener({ self: 'a', listen, authenticate, ...QUIET });
  onTestFinished(() => listener.close());
  const echo = listener.channel('echo', String);
  echo.onMessage((from, message) => echo.send(from, message));
  return `http://127.0.0.1:${listener.port}`;
}

/** Connects and exchanges some messages. Returns the client's peer events. */
async function converse(url: string, self: string, carrier: 'sse' | 'polling'): Promise<string[]> {
  const nodes = { a: url.replace('http', 'ws') };
  const client = openClientTransport({ self, nodes, token: 't', carriers: [carrier], ...QUIET });
  onTestFinished(() => client.close());
  const events: string[] = [];
  const echoes: string[] = [];
  const echo = client.channel('echo', String);
  client.onPeer(({ kind }) => events.push(kind));
  echo.onMessage((_from, message) => echoes.push(message));
  await until(() => events.length > 0);
  for (const message of ['one', 'two', 'three']) {
    echo.send('a', message);
    await until(() => echoes.includes(message));
  }
  return events;
}

it.each(['sse', 'polling'] as const)(
  'a connection over %s stays with one backend and one side of a share',
  async (carrier) => {
    const [a, b, c] = [await echoBackend(), await echoBackend(), await echoBackend()];
    const route = { share: 0.7, fallback: 'old' };
    const { url } = await open(settingsFor([a, b], route, { services: { old: [c] } }));
    for (const tab of [1, 2, 3, 4]) {
      expect(await converse(url, `alice/${tab}`, carrier)).toEqual(['up']);
    }
  },
  60_000,
);

it('an open circuit does not end a connection', async () => {
  const url = await backend(({ method }, response) => {
    response.writeHead(method === 'POST' ? 200 : 503).end(method);
  });
  const gateway = await open(settingsFor([url], { attempts: 1 }));
  while (gateway.status().breakers['/']![url] !== 'open') await read(gateway.url);
  expect(await read(`${gateway.url}/?ds_fallback=key`, { method: 'POST' })).toBe('POST');
  expect(gateway.status().breakers['/']![url]).not.toBe('closed');
}, 60_000);

it('waiting polls do not count against the concurrency limit', async () => {
  const { url } = await open(settingsFor([await echoBackend()], { maxConcurrent: 8 }));
  for (let tab = 0; tab < 10; tab += 1) {
    expect(await converse(url, `alice/${tab}`, 'polling')).toEqual(['up']);
  }
}, 60_000);
