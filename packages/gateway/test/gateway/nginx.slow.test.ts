/**
 * A differential test: ordinary requests go to an origin directly, through nginx and through the
 * gateway. What the origin and the caller see must differ only as docs/http.md lists. Over HTTP/2,
 * curl, undici and Chromium each compare the gateway with nginx.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { RequestListener, RequestOptions } from 'node:http';
import { userInfo } from 'node:os';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { freePorts } from '@ds/demo';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../support/deployment.ts';
import { backend, files, linesOf, open, send, settingsFor } from '../support/fixtures.ts';
import { CHROMIUM, CURL, HTTP2_CLIENTS, type Message } from '../support/http2-clients.ts';
import { type Answer, tlsGateways } from '../support/protocols.ts';

const NGINX = '/usr/sbin/nginx';

interface Exchange extends RequestOptions {
  readonly body?: string;
  readonly status?: number;
  /** The origin's header lines. */
  readonly reply?: readonly string[];
  readonly replyBody?: string;
}

const EXCHANGES: Readonly<Record<string, Exchange>> = {
  page: { headers: { accept: 'text/html', 'accept-encoding': 'gzip', 'user-agent': 'test' } },
  'encoded target': { path: "/a%2Fb//c;d?e=%20&f='g'&f" },
  HEAD: { method: 'HEAD', reply: ['content-length: 4'] },
  form: { method: 'POST', headers: { 'content-type': 'text/plain' }, body: 'a=é', status: 201 },
  'empty POST': { method: 'POST', body: '', status: 204 },
  PUT: { method: 'PUT', body: 'x'.repeat(200_000) },
  PATCH: { method: 'PATCH', headers: { 'if-match': '"v1"' }, body: '{}', status: 412 },
  DELETE: { method: 'DELETE', status: 404 },
  WebDAV: { method: 'PROPFIND', headers: { depth: '1' }, body: '<a/>', status: 207 },
  preflight: {
    method: 'OPTIONS',
    headers: { origin: 'https://a.test' },
    status: 204,
    reply: ['access-control-allow-origin: *'],
  },
  cookies: {
    headers: { cookie: 'a=1; b="2"' },
    reply: ['set-cookie: a=2; Expires=Wed, 01 Jan 2120 00:00:00 GMT', 'set-cookie: b='],
  },
  challenges: {
    headers: { authorization: 'Bearer old' },
    status: 401,
    reply: ['www-authenticate: Bearer realm="a"', 'www-authenticate: Basic realm="b"'],
  },
  'repeated lines': {
    headers: { 'x-tag': ['a, b', 'c'] },
    reply: ['link: <a>', 'link: <b>', 'vary: accept', 'vary: origin'],
  },
  'empty values': { headers: { 'x-empty': '' }, reply: ['x-empty: '] },
  range: { headers: { range: 'bytes=0-3' }, status: 206, reply: ['content-range: bytes 0-3/10'] },
  'not modified': { headers: { 'if-none-match': '"v1"' }, status: 304, reply: ['etag: "v1"'] },
  redirect: { status: 302, reply: ['location: https://other.test/a?b#c'] },
  'relative redirect': { status: 303, reply: ['location: ../a'] },
  download: {
    reply: ['content-disposition: attachment; filename="a b"'],
    replyBody: 'x'.repeat(500_000),
  },
  error: { status: 500 },
  maintenance: { status: 503, reply: ['retry-after: 120'] },
  'chunked upload': { method: 'POST', headers: { 'transfer-encoding': 'chunked' }, body: 'abc' },
  underscore: { headers: { x_tag: 'a' } },
  server: { reply: ['server: shop'] },
  'own address': { status: 302, reply: ['location: http://ORIGIN/a'] },
};

/** These concern one connection, or say which way the message took. */
const OF_THE_HOP =
  /^(connection|keep-alive|date|host|via|x-forwarded-\w+|x-request-id|cache-status):/;

/** What each proxy removes (-) and adds (+), in the request (>) and in the response (<). */
const REFRAMED = ['- > transfer-encoding: chunked', '+ > content-length: 3'];
const OF_THE_GATEWAY = {
  'chunked upload': REFRAMED,
  'own address': ['- < location: http://ORIGIN/a', '+ < location: /a'],
};
const OF_THE_CACHE = { ...OF_THE_GATEWAY, 'not modified': ['- > if-none-match: "v1"'] };
const OF_NGINX = {
  'chunked upload': REFRAMED,
  underscore: ['- > x_tag: a'],
  server: ['- < server: shop'],
  'own address': ['- < location: http://ORIGIN/a', '+ < location: http://PROXY/a'],
};

/** From nginx to the gateway, over HTTP/2. */
const FROM_NGINX = {
  underscore: ['+ > x_tag: a'],
  server: ['+ < server: shop'],
  'own address': ['- < location: http://PROXY/a', '+ < location: /a'],
};

