import { Agent } from 'node:http';
import { createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { RouteSettings, Settings } from '../../src/index.ts';
import {
  backend,
  files,
  listen,
  open,
  read,
  send,
  sendRaw,
  settingsFor,
} from '../support/fixtures.ts';

async function echo(route: Partial<RouteSettings> = {}, more: Partial<Settings> = {}) {
  const seen: string[] = [];
  const shop = await backend(async (asked, response) => {
    seen.push(asked.url!);
    response.end(await text(asked).catch(String));
  });
  return { seen, ...(await open(settingsFor([shop], route, more))) };
}

const POST = 'POST /a HTTP/1.1\r\nHost: a\r\n';
const CHUNKED = 'Transfer-Encoding: chunked\r\n';
const EMPTY = '\r\n0\r\n\r\n';
const CLOSE = 'Connection: close\r\n';

describe('a request never reaches a backend', () => {
  it.each([
    ['a length and chunks', 400, `${POST}Content-Length: 5\r\n${CHUNKED}${EMPTY}`],
    ['two lengths', 400, `${POST}Content-Length: 1\r\nContent-Length: 2\r\n\r\nab`],
    ['a signed length', 400, `${POST}Content-Length: +1\r\n\r\na`],
    ['a space before a colon', 400, `${POST}Transfer-Encoding : chunked\r\n${EMPTY}`],
    ['a folded header', 400, `${POST}Transfer-Encoding:\r\n chunked\r\n${EMPTY}`],
    ['a bare line feed', 400, `${POST}A: b\n${CHUNKED}${EMPTY}`],
    ['another transfer coding', 501, `${POST}Transfer-Encoding: gzip, chunked\r\n${EMPTY}`],
    ['chunks in HTTP/1.0', 400, `POST /a HTTP/1.0\r\n${CHUNKED}${EMPTY}`],
    ['an invalid chunk size', 400, `${POST}${CHUNKED}\r\n1\r\na\r\nzz\r\n`],
    ['two hosts', 400, `${POST}Host: b\r\n\r\n`],
    ['a second host after many headers', 400, `${POST}${'a:\r\n'.repeat(2_500)}Host: b\r\n\r\n`],
    ['a path in its host', 400, 'GET /a HTTP/1.1\r\nHost: a/b\r\n\r\n'],
    ['no host', 400, 'GET /a HTTP/1.1\r\n\r\n'],
    ['a control character', 400, `${POST}A: b\0c\r\n\r\n`],
    ['an encoded dot segment', 400, `GET /a/..%2fb HTTP/1.1\r\nHost: a\r\n${CLOSE}\r\n`],
    ['oversized headers', 431, `${POST}A: ${'a'.repeat(17_000)}\r\n\r\n`],
    ['an oversized length', 413, `${POST}Content-Length: 11\r\nExpect: 100-continue\r\n\r\n`],
    ['oversized chunks', 413, `${POST}${CLOSE}${CHUNKED}\r\nb\r\nhello world${EMPTY}`],
  ])('with %s', async (_, status, bytes) => {
    const { url, seen } = await echo({ maxBodyBytes: 10 });
    expect(await sendRaw(url, bytes)).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
    expect(await read(`${url}/next`, { method: 'POST', body: 'valid' })).toBe('valid');
    expect(seen).toEqual(['/next']);
  });

  it('if its start, its headers or its body are slow', async () => {
    const { url, seen } = await echo({}, { headersTimeoutMs: 100, requestTimeoutMs: 200 });
    const slow = ['', POST, `${POST}Content-Length: 2\r\n\r\na`];
    for (const answer of await Promise.all(slow.map((bytes) => sendRaw(url, bytes)))) {
      expect(answer).toMatch(/^HTTP\/1.1 408 /);
    }
    expect(seen).toEqual([]);
  });
});

describe('a request', () => {
  it.each([
    ['POST', 'h2c', 'Content-Length: 5\r\n\r\nhello'],
    ['POST', 'h2c', `${CHUNKED}\r\n5\r\nhello${EMPTY}`],
    ['POST', 'websocket', 'Content-Length: 5\r\n\r\nhello'],
    ['GET', 'websocket', 'Content-Length: 5\r\n\r\nhello'],
    ['GET', 'websocket', `${CHUNKED}\r\n5\r\nhello${EMPTY}`],
  ])('%s that offers %s keeps its body: %#', async (method, protocol, rest) => {
    const { url } = await echo();
    const offer = `Connection: Upgrade, close\r\nUpgrade: ${protocol}\r\n`;
    const answer = await sendRaw(url, `${method} /a HTTP/1.1\r\nHost: a\r\n${offer}${rest}`);
    expect(answer).toMatch(/^HTTP\/1.1 200 .*hello$/s);
  });

  it('that offers h2c keeps a long body, and its connection', async () => {
    const { url } = await echo();
    const agent = new Agent({ keepAlive: true });
    onTestFinished(() => agent.destroy());
    const sockets = new Set<unknown>();
    agent.on('free', (socket) => sockets.add(socket));
    const options = { agent, method: 'POST', headers: { connection: 'upgrade', upgrade: 'h2c' } };
    for (const body of ['a'.repeat(500_000), '', 'b']) {
      expect((await send(url, options, body)).body).toBe(body);
    }
    expect(sockets.size).toBe(1);
  });

  it("gets the credentials in its backend's URL, unless it has its own", async () => {
    const shop = await backend(({ headers }, response) => response.end(headers.authorization));
    const servicesFile = files()('services.json', { shop: [shop.replace('//', '//ada:p%40ss@')] });
    const { url, status } = await open(settingsFor([]), { servicesFile });
    expect(await read(url)).toBe(`Basic ${btoa('ada:p@ss')}`);
    expect(await read(url, { headers: { authorization: 'own' } })).toBe('own');
    expect(Object.keys(status().breakers['/']!)).toEqual([shop]);
  });

  it('keeps its own API key if the gateway has no callers, but no forged identity', async () => {
    const shop = await backend(({ headers }, response) => response.end(JSON.stringify(headers)));
    const { url } = await open(settingsFor([shop]));
    const headers = { 'x-api-key': 'own', 'x-caller': 'admin', 'x-peer-name': 'admin' };
    const seen = await read(url, { headers });
    expect(seen).toContain('"x-api-key":"own"');
    expect(seen).not.toContain('admin');
  });
});

describe('a response', () => {
  /** A gateway whose backend answers each connection with the next of these byte strings. */
  async function scripted(...answers: string[]): Promise<string> {
    const server = createServer((socket) => {
      socket.once('data', () => socket.end(answers.shift() ?? '', 'latin1'));
    });
    const backends = [`http://127.0.0.1:${await listen(server)}`];
    return (await open(settingsFor({ backends, healthCheck: false }))).url;
  }
  const GET = `GET / HTTP/1.1\r\nHost: a\r\n${CLOSE}\r\n`;
  const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n';

  it.each([
    [304, 'Content-Length: 9\r\n\r\n'],
    [304, `${CHUNKED}\r\n`],
    [204, 'Content-Length: 9\r\n\r\n'],
    [204, 'Content-Length: 5\r\n\r\nstray'],
  ])('of %i has no body, whatever it declares: %#', async (status, rest) => {
    const url = await scripted(`HTTP/1.1 ${status} Empty\r\n${rest}`);
    expect(await sendRaw(url, GET)).toMatch(new RegExp(`^HTTP/1.1 ${status} .*\r\n\r\n$`, 's'));
  });

  it('keeps separate cookies and bytes outside ASCII, and may follow early hints', async () => {
    const fields = 'set-cookie: a=1\r\nset-cookie: b=2\r\ncontent-disposition: \xe2\x82\xac\r\n';
    const url = await scripted(`HTTP/1.1 103 Early Hints\r\n\r\n${OK}${fields}\r\nok`);
    const answer = await sendRaw(url, GET);
    expect(answer).toContain(fields);
    expect(answer).toMatch(/^HTTP\/1.1 103 .*HTTP\/1.1 200 .*ok$/s);
  });

  it('may follow an unsolicited 100 Continue, on any use of a connection', async () => {
    const body = 'HTTP/1.1 100 Continue';
    const shop = await backend(async (_, response) => {
      response.writeContinue();
      response.writeHead(200, { 'content-length': body.length }).flushHeaders();
      // The body arrives separately, and must not be mistaken for a status line.
      await read(`${shop}/ready`);
      response.end(body);
    });
    const { url } = await open(settingsFor({ backends: [shop], healthCheck: false }));
    for (let use = 0; use < 4; use += 1) expect(await read(url, { method: 'POST' })).toBe(body);
  });

  it('may follow a 100 Continue that follows other interim responses', async () => {
    const [hints, proceed] = ['HTTP/1.1 103 Early Hints\r\nLink: </a>', 'HTTP/1.1 100 Continue'];
    const url = await scripted(`${[hints, proceed, proceed, OK].join('\r\n\r\n')}\r\nok`);
    expect((await sendRaw(url, GET)).match(/HTTP\/1.1 \d+|ok$/g)).toEqual([
      'HTTP/1.1 103',
      'HTTP/1.1 200',
      'ok',
    ]);
  });

  it('that is ambiguously framed is a 502', async () => {
    const url = await scripted(`${OK}${CHUNKED}\r\n0\r\n\r\n`);
    expect((await fetch(url, { method: 'POST' })).status).toBe(502);
  });

  it('that is cut short after its headers is requested again', async () => {
    expect(await read(await scripted(`${OK}\r\n`, `${OK}\r\nok`))).toBe('ok');
  });
});
