/** Backends that reset connections, answer early, pad their fields or trust forwarding headers. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { Readable } from 'node:stream';
import { freePorts } from '@ds/demo';
import { expect, it, onTestFinished } from 'vitest';
import { BackendClient } from '../../src/backends/backend.ts';
import { endToEnd } from '../../src/http/forwarding.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';
import { backend, listen, open, read, sendRaw, settingsFor } from '../support/fixtures.ts';

/** `asked` resolves with the first connection, once it has sent something. */
async function rawBackend() {
  const server = createServer();
  const asked = new Promise<Socket>((resolve) => {
    server.once('connection', (socket) => socket.once('data', () => resolve(socket)));
  });
  const address = `http://127.0.0.1:${await listen(server)}`;
  return { address, asked, source: { backends: [address], healthCheck: false as const } };
}

it('a body without a length that ends in a reset fails, and is not cached', async () => {
  const { asked, source } = await rawBackend();
  const gateway = await open(settingsFor(source, { cache: {} }));
  const answer = fetch(gateway.url);
  const socket = await asked;
  socket.write('HTTP/1.0 200 OK\r\nCache-Control: max-age=600\r\n\r\nfirst half');
  const response = await answer;
  socket.resetAndDestroy();
  await expect(response.text()).rejects.toThrow();
  expect(gateway.cacheStatus().responses).toBe(0);
});

it('the rejection of an upload arrives although the backend has closed', async () => {
  const { address, asked } = await rawBackend();
  const client = new BackendClient();
  onTestFinished(() => client.close());
  async function* upload() {
    yield Buffer.from('first');
    const socket = await asked;
    socket.write('HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n');
    socket.resetAndDestroy();
    yield Buffer.from('second');
  }
  const request = { method: 'POST', path: '/', headers: {}, body: Readable.from(upload()) };
  const options = { priority: 'normal', signal: new AbortController().signal } as const;
  expect((await client.ask({ address }, request, options, 60_000)).status).toBe(401);
});

it('a TCP listener passes a reset on', async () => {
  const { asked, source } = await rawBackend();
  const [port] = (await freePorts(1)) as [number];
  const gateways = { g: { listen: '127.0.0.1:0', tcp: { [`127.0.0.1:${port}`]: 'shop' } } };
  await open(settingsFor(source, {}, { gateways }));
  const caller = connect(port, '127.0.0.1').resume();
  caller.write('hello');
  (await asked).resetAndDestroy();
  await expect(once(caller, 'end')).rejects.toThrow('ECONNRESET');
});

it('trailing whitespace is not part of a field', () => {
  expect(endToEnd({ age: '1 \t', note: 'a\xa0' })).toEqual({ age: '1', note: 'a\xa0' });
});

it.each([{ cache: {} }, { cacheMs: 600_000 }])(
  "a caller's forwarding headers do not shape a shared response: %o",
  async (route) => {
    const address = await backend(({ headers }, response) => {
      response.setHeader('cache-control', 'max-age=600').end(JSON.stringify(headers));
    });
    const { url } = await open(settingsFor([address], route));
    await read(url, { headers: { forwarded: 'host=other', 'x-forwarded-prefix': '/other' } });
    expect(await read(url)).not.toContain('other');
  },
);

it("preserveHost sends the caller's host, and verifies the backend by its own name", async () => {
  const tls = { cert: CERTIFICATE, key: CERTIFICATE_KEY };
  const address = await backend(({ headers }, response) => response.end(headers.host), tls);
  const { url } = await open(settingsFor([address], { preserveHost: true }), { ca: CERTIFICATE });
  const answer = await sendRaw(url, 'GET / HTTP/1.0\r\nHost: public.example\r\n\r\n');
  expect(answer).toMatch(/^HTTP\/1.1 200 .*\r\npublic\.example$/s);
});
