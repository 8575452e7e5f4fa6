/** A backend may close its connection while the caller has read nothing of a complete response. */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { TLSSocket } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BackendClient } from '../../src/backends/backend.ts';
import { NO_BODY } from '../../src/http/exchange.ts';
import { CERTIFICATE, CERTIFICATE_KEY } from '../support/certificate.ts';
import { listen } from '../support/fixtures.ts';

/** The first part fills the response's buffer exactly, which pauses the parser. */
const FIRST = 'a'.repeat(65_536);
const chunk = (text: string): string => `${text.length.toString(16)}\r\n${text}\r\n`;
const chunked = (parts: string[]): string[] => parts.map(chunk);

/** Sends the parts one by one and closes, and only then reads the body. */
async function download(
  field: string,
  parts: string[],
  close: 'end' | 'resetAndDestroy',
  scheme = 'http',
) {
  const server = createServer({ noDelay: true });
  const address = `${scheme}://127.0.0.1:${await listen(server)}`;
  const client = new BackendClient();
  if (scheme === 'https') client.useTls({ ca: CERTIFICATE });
  onTestFinished(() => client.close());
  const request = { method: 'GET', path: '/', headers: {}, body: NO_BODY };
  const options = { priority: 'normal', signal: new AbortController().signal } as const;
  const answer = client.ask({ address }, request, options, 60_000);
  const [tcp] = (await once(server, 'connection')) as [Socket];
  const identity = { isServer: true, cert: CERTIFICATE, key: CERTIFICATE_KEY };
  const socket = scheme === 'https' ? new TLSSocket(tcp, identity) : tcp;
  await once(socket, 'data');
  socket.write(`HTTP/1.1 200 OK\r\n${field}\r\n\r\n`);
  const { body } = await answer;
  const deliver = async (): Promise<void> => {
    for (let turn = 0; turn < 20; turn += 1) await nextTurn();
  };
  for (const part of parts) {
    socket.write(part);
    await deliver();
  }
  (close === 'end' ? socket : tcp)[close]();
  await deliver();
  return (await buffer(body as Readable)).length;
}

describe.each(['end', 'resetAndDestroy'] as const)('after %s', (close) => {
  it.each([[[FIRST]], [[FIRST, 'bb']]])('a whole body arrives: %#', async (parts) => {
    const { length } = parts.join('');
    const chunks = [...chunked(parts), chunk('')];
    expect(await download(`content-length: ${length}`, parts, close)).toBe(length);
    expect(await download('transfer-encoding: chunked', chunks, close)).toBe(length);
  });

  it('a body that is cut off fails', async () => {
    await expect(download('content-length: 70000', [FIRST], close)).rejects.toThrow();
    await expect(download('transfer-encoding: chunked', [chunk(FIRST)], close)).rejects.toThrow();
  });
});

it.each(['http', 'https'])(
  'a body without a length ends with the connection, unless that is reset: %s',
  async (scheme) => {
    const parts = [FIRST, FIRST, 'bb'];
    expect(await download('connection: close', parts, 'end', scheme)).toBe(parts.join('').length);
    // The last part waits in the kernel, behind the full buffers, when the reset arrives.
    const waiting = [FIRST, FIRST, FIRST, 'bb'];
    await expect(
      download('connection: close', waiting, 'resetAndDestroy', scheme),
    ).rejects.toThrow();
  },
);
