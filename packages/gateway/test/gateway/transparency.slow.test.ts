/** What passes through the gateway unchanged, and what it tells a service about the caller. */
import { once } from 'node:events';
import { Agent, type RequestListener } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { until } from '../support/deployment.ts';
import { backend, linesOf, open, send, sendRaw, settingsFor } from '../support/fixtures.ts';

const echoLines: RequestListener = ({ rawHeaders }, response) =>
  void response.end(linesOf(rawHeaders).join('\n'));

it('the repeated lines of a request stay apart, also those that Node drops', async () => {
  const { url } = await open(settingsFor([await backend(echoLines)]));
  const lines = ['cookie: a=1', 'cookie: b=2', 'from: a', 'from: b', 'x-tag: a, b', 'x-tag: c'];
  const answer = await sendRaw(url, `GET / HTTP/1.0\r\n${lines.join('\r\n')}\r\n\r\n`);
  expect(answer).toContain(lines.join('\n'));
});

it('a direct caller cannot claim HTTPS', async () => {
  const { url } = await open(settingsFor([await backend(echoLines)]));
  const { body } = await send(url, { headers: { 'x-forwarded-proto': 'https' } });
  expect(body.split('\n')).toContain('x-forwarded-proto: http');
});

it('1xx responses reach an HTTP/1.1 caller, and never an HTTP/1.0 one', async () => {
  const address = await backend((_, response) => {
    response.writeEarlyHints({ link: '</app.css>; rel=preload' });
    response.end('page');
  });
  const { url } = await open(settingsFor([address], { cache: {} }));
  expect(await send(url)).toMatchObject({ interim: ['103 </app.css>; rel=preload'], body: 'page' });
  expect(await sendRaw(url, 'GET / HTTP/1.0\r\n\r\n')).toMatch(/^HTTP\/1.1 200/);
});

it('OPTIONS * is answered by the gateway', async () => {
  const { url } = await open(settingsFor([await backend('page')]));
  expect(await send(url, { method: 'OPTIONS', path: '*' })).toMatchObject({
    status: 200,
    body: '',
  });
  expect((await send(url, { path: '*' })).status).toBe(400);
});

it('a caller that half-closes gets its response, also after it was probed', async () => {
  let answer = (): void => {};
  const address = await backend((_, response) => (answer = () => void response.end('page')));
  const { url } = await open(settingsFor([address]));
  const socket = connect(Number(new URL(url).port), '127.0.0.1');
  const unasked = answer;
  socket.end('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
  await Promise.all([once(socket, 'readable'), until(() => answer !== unasked)]);
  answer();
  expect(await text(socket)).toMatch(/^HTTP\/1.1 100 .*HTTP\/1.1 200 .*page$/s);
});

it('an invalid header rule is rejected', async () => {
  const address = await backend('page');
  const gateway = await open(settingsFor([address]));
  for (const set of [{ 'Content-Length': '1' }, { 'X-A': 'a\r\nb' }, { 'a b': '' }]) {
    const invalid = settingsFor([address], { requestHeaders: { set } });
    await expect(gateway.reload(invalid)).rejects.toThrow("route '/': requestHeaders");
  }
});

describe('a connection that a backend has authenticated', () => {
  const signedIn = new Set<Socket>();
  const legacy: RequestListener = ({ headers, socket }, response) => {
    if (headers.authorization?.endsWith('proof')) {
      signedIn.add(socket.once('close', () => signedIn.delete(socket)));
    }
    if (signedIn.has(socket)) response.setHeader('cache-control', 'max-age=600').end('inbox');
    else response.writeHead(401).end();
  };

  it.each([
    ['NTLM', {}],
    ['negotiate', { cache: {} }],
    ['NTLM', { cacheMs: 600_000 }],
  ])('by %s serves only its caller, and closes with it: %o', async (scheme, route) => {
    const { url } = await open(settingsFor([await backend(legacy), await backend(legacy)], route));
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    await send(url, { agent, headers: { authorization: `${scheme} proof` } });
    for (const _ of [1, 2, 3]) {
      expect((await send(url, { agent })).body).toBe('inbox');
      expect((await send(url)).status).toBe(401);
    }
    agent.destroy();
    await until(() => signedIn.size === 0);
  });

  it('is not passed to the next client of a trusted proxy', async () => {
    const { url } = await open(settingsFor([await backend(legacy)], {}, { trustedProxies: 1 }));
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    onTestFinished(() => agent.destroy());
    const from = async (client: string, headers = {}) =>
      (await send(url, { agent, headers: { ...headers, 'x-forwarded-for': client } })).status;
    expect(await from('192.0.2.1', { authorization: 'NTLM proof' })).toBe(200);
    expect(await from('192.0.2.2')).toBe(401);
  });
});
