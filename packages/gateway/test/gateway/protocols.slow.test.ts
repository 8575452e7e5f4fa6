/** Limits, timeouts, drains and headers are the same over HTTP/1.1 and HTTP/2. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { connect } from 'node:tls';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { AccessRecord, RouteSettings, Settings } from '../../src/index.ts';
import { GRACE_MS } from '../../src/listeners/listening.ts';
import { CERTIFICATE, OTHER_CERTIFICATE, OTHER_KEY } from '../support/certificate.ts';
import { until } from '../support/deployment.ts';
import { backend, files, linesOf, open, settingsFor } from '../support/fixtures.ts';
import { headersFrame, PREFACE } from '../support/frames.ts';
import { callerOf, PROTOCOLS, tlsGateways } from '../support/protocols.ts';

const MIB = Buffer.alloc(2 ** 20, 'ab');
const LARGE = Buffer.alloc(12 * 2 ** 20);
const POST = { method: 'POST' };

const echoLines: RequestListener = ({ rawHeaders }, response) =>
  void response.end(linesOf(rawHeaders).join('\n'));
const echoHeaders: RequestListener = ({ headers }, response) =>
  void response.end(JSON.stringify(headers));

async function lengthOf(body: AsyncIterable<Buffer>): Promise<number> {
  let length = 0;
  for await (const chunk of body) length += chunk.length;
  return length;
}

describe.each(PROTOCOLS)('over %s', (protocol) => {
  async function start(
    serve: RequestListener,
    route: Partial<RouteSettings> = {},
    more: Partial<Settings> = {},
  ) {
    const seen: string[] = [];
    const records: AccessRecord[] = [];
    const address = await backend((request, response) => {
      seen.push(`${request.method} ${request.url}`);
      serve(request, response);
    });
    const shop = { backends: [address], healthCheck: false } as const;
    const settings = settingsFor(shop, route, { gateways: tlsGateways(), ...more });
    const gateway = await open(settings, { onAccess: (record) => records.push(record) });
    return { gateway, settings, seen, records, ...callerOf(protocol, gateway.url) };
  }

  /** A connection that has chosen the protocol, and sends nothing. */
  function dial(url: string) {
    const ALPNProtocols = [protocol === 'HTTP/2' ? 'h2' : 'http/1.1'];
    const socket = connect({
      port: Number(new URL(url).port),
      host: '127.0.0.1',
      ca: CERTIFICATE,
      ALPNProtocols,
    });
    onTestFinished(() => void socket.destroy());
    const closed = new Promise((resolve) =>
      socket
        .on('error', () => {})
        .resume()
        .once('close', resolve),
    );
    return { socket, closed };
  }

  describe('a limit', () => {
    it('admits 15 KB of headers, and refuses and reports 17 KB', async () => {
      const { ask, seen, gateway } = await start((_, response) => response.end());
      const statusOf = async (path: string, bytes: number) =>
        (await ask({ path, headers: { 'x-long': 'a'.repeat(bytes) } })).status;
      expect(await statusOf('/refused', 17_000)).toBe(431);
      expect(await statusOf(`/${'a'.repeat(17_000)}`, 1)).toBe(431);
      expect(await statusOf('/admitted', 15_000)).toBe(200);
      expect(seen).toEqual(['GET /admitted']);
      await until(() => gateway.problems.length > 0);
      expect(gateway.problems[0]).toMatch(/from 127.0.0.1: .*--max-http-header-size/);
    });

    it.each([{ 'content-length': 11 }, {}])(
      'refuses and reports a large body: %j',
      async (headers) => {
        const { begin, seen, gateway } = await start(echoLines, { maxBodyBytes: 10 });
        const { upload, answer } = begin({ ...POST, headers });
        upload.write('hello ');
        upload.end('world');
        expect([(await answer).status, seen]).toEqual([413, []]);
        expect(gateway.problems).toEqual([expect.stringContaining('maxBodyBytes')]);
      },
    );

    it('answers 408 to a slow body, which never reaches a backend', async () => {
      const { begin, seen, gateway, records } = await start(
        echoLines,
        {},
        { requestTimeoutMs: 1_500 },
      );
      const { upload, answer } = begin(POST);
      upload.write('half');
      expect((await answer).status).toBe(408);
      await until(() => gateway.problems.length > 0 && records.length > 0);
      expect([seen, gateway.problems]).toEqual([[], [expect.stringContaining('requestTimeoutMs')]]);
    });

    it('closes a connection that sends no request', async () => {
      const more = { headersTimeoutMs: 100, keepAliveTimeoutMs: 600_000 };
      const { gateway } = await start(echoLines, {}, more);
      const { socket, closed } = dial(gateway.url);
      await closed;
      expect(socket.destroyed).toBe(true);
    });

    it('closes and reports a connection whose headers never end', async () => {
      const more = { headersTimeoutMs: 100, keepAliveTimeoutMs: 600_000 };
      const { gateway, seen } = await start(echoLines, {}, more);
      const http2 = Buffer.concat([PREFACE, headersFrame(1, '/', false)]);
      // After a stall, the connection may time out before it has sent anything.
      for (let tries = 0; tries < 10 && gateway.problems.length === 0; tries += 1) {
        const { socket, closed } = dial(gateway.url);
        socket.write(protocol === 'HTTP/2' ? http2 : 'GET / HTTP/1.1\r\nHost: a');
        await closed;
      }
      expect([seen, gateway.problems]).toEqual([[], [expect.stringContaining('headersTimeoutMs')]]);
    });

    it('closes and reports a connection beyond maxConnections', async () => {
      const { gateway, ask } = await start(echoLines, {}, { maxConnections: 1 });
      await ask();
      await dial(gateway.url).closed;
      expect(gateway.problems).toEqual([expect.stringContaining('maxConnections')]);
      expect((await ask()).status).toBe(200);
    });

    it('answers 504 if the service does not respond in time', async () => {
      const { ask } = await start(() => {}, { timeoutMs: 20 });
      expect((await ask(POST)).status).toBe(504);
    });

    it('sheds a second caller, and names a setting that exists', async () => {
      const answers: (() => void)[] = [];
      const hold: RequestListener = (_, response) => answers.push(() => response.end());
      const { ask, gateway, records } = await start(hold, { maxConcurrent: 1 });
      const busy = ask();
      await until(() => answers.length === 1);
      expect((await callerOf(protocol, gateway.url).ask()).status).toBe(503);
      expect(records[0]!.error).toContain('raise maxConcurrent');
      expect(gateway.problems).toEqual([expect.stringContaining('raise maxConcurrent')]);
      answers[0]!();
      await busy;
    });

    it("lets a message pass its user's own long poll while a slot is free", async () => {
      const polls: (() => void)[] = [];
      const serve: RequestListener = ({ method }, response) => {
        if (method === 'GET') polls.push(() => response.end());
        else response.end('sent');
      };
      const { ask, gateway } = await start(serve, { maxConcurrent: 8 });
      const other = callerOf(protocol, gateway.url);
      const waiting = [ask(), ask(), ask(), ask(), ask(), other.ask(), other.ask()];
      await until(() => polls.length === 7);
      expect((await ask(POST)).body).toBe('sent');
      for (const release of polls) release();
      await Promise.all(waiting);
    });

    it('lets a page load 300 images, while another caller is served', async () => {
      const held: (() => void)[] = [];
      let isHolding = true;
      const { ask, gateway } = await start(({ url }, response) => {
        if (url === '/image' && isHolding) held.push(() => response.end());
        else response.end();
      });
      await ask();
      const images = Array.from({ length: 300 }, () => ask({ path: '/image' }));
      const concurrent = protocol === 'HTTP/2' ? 75 : 6;
      await until(() => held.length >= concurrent);
      expect((await callerOf(protocol, gateway.url).ask()).status).toBe(200);
      expect(held).toHaveLength(concurrent);
      isHolding = false;
      for (const release of held) release();
      expect(new Set((await Promise.all(images)).map(({ status }) => status))).toEqual(
        new Set([200]),
      );
    });
  });

  describe('a large upload', () => {
    const PUT = { method: 'PUT' };

    it('reaches the backend before it has ended, and intact', async () => {
      let bytes = 0;
      const serve: RequestListener = async (asked, response) => {
        const hash = createHash('sha256');
        for await (const part of asked) {
          bytes += part.length;
          hash.update(part);
        }
        response.end(hash.digest('hex'));
      };
      const { upload, answer } = (await start(serve, { maxBodyBytes: 2 ** 30 })).begin(PUT);
      upload.write(Buffer.concat([MIB, MIB]));
      await until(() => bytes === 2 * MIB.length);
      upload.end(MIB);
      const hash = createHash('sha256').update(MIB).update(MIB).update(MIB).digest('hex');
      expect(await text((await answer).body)).toBe(hash);
    });

    it.each(['the limit', 'its caller'])(
      'that %s cuts off never completes at the backend',
      async (cause) => {
        const ends: boolean[] = [];
        const serve: RequestListener = (asked) =>
          asked.resume().on('close', () => ends.push(asked.complete));
        const { begin, seen } = await start(serve, { maxBodyBytes: 2 * MIB.length });
        const { upload, answer } = begin(PUT);
        const outcome = answer.then(
          ({ status }) => status,
          () => 'failed',
        );
        upload.write(Buffer.concat([MIB, MIB]));
        await until(() => seen.length > 0);
        if (cause === 'the limit') upload.end('a');
        else upload.destroy(new Error('cancelled'));
        expect(await outcome).toBe(cause === 'the limit' ? 413 : 'failed');
        await until(() => ends.length > 0);
        expect(ends).toEqual([false]);
      },
    );

    it('is not repeated once it has been sent', async () => {
      const serve: RequestListener = (body, response) =>
        body.resume().on('end', () => response.writeHead(503).end());
      const { ask, seen } = await start(serve, { maxBodyBytes: 2 ** 30 });
      expect([(await ask(PUT, Buffer.concat([MIB, MIB]))).status, seen.length]).toEqual([503, 1]);
    });

    it.each(['100-continue', '100-Continue'])('waits after Expect: %s', async (expectation) => {
      const { begin } = await start((asked, response) => asked.pipe(response));
      const { upload, answer } = begin({ ...PUT, headers: { expect: expectation } });
      expect(await Promise.race([once(upload, 'continue'), answer])).toEqual([]);
      upload.end('hello');
      expect(await text((await answer).body)).toBe('hello');
    });
  });

  it('a response is read from the backend no faster than the caller takes it', async () => {
    let sent = 0;
    function* chunks() {
      for (; sent < 64; sent += 1) yield MIB;
    }
    const { begin, gateway } = await start(({ url }, response) => {
      if (url === '/other') response.end();
      else Readable.from(chunks(), { highWaterMark: 1 }).pipe(response);
    });
    const { upload, answer } = begin();
    upload.end();
    const { body } = await answer;
    const other = callerOf(protocol, gateway.url);
    for (let turn = 0; turn < 100; turn += 1) await other.ask({ path: '/other' });
    expect(sent).toBeLessThan(48);
    expect(await lengthOf(body)).toBe(64 * MIB.length);
  });

  it.each([{}, { cache: {} }])(
    'a drain waits for a slow download, but not for an event stream: %o',
    async (route) => {
      const { gateway, begin } = await start(({ url }, response) => {
        if (url === '/events')
          response.writeHead(200, { 'content-type': 'text/event-stream' }).write(':');
        else response.setHeader('cache-control', 'max-age=600').end(LARGE);
      }, route);
      const bodyOf = async (path: string): Promise<Readable> => {
        const { upload, answer } = begin({ path });
        upload.end();
        return (await answer).body;
      };
      await lengthOf(await bodyOf('/file'));
      const [download, events] = [await bodyOf('/file'), await bodyOf('/events')];
      const eventsEnded = lengthOf(events).catch(String);
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
      onTestFinished(() => void vi.useRealTimers());
      const closed = gateway.close();
      while (
        await callerOf('HTTP/1.1', gateway.url)
          .ask({ method: 'OPTIONS', path: '*' })
          .catch(() => false)
      )
        await nextTurn();
      await vi.advanceTimersByTimeAsync(GRACE_MS);
      vi.useRealTimers();
      await eventsEnded;
      expect(await lengthOf(download)).toBe(LARGE.length);
      await closed;
    },
  );

  describe('headers', () => {
    it('that repeat a Location lead to that URL', async () => {
      const { ask } = await start(({ headers }, response) => {
        const url = `http://${headers.host}/next`;
        response.writeHead(302, ['location', url, 'location', url]).end();
      });
      const locations = (await ask()).lines.filter((line) => line.startsWith('location'));
      expect(new Set(locations)).toEqual(new Set(['location: /next']));
    });

    it('with whitespace around their values arrive without it', async () => {
      const fields = ['set-cookie', 'a=1; ', 'set-cookie', 'b=2\t', 'x-service', 'c '];
      const responseHeaders = { set: { 'x-set': ' d; ' }, add: { 'set-cookie': 'e=5 ' } };
      const { ask } = await start((_, response) => response.writeHead(200, fields).end(), {
        responseHeaders,
      });
      expect((await ask()).lines.filter((line) => /^(set-cookie|x-se)/.test(line))).toEqual([
        'set-cookie: a=1;',
        'set-cookie: b=2',
        'set-cookie: e=5',
        'x-service: c',
        'x-set: d;',
      ]);
    });

    it.each([{}, { cache: {} }, { cacheMs: 600_000 }])(
      'on repeated lines stay apart: %o',
      async (route) => {
        const lines = [
          'cache-control: public',
          'cache-control: max-age=600',
          'link: <a>, <b>',
          'link: <c>',
          'www-authenticate: Bearer realm="a, b"',
          'www-authenticate: Basic',
        ];
        const fields = lines.flatMap((line) => line.split(': '));
        const { ask } = await start((_, response) => response.writeHead(200, fields).end(), route);
        for (const _ of ['miss', 'hit']) {
          expect((await ask()).lines.filter((line) => lines.includes(line))).toEqual(lines);
        }
      },
    );

    it.each([
      [{ trustedProxies: 0 }, '127.0.0.1', 'direct.test', 'https'],
      [{ trustedProxies: 1 }, '192.0.2.2, 127.0.0.1', 'direct.test', 'http'],
      [
        { trustedProxies: 2, trustForwardedHost: true },
        '192.0.2.1, 192.0.2.2, 127.0.0.1',
        'outer.test',
        'https',
      ],
      [
        { trustedProxies: 1, trustForwardedHost: false },
        '192.0.2.2, 127.0.0.1',
        'direct.test',
        'http',
      ],
    ])('name the address, host and scheme as %j says', async (more, ...expected) => {
      const { ask } = await start(echoHeaders, {}, more);
      const headers = {
        host: 'direct.test',
        'x-forwarded-for': 'forged, 192.0.2.1, 192.0.2.2',
        'x-forwarded-host': 'forged.test, outer.test, inner.test',
        'x-forwarded-proto': 'https, https, http',
        forwarded: 'host=forged.test',
        'x-forwarded-prefix': '/forged',
        'x-original-url': '/forged',
      };
      const seen = JSON.parse((await ask({ headers })).body);
      expect(['for', 'host', 'proto'].map((name) => seen[`x-forwarded-${name}`])).toEqual(expected);
      const isTrusted = Object(more).trustForwardedHost === true;
      for (const name of ['forwarded', 'x-forwarded-prefix', 'x-original-url']) {
        expect(name in seen, name).toBe(isTrusted);
      }
    });

    it("follow a route's rules in both directions, which do not change what is cached", async () => {
      const serve: RequestListener = (request, response) => {
        response
          .setHeader('server', 'shop')
          .setHeader('link', '<a>')
          .setHeader('cache-control', 'private');
        echoLines(request, response);
      };
      const { ask, gateway } = await start(serve, {
        cache: {},
        requestHeaders: { remove: ['X-Debug'], set: { 'X-Tier': 'edge' } },
        responseHeaders: {
          remove: ['Server'],
          set: { 'Cache-Control': 'public, max-age=600' },
          add: { Link: '<b>' },
        },
      });
      const { lines, body } = await ask({ headers: { x_debug: '1', 'x-tier': 'forged' } });
      expect(body.match(/^x.(debug|tier).*/gm)).toEqual(['x-tier: edge']);
      expect(lines.filter((line) => /^(server|link|cache-control)/.test(line))).toEqual([
        'link: <a>',
        'link: <b>',
        'cache-control: public, max-age=600',
      ]);
      expect(gateway.cacheStatus().responses).toBe(0);
    });

    it('that name a host with another certificate get 421 only with strictHosts', async () => {
      const write = files();
      const certificates = [
        { certFile: write('cert', OTHER_CERTIFICATE), keyFile: write('key', OTHER_KEY) },
      ];
      const gateways = tlsGateways({ certificates });
      const { gateway, settings } = await start(echoLines, {}, { gateways });
      const statusOf = async (servername: string, host: string) =>
        (await callerOf(protocol, gateway.url, servername).ask({ headers: { host } })).status;
      expect(await statusOf('localhost', 'shop.test')).toBe(200);
      expect(await statusOf('shop.test', 'localhost')).toBe(200);
      const strict = tlsGateways({ certificates, strictHosts: true });
      await gateway.reload({ ...settings, gateways: strict });
      expect(await statusOf('localhost', 'SHOP.test:443')).toBe(421);
      expect(await statusOf('shop.test', 'localhost')).toBe(421);
      expect(await statusOf('shop.test', 'shop.test')).toBe(200);
      if (protocol === 'HTTP/2') return;
      const { ask } = callerOf(protocol, gateway.url);
      const absolute = async (path: string, host: string) =>
        (await ask({ path, headers: { host } })).status;
      expect(await absolute('https://shop.test/', 'localhost')).toBe(421);
      expect(await absolute('https://localhost/', 'shop.test')).toBe(200);
    });

    it('that name a host outside the certificate get 421 only with strictHosts', async () => {
      const { gateway, settings } = await start(echoLines);
      const covered = ['localhost', 'LOCALHOST.:1', '127.0.0.1', '[::1]:443'];
      const others = ['shop.test', '127.0.0.2', '.localhost', '[::1%25a]', '[a]'];
      // The last client sends no server name.
      const callers = ['localhost', ''].map((name) => callerOf(protocol, gateway.url, name));
      const statuses = async (hosts: string[]) => {
        const asked = hosts.flatMap((host) => callers.map(({ ask }) => ask({ headers: { host } })));
        return [...new Set((await Promise.all(asked)).map(({ status }) => status))];
      };
      expect(await statuses([...covered, ...others])).toEqual([200]);
      const strict = { ...settings, gateways: tlsGateways({ strictHosts: true }) };
      await gateway.reload(strict);
      expect([await statuses(covered), await statuses(others)]).toEqual([[200], [421]]);
      await gateway.reload({ ...strict, trustedProxies: 1, trustForwardedHost: false });
      expect(await statuses(others)).toEqual([200]);
    });
  });

  it("with cacheMs, a request with an API key is sent once, and its page is the caller's", async () => {
    const names = ['ada', 'ben'];
    const callers = names.map((name) => {
      return [name, { plan: 'plenty', keyHash: createHash('sha256').update(name).digest('hex') }];
    });
    const { ask, seen } = await start(
      ({ url, headers }, response) => {
        response.setHeader('cache-control', url === '/news' ? 'public' : 'private');
        response.end(headers['x-caller'] ?? 'nobody');
      },
      { public: false, cacheMs: 600_000 },
      { plans: { plenty: { limit: 1_000, per: 'second' } }, callers: Object.fromEntries(callers) },
    );
    const visit = async (path: string): Promise<string[]> => {
      const bodies = [];
      for (const key of [...names, ...names]) {
        bodies.push((await ask({ path, headers: { 'x-api-key': key } })).body);
      }
      return bodies;
    };
    expect(await visit('/account')).toEqual(['ada', 'ben', 'ada', 'ben']);
    expect(seen.splice(0)).toHaveLength(4);
    // The response to Ada is not stored, although the service wrongly calls it public.
    expect(await visit('/news')).toEqual(['ada', 'nobody', 'nobody', 'nobody']);
    expect(seen).toHaveLength(2);
  });

  describe('a page of another origin', () => {
    const ALLOWED = 'access-control-allow-origin: https://app.test';
    const responseHeaders = { set: { 'Access-Control-Allow-Origin': 'https://app.test' } };
    const keyHash = createHash('sha256').update('key').digest('hex');
    const keyed = {
      plans: { one: { limit: 1, per: 'day' } },
      callers: { ada: { plan: 'one', keyHash } },
    } as const;
    const headers = {
      origin: 'https://app.test',
      'access-control-request-method': 'PUT',
      'access-control-request-headers': 'x-api-key',
    };
    const PREFLIGHT = { method: 'OPTIONS', headers };

    it("passes its preflight, and can read the gateway's refusals", async () => {
      const { ask, seen } = await start(echoLines, { public: false, responseHeaders }, keyed);
      const allowed = [
        ALLOWED,
        'access-control-allow-methods: PUT',
        'access-control-allow-headers: x-api-key',
      ];
      expect(await ask(PREFLIGHT)).toMatchObject({
        status: 204,
        lines: expect.arrayContaining(allowed),
      });
      const lines = expect.arrayContaining([ALLOWED]);
      expect(await ask({ method: 'OPTIONS' })).toMatchObject({ status: 401, lines });
      expect(await ask({ headers: { 'x-api-key': 'old' } })).toMatchObject({ status: 401, lines });
      expect(await ask({ headers: { 'x-api-key': 'key' } })).toMatchObject({ status: 200, lines });
      expect(seen).toEqual(['GET /']);
    });

    it('passes its preflights without using the anonymous plan, and can read Retry-After', async () => {
      const route = { public: false, anonymousPlan: 'one', responseHeaders };
      const { ask, seen } = await start(echoLines, route, keyed);
      const statuses = [await ask(PREFLIGHT), await ask(), await ask(PREFLIGHT)];
      expect(statuses.map(({ status }) => status)).toEqual([204, 200, 204]);
      expect(await ask()).toMatchObject({
        status: 429,
        lines: expect.arrayContaining([
          expect.stringMatching(/^retry-after: \d/),
          expect.stringMatching(/^access-control-expose-headers: .*Retry-After, RateLimit,/),
        ]),
      });
      expect(seen).toEqual(['GET /']);
    });

    it.each([
      [{}, 'access-control-allow-methods: PUT'],
      [{ 'access-control-allow-methods': 'GET' }, 'access-control-allow-methods: GET'],
    ])('on a public route whose service answers %j gets %s', async (fields, line) => {
      const serve: RequestListener = (_, response) => void response.writeHead(200, fields).end();
      const { ask } = await start(serve, { responseHeaders });
      expect((await ask(PREFLIGHT)).lines).toEqual(expect.arrayContaining([ALLOWED, line]));
    });

    it.each([
      [false, 401, []],
      [true, 200, ['OPTIONS /']],
    ])(
      'with forwardPreflights %s gets %i for its preflight',
      async (forwardPreflights, status, expected) => {
        const { ask, seen } = await start(echoLines, { public: false, forwardPreflights }, keyed);
        expect((await ask(PREFLIGHT)).status).toBe(status);
        expect((await ask({ headers })).status).toBe(401);
        expect((await ask({ ...PREFLIGHT, path: '/a/..%2fb' })).status).toBe(401);
        expect(seen).toEqual(expected);
      },
    );
  });
});
