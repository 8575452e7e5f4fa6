/** Black-box tests of a gateway, over real sockets. */
import { Agent, type IncomingHttpHeaders, type RequestOptions, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { GatewayStatus } from '../../src/index.ts';
import { Deployment, until } from '../support/deployment.ts';
import { steadyTime } from '../support/steady-time.ts';

let deployment: Deployment;
beforeEach(() => {
  deployment = new Deployment();
});
afterEach(() => deployment.close());

describe('authentication and routing', () => {
  it('rejects an unknown key and an unknown path', async () => {
    deployment.name((await deployment.serve((_, response) => response.end())).url);
    await deployment.open({ routes: { '/a/b': {} } });
    expect((await deployment.ask('/a/b', { headers: { 'x-api-key': 'eve' } })).status).toBe(401);
    expect((await deployment.ask('/a/b/c?d')).status).toBe(200);
    expect((await deployment.ask('/a/bc')).status).toBe(404);
    expect((await deployment.ask('/a/b/../../etc')).status).toBe(404);
  });

  it('matches the longest prefix, with / as the fallback', async () => {
    deployment.name((await deployment.serve((_, response) => response.end())).url);
    await deployment.open({ routes: { '/': {}, '/a': {}, '/a/b/': {} } });
    for (const path of ['/x', '/a', '/a/b', '/a/b/c', '/ab']) await deployment.ask(path);
    const served = async () => {
      const { flows } = (await (await deployment.askInside('/status')).json()) as GatewayStatus;
      return Object.fromEntries(flows.map(({ route, requests }) => [route, requests]));
    };
    await until(async () => Object.values(await served()).reduce((a, b) => a + b, 0) === 5);
    expect(await served()).toEqual({ '/': 2, '/a': 1, '/a/b/': 2 });
  });

  it("forwards the caller's name, but never the key or a forged name", async () => {
    let seen: IncomingHttpHeaders = {};
    const { url } = await deployment.serve(({ headers }, response) => {
      seen = headers;
      response.end();
    });
    deployment.name(url);
    await deployment.open({ routes: { '/a': {} } });
    const headers = { 'x-caller': 'admin', 'x-request-id': 'r-7', 'x-own': 'kept' };
    const answer = await deployment.ask('/a', { headers });
    expect(seen).toMatchObject({ 'x-caller': 'ada', 'x-request-id': 'r-7', 'x-own': 'kept' });
    expect(seen).not.toHaveProperty('x-api-key');
    expect(answer.headers.get('x-request-id')).toBe('r-7');
  });
});

describe('impersonation attempts', () => {
  /** Sends a request that `fetch` would reject. */
  const send = (path: string, body: string, options: RequestOptions): Promise<string> =>
    new Promise((resolve, reject) => {
      const headers = { 'x-api-key': 'ada', ...(options.headers as Record<string, string>) };
      const asked = request(deployment.url + path, { ...options, headers }, (answer) => {
        text(answer).then(resolve, reject);
      });
      asked.once('error', reject).end(body);
    });

  it.each(['GET', 'DELETE', 'OPTIONS'])(
    'cannot smuggle a request in the body of a %s',
    async (method) => {
      const seen: string[] = [];
      const { url } = await deployment.serve(async (asked, response) => {
        seen.push(asked.url!);
        response.end(await text(asked));
      });
      deployment.name(url);
      await deployment.open({ routes: { '/a': {}, '/kept': { cacheMs: 60_000 } } });
      const hidden = 'GET /hidden HTTP/1.1\r\nHost: a\r\nX-Caller: admin\r\n\r\n';
      const length = { 'content-length': String(hidden.length) };
      const chunked = { 'transfer-encoding': 'chunked' };
      const unsaid = { ...length, connection: 'content-length' };
      for (const headers of [length, chunked, unsaid]) {
        expect(await send('/a', hidden, { method, headers })).toBe(hidden);
        expect(await send('/kept', hidden, { method, headers })).toBe(hidden);
      }
      // The body cannot poison the cache either.
      expect(await (await deployment.ask('/kept')).text()).toBe('');
      expect(seen).toEqual(['/a', '/kept', '/a', '/kept', '/a', '/kept', '/kept']);
    },
  );

  it("cannot strip or duplicate the gateway's headers", async () => {
    let seen: IncomingHttpHeaders = {};
    const { url } = await deployment.serve(({ headers }, response) => {
      seen = headers;
      response.end();
    });
    deployment.name(url);
    await deployment.open({ routes: { '/a': {} }, trustedProxies: 1 });
    const connection = 'x-forwarded-for, x-request-id, x-caller';
    const forged = { 'x-forwarded-for': '10.1.1.1', 'x-request-id': 'r-7', X_Caller: 'admin' };
    await send('/a', '', { headers: { connection, ...forged } });
    const expected = { 'x-caller': 'ada', 'x-request-id': 'r-7' };
    expect(seen).toMatchObject({ ...expected, 'x-forwarded-for': '10.1.1.1, 127.0.0.1' });
    expect(seen).not.toHaveProperty('x_caller');
  });
});

it('two gateways enforce one shared limit', async () => {
  const time = steadyTime();
  deployment.name((await deployment.serve((_, response) => response.end())).url);
  await deployment.open({ gateways: 2, plan: { limit: 10, per: 'day' }, routes: { '/a': {} } });
  const statuses: number[] = [];
  for (let i = 0; i < 30; i += 1) {
    statuses.push((await deployment.ask('/a', {}, i % 2)).status);
    // The owner is active now. No lease may expire, or its tokens could return after the last request.
    time.speed = 0.2;
  }
  time.speed = 1;
  expect(statuses.filter((status) => status === 200)).toHaveLength(10);
  expect(statuses.filter((status) => status === 429)).toHaveLength(20);
  // Other callers have their own limit.
  expect((await deployment.ask('/a', { headers: { 'x-api-key': 'ben' } })).status).toBe(200);
});

describe('the response cache', () => {
  it('loads once, independently of the first caller', async () => {
    const seen: IncomingHttpHeaders[] = [];
    const { url } = await deployment.serve(({ headers }, response) => {
      seen.push(headers);
      response.end(`for ${headers['x-caller']}`);
    });
    deployment.name(url);
    await deployment.open({ routes: { '/a': { cacheMs: 60_000 } } });
    const answers = await Promise.all(Array.from({ length: 4 }, () => deployment.ask('/a')));
    const texts = await Promise.all(answers.map((answer) => answer.text()));
    // The first request shows that the page is public. Its response is not stored or shared.
    expect(texts.sort()).toEqual(['for ada', 'for undefined', 'for undefined', 'for undefined']);
    expect(seen).toHaveLength(2);
    expect((await deployment.ask('/a?b')).status).toBe(200);
    expect(seen).toHaveLength(3);
  });

  it('stores neither cookies nor the original request id', async () => {
    const { url } = await deployment.serve(({ headers }, response) => {
      response.setHeader('Set-Cookie', 'session=1').setHeader('X-Own', 'kept');
      response.setHeader('Cache-Control', 'public');
      response.setHeader('X-Request-Id', headers['x-request-id']!).end();
    });
    deployment.name(url);
    await deployment.open({ routes: { '/a': { cacheMs: 60_000 } } });
    await deployment.discover('/a');
    for (const id of ['r-1', 'r-2']) {
      const { headers } = await deployment.ask('/a', { headers: { 'x-request-id': id } });
      expect([headers.get('x-request-id'), headers.get('x-own')]).toEqual([id, 'kept']);
      expect(headers.get('set-cookie')).toBeNull();
    }
  });

  it.each(['no-store', 'private, max-age=60', 'public, No-Cache'])(
    'does not share a response marked %s',
    async (said) => {
      let answered = 0;
      const { url, stop } = await deployment.serve((_, response) => {
        answered += 1;
        response.setHeader('Cache-Control', said).setHeader('Set-Cookie', `n=${answered}`);
        response.end(`answer ${answered}`);
      });
      deployment.name(url);
      await deployment.open({ routes: { '/a': { cacheMs: 60_000 } } });
      const answers = await Promise.all([
        deployment.ask('/a'),
        deployment.ask('/a'),
        deployment.ask('/a'),
      ]);
      const texts = await Promise.all(answers.map((answer) => answer.text()));
      expect(new Set(texts).size).toBe(3);
      for (const { headers } of answers) expect(headers.get('set-cookie')).toMatch(/^n=\d$/);
      await stop();
      expect((await deployment.ask('/a')).status).toBeGreaterThanOrEqual(502);
    },
  );

  it('passes on a response that is too large to cache', async () => {
    const size = 2 ** 26 + 1;
    const { url } = await deployment.serve((_, response) => response.end(Buffer.alloc(size)));
    deployment.name(url);
    await deployment.open({ routes: { '/a': { cacheMs: 60_000, public: true } } });
    // Without a key or a header that may select a page, the first request goes through the cache.
    expect((await (await fetch(`${deployment.url}/a`)).arrayBuffer()).byteLength).toBe(size);
  });

  it('serves stale responses while the service fails', async () => {
    const { url, stop } = await deployment.serve((_, response) => response.end('fresh'));
    deployment.name(url);
    await deployment.open({ routes: { '/a': { cacheMs: 1 } } });
    await deployment.discover('/a');
    expect(await (await deployment.ask('/a')).text()).toBe('fresh');
    await stop();
    expect(await (await deployment.ask('/a')).text()).toBe('fresh');
    expect((await deployment.ask('/a/never/asked/for')).status).toBeGreaterThanOrEqual(502);
  });

  it('never caches a failure', async () => {
    let status = 200;
    const { url } = await deployment.serve((_, response) =>
      response.writeHead(status).end(`${status}`),
    );
    deployment.name(url);
    await deployment.open({ routes: { '/a': { cacheMs: 1 } } });
    await deployment.discover('/a');
    expect(await (await deployment.ask('/a')).text()).toBe('200');
    status = 500;
    for (let i = 0; i < 3; i += 1) expect(await (await deployment.ask('/a')).text()).toBe('200');
  });
});

describe('a service with several backends', () => {
  it('loses no request when a backend dies', async () => {
    const [one, two] = [
      await deployment.serve((_, response) => response.end('one')),
      await deployment.serve((_, response) => response.end('two')),
    ];
    deployment.name(one.url, two.url);
    await deployment.open({ routes: { '/a': {} } });
    const ask = async (): Promise<string> => (await deployment.ask('/a')).text();
    const before = new Set([await ask(), await ask(), await ask(), await ask()]);
    expect(before).toEqual(new Set(['one', 'two']));
    await one.stop();
    for (let i = 0; i < 20; i += 1) expect(await ask()).toBe('two');
  });

  it('never retries a non-idempotent request', async () => {
    const asked: string[] = [];
    const breakOff = await deployment.serve((request) => {
      asked.push(request.method!);
      request.socket.destroy();
    });
    deployment.name(breakOff.url);
    await deployment.open({ routes: { '/a': {} } });
    expect((await deployment.ask('/a', { method: 'POST', body: 'order' })).status).toBe(502);
    expect(asked).toEqual(['POST']);
    expect((await deployment.ask('/a')).status).toBe(502);
    expect(asked).toEqual(['POST', 'GET', 'GET']);
  });

  it('follows changes to the services file, and ignores an invalid one', async () => {
    const old = await deployment.serve((_, response) => response.end('old'));
    const next = await deployment.serve((_, response) => response.end('next'));
    deployment.name(old.url);
    await deployment.open({ routes: { '/a': {} } });
    expect(await (await deployment.ask('/a')).text()).toBe('old');
    deployment.writeServices('{ "shop": ["http://127.0.0.1:70010"] }');
    await until(() => deployment.problems.length > 0);
    expect(deployment.problems[0]).toMatch(/services\.json: service 'shop': .* an address such as/);
    expect(await (await deployment.ask('/a')).text()).toBe('old');
    // A backend that is listed twice counts once.
    deployment.name(next.url, next.url);
    await until(async () => (await (await deployment.ask('/a')).text()) === 'next');
  });

  it('is reported if the services file omits it', async () => {
    deployment.name((await deployment.serve((_, response) => response.end())).url);
    await deployment.open({ routes: { '/a': {}, '/b': { service: 'constructor' } } });
    expect(deployment.problems).toEqual([
      expect.stringMatching(/'\/b': .* names no 'constructor'/),
    ]);
    expect((await deployment.ask('/b')).status).toBe(503);
  });

  it('fails fast once its breaker opens', async () => {
    const time = steadyTime();
    let asked = 0;
    const { url } = await deployment.serve((_, response) => {
      asked += 1;
      response.writeHead(503).end();
    });
    deployment.name(url);
    await deployment.open({ routes: { '/a': { public: true } } });
    // Without a key, because the rate limiter of a plan cannot start while the clock is stopped.
    const ask = () => deployment.ask('/a', { headers: { 'x-api-key': '' } });
    // The circuit would admit a trial after one second.
    time.speed = 0;
    for (let i = 0; i < 10; i += 1) await ask();
    const before = asked;
    const answer = await ask();
    expect([answer.status, answer.headers.get('retry-after')]).toEqual([503, '1']);
    expect(asked).toBe(before);
    const { breakers } = await (await deployment.askInside('/status')).json();
    expect(breakers['/a']).toEqual({ [url]: 'open' });
  });
});

it('a truncated response reaches the caller as an error', async () => {
  let breakOff = (): void => {};
  const { url } = await deployment.serve(({ socket }, response) => {
    response.write('half');
    breakOff = () => socket.destroy();
  });
  deployment.name(url);
  await deployment.open({ routes: { '/a': {} } });
  const answer = await deployment.ask('/a');
  expect(answer.status).toBe(200);
  breakOff();
  await expect(answer.text()).rejects.toThrow();
});

it('cancels the backend request when the caller disconnects', async () => {
  let [hasCome, hasLeft] = [false, false];
  const { url } = await deployment.serve((_, response) => {
    hasCome = true;
    response.once('close', () => {
      hasLeft = true;
    });
  });
  deployment.name(url);
  await deployment.open({ routes: { '/a': { timeoutMs: 60_000 } } });
  const leaving = new AbortController();
  const answer = deployment.ask('/a', { signal: leaving.signal });
  await until(() => hasCome);
  leaving.abort();
  await expect(answer).rejects.toThrow();
  await until(() => hasLeft);
});

it('rejects an oversized body, and forwards a smaller one intact', async () => {
  const { url } = await deployment.serve((request, response) => void request.pipe(response));
  deployment.name(url);
  await deployment.open({ routes: { '/a': {} } });
  const send = (bytes: number) => deployment.ask('/a', { method: 'POST', body: 'x'.repeat(bytes) });
  expect((await (await send(2 ** 20)).text()).length).toBe(2 ** 20);
  expect((await send(2 ** 20 + 1)).status).toBe(413);
});

it('keeps a connection usable after an oversized body', async () => {
  deployment.name((await deployment.serve((_, response) => response.end('served'))).url);
  await deployment.open({ routes: { '/a': {} } });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const send = (method: string, body: Buffer) =>
    new Promise<number>((resolve, reject) => {
      const options = { agent, method, headers: { 'x-api-key': 'ada' } };
      const asked = request(`${deployment.url}/a`, options, (answer) => {
        answer.resume().once('end', () => resolve(answer.statusCode!));
      });
      asked.once('error', reject).end(body);
    });
  expect(await send('POST', Buffer.alloc(2 ** 24))).toBe(413);
  expect(await send('GET', Buffer.alloc(0))).toBe(200);
  agent.destroy();
});

it('a draining gateway fails /ready first, and finishes requests in flight', async () => {
  let finish = (): void => {};
  const { url } = await deployment.serve((_, response) => {
    finish = () => response.end('done');
  });
  deployment.name(url);
  await deployment.open({ routes: { '/a': {} } });
  expect((await deployment.askInside('/ready')).status).toBe(200);
  const underWay = deployment.ask('/a');
  const arrived = finish;
  await until(() => finish !== arrived);
  const drained = deployment.drain(100);
  expect((await deployment.askInside('/ready')).status).toBe(503);
  expect((await deployment.askInside('/live')).status).toBe(200);
  await until(() =>
    deployment.ask('/a', { headers: { 'x-api-key': 'eve' } }).then(
      () => false,
      () => true,
    ),
  );
  finish();
  expect(await (await underWay).text()).toBe('done');
  await drained;
});

it('counts request outcomes by caller and route', async () => {
  steadyTime();
  deployment.name((await deployment.serve((_, response) => response.end())).url);
  const plan = { limit: 2, per: 'day' } as const;
  await deployment.open({ plan, routes: { '/a': { cacheMs: 60_000 } } });
  await deployment.discover('/a');
  for (let i = 0; i < 3; i += 1) await (await deployment.ask('/a')).text();
  const count = (outcome: string) => `{caller="ada",route="/a",outcome="${outcome}"} 1`;
  await until(async () =>
    (await (await deployment.askInside('/metrics')).text()).includes(count('limited')),
  );
  const text = await (await deployment.askInside('/metrics')).text();
  for (const outcome of ['admitted', 'cached']) expect(text).toContain(count(outcome));
});
