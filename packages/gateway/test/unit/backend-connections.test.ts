/** How connections to a backend are opened and replaced, where undici's defaults would differ. */
import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { createServer, type Socket } from 'node:net';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { BackendClient } from '../../src/backends/backend.ts';
import { NO_BODY } from '../../src/http/exchange.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';
import { listen } from '../support/fixtures.ts';

function clientOf(address: string) {
  const client = new BackendClient();
  client.useTls({ ca: CERTIFICATE });
  onTestFinished(() => client.close());
  const request = { method: 'GET', path: '/', headers: {}, body: NO_BODY };
  const options = { priority: 'normal', signal: new AbortController().signal } as const;
  return () => client.ask({ address }, request, options, 60_000);
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await nextTurn();
}

it('a backend that prefers HTTP/2 gets HTTP/1.1', async () => {
  const options = { cert: CERTIFICATE, key: CERTIFICATE_KEY, allowHTTP1: true };
  const server = createSecureServer(options, ({ httpVersion }, response) => {
    response.writeHead(204, { version: httpVersion }).end();
  });
  const ask = clientOf(`https://127.0.0.1:${await listen(server)}`);
  expect((await ask()).headers.version).toBe('1.1');
});

it("a stalled TLS handshake does not hold up another request's", async () => {
  const server = createServer();
  const ask = clientOf(`https://127.0.0.1:${await listen(server)}`);
  let failures = 0;
  for (let count = 0; count < 2; count += 1) {
    ask().catch(() => (failures += 1));
    await once(server, 'connection');
  }
  expect(failures).toBe(0);
});

/** Asks just when the backend spoils the idle connection. Returns the one that replaces it. */
async function askDuring(spoil: (idle: Socket) => void) {
  const server = createServer({ noDelay: true });
  const ask = clientOf(`http://127.0.0.1:${await listen(server)}`);
  const asked = async (): Promise<Socket> => {
    const [socket] = (await once(server, 'connection')) as [Socket];
    await once(socket, 'data');
    return socket;
  };
  const first = ask();
  const idle = await asked();
  idle.write('HTTP/1.1 204 No Content\r\n\r\n');
  await first;
  await turns(5);
  spoil(idle);
  const answer = ask();
  return { answer, socket: await asked() };
}

it('a response may follow 100 Continue after stray bytes on an idle connection', async () => {
  const { answer, socket } = await askDuring((idle) => idle.write('HTTP/1.1 408 Timeout\r\n\r\n'));
  socket.write('HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n');
  expect((await answer).status).toBe(204);
});

it('a response has backpressure after the close of an idle connection', async () => {
  const { answer, socket } = await askDuring((idle) => idle.destroy());
  const bytes = 2 ** 22;
  socket.write(`HTTP/1.1 200 OK\r\nContent-Length: ${2 * bytes}\r\n\r\n${'a'.repeat(bytes)}`);
  const { body } = await answer;
  await turns(100);
  expect(body).toBeInstanceOf(Readable);
  expect((body as Readable).readableLength).toBeLessThan(2 ** 18);
});