/** Returns its URLs for plain HTTP and for HTTP/2. */
async function startNginx(origin: string): Promise<{ url: string; http2Url: string }> {
  const [port, http2Port] = await freePorts(2);
  const { certFile, keyFile } = tlsGateways().g!.tls!;
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  const file = files()(
    'nginx.conf',
    `daemon off; master_process off; pid nginx.pid; ${userInfo().uid === 0 ? 'user root;' : ''}
    events {}
    http {
      access_log off; server_tokens off;
      ${temporary.map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
      ssl_certificate ${certFile}; ssl_certificate_key ${keyFile};
      server {
        listen 127.0.0.1:${port}; listen 127.0.0.1:${http2Port} ssl http2;
        location / { proxy_pass ${origin}; proxy_http_version 1.1; }
      }
    }`,
  );
  const nginx = spawn(NGINX, ['-p', dirname(file), '-c', file, '-e', 'stderr'], {
    stdio: 'ignore',
  });
  const exited = once(nginx, 'exit');
  onTestFinished(async () => {
    nginx.kill();
    await exited;
  });
  const url = `http://127.0.0.1:${port}`;
  await until(async () => {
    if (nginx.exitCode !== null) throw new Error(`nginx exited with ${nginx.exitCode}`);
    return send(`${url}/ready`).then(
      () => true,
      () => false,
    );
  });
  return { url, http2Url: `https://127.0.0.1:${http2Port}` };
}

interface Route {
  readonly url: string;
  ask(exchange: Exchange): Promise<Answer<string>>;
}

/** An origin that plays each exchange, and a comparison of two ways to reach it. */
async function startOrigin() {
  let current: Exchange = {};
  let received: string[] = [];
  const serve: RequestListener = async (request, response) => {
    if (request.url === '/favicon.ico') return void response.writeHead(404).end();
    const { status = 200, reply = [], replyBody = 'page' } = current;
    const lines = linesOf(request.rawHeaders).filter((line) => !OF_THE_HOP.test(line));
    received = [`${request.method} ${request.url}`, ...lines, `body ${await text(request)}`];
    const fields = reply.map((line) => line.replace('http://ORIGIN', origin).split(': '));
    const hasBody = status !== 204 && status !== 304 && request.method !== 'HEAD';
    if (hasBody) fields.push(['content-length', String(replyBody.length)]);
    response.writeHead(status, fields.flat()).end(replyBody);
  };
  const origin = await backend(serve);

  async function observe({ url, ask }: Route, exchange: Exchange): Promise<string[]> {
    current = exchange;
    received = [];
    const { status, lines, body } = await ask(exchange);
    expect(received).not.toEqual([]);
    const own = lines.filter((line) => !OF_THE_HOP.test(line) && line !== 'server: nginx');
    const response = [`status ${status}`, ...own, `body ${body}`];
    return [...received.map((it) => `> ${it}`), ...response.map((it) => `< ${it}`)].map((line) =>
      line.replace(origin, 'http://ORIGIN').replace(url, 'http://PROXY'),
    );
  }

  async function compare(one: Route, other: Route): Promise<Record<string, string[]>> {
    const differences: Record<string, string[]> = {};
    for (const [name, exchange] of Object.entries(EXCHANGES)) {
      const [before, after] = [await observe(one, exchange), await observe(other, exchange)];
      const removed = before.filter((it) => !after.includes(it)).map((it) => `- ${it}`);
      const added = after.filter((it) => !before.includes(it)).map((it) => `+ ${it}`);
      if (removed.length + added.length > 0) differences[name] = [...removed, ...added];
    }
    return differences;
  }
  return { origin, compare };
}

function messageOf({ method = 'GET', path, headers = {}, body }: Exchange): Message {
  // HTTP/2 has no transfer codings.
  const given = Object.entries(headers).filter(([name]) => name !== 'transfer-encoding');
  const fields = given.flatMap(([name, value]) =>
    [value].flat().map((each): [string, string] => [name, String(each)]),
  );
  return { method, path: path ?? '/', fields, body };
}

function isMissing(...programs: string[]): boolean {
  return !programs.every(existsSync) && process.env.CI !== 'true';
}

it.skipIf(isMissing(NGINX))(
  'the gateway changes only what its manual lists',
  async () => {
    const { origin, compare } = await startOrigin();
    const via = (url: string): Route => ({ url, ask: (it) => send(url, it, it.body) });
    const plain = await open(settingsFor([origin]));
    const caching = await open(settingsFor([origin], { cache: {} }));
    expect(await compare(via(origin), via(plain.url))).toEqual(OF_THE_GATEWAY);
    expect(await compare(via(origin), via(caching.url))).toEqual(OF_THE_CACHE);
    expect(await compare(via(origin), via((await startNginx(origin)).url))).toEqual(OF_NGINX);
  },
  120_000,
);

it.skipIf(isMissing(NGINX, CURL, CHROMIUM)).each(['curl', 'undici', 'Chromium'] as const)(
  'over HTTP/2, %s sees only the listed differences from nginx',
  async (client) => {
    const { origin, compare } = await startOrigin();
    const via = async (url: string): Promise<Route> => {
      const sendMessage = await HTTP2_CLIENTS[client](url);
      return { url, ask: (exchange) => sendMessage(messageOf(exchange)) };
    };
    const protocols = new Set<string>();
    const gateway = await open(settingsFor([origin], {}, { gateways: tlsGateways() }), {
      onAccess: ({ protocol }) => protocols.add(protocol),
    });
    const nginx = await via((await startNginx(origin)).http2Url);
    const expected = {
      ...FROM_NGINX,
      // A page cannot read a redirect.
      ...(client === 'Chromium' && { 'own address': undefined }),
    };
    expect(await compare(nginx, await via(gateway.url))).toEqual(expected);
    expect([...protocols]).toEqual(['HTTP/2.0']);
  },
  120_000,
);
