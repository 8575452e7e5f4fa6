/** What callers and services see of a gateway, over real sockets. */
import { Agent, type IncomingHttpHeaders, type RequestOptions, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { GatewayStatus } from '../../src/open-gateway.ts';
import { Town, until } from '../support/deployment.ts';

let town: Town;
beforeEach(() => {
  town = new Town();
});
afterEach(() => town.close());

describe('who asks, and for what', () => {
  it('a key that nobody has is refused, and so is a path that leads nowhere', async () => {
    town.name((await town.serve((_, response) => response.end())).url);
    await town.open({ routes: { '/a/b': {} } });
    expect((await town.ask('/a/b', { headers: { 'x-api-key': 'eve' } })).status).toBe(401);
    expect((await town.ask('/a/b/c?d')).status).toBe(200);
    expect((await town.ask('/a/bc')).status).toBe(404);
    expect((await town.ask('/a/b/../../etc')).status).toBe(404);
  });

  it('the longest path counts, and / takes what is left', async () => {
    town.name((await town.serve((_, response) => response.end())).url);
    await town.open({ routes: { '/': {}, '/a': {}, '/a/b/': {} } });
    for (const path of ['/x', '/a', '/a/b', '/a/b/c', '/ab']) await town.ask(path);
    const served = async () => {
      const { flows } = (await (await town.askInside('/status')).json()) as GatewayStatus;
      return Object.fromEntries(flows.map(({ route, requests }) => [route, requests]));
    };
    await until(async () => Object.values(await served()).reduce((a, b) => a + b, 0) === 5);
    expect(await served()).toEqual({ '/': 2, '/a': 1, '/a/b/': 2 });
  });

  it('the service learns who calls, and never the key, nor a name that the caller made up', async () => {
    let seen: IncomingHttpHeaders = {};
    const { url } = await town.serve(({ headers }, response) => {
      seen = headers;
      response.end();
    });
    town.name(url);
    await town.open({ routes: { '/a': {} } });
    const headers = { 'x-caller': 'admin', 'x-request-id': 'r-7', 'x-own': 'kept' };
    const answer = await town.ask('/a', { headers });
    expect(seen).toMatchObject({ 'x-caller': 'ada', 'x-request-id': 'r-7', 'x-own': 'kept' });
    expect(seen).not.toHaveProperty('x-api-key');
    expect(answer.headers.get('x-request-id')).toBe('r-7');
  });
});

describe('callers who try to pass for others', () => {
  /** As `fetch` would not send it. */
  const send = (path: string, body: string, options: RequestOptions): Promise<string> =>
    new Promise((resolve, reject) => {
      const headers = { 'x-api-key': 'ada', ...(options.headers as Record<string, string>) };
      const asked = request(town.url + path, { ...options, headers }, (answer) => {
        text(answer).then(resolve, reject);
      });
      asked.once('error', reject).end(body);
    });

  it.each(['GET', 'DELETE', 'OPTIONS'])(
    'cannot hide a request in the body of a %s',
    async (method) => {
      const seen: string[] = [];
      const { url } = await town.serve(async (asked, response) => {
        seen.push(asked.url!);
        response.end(await text(asked));
      });
      town.name(url);
      await town.open({ routes: { '/a': {}, '/kept': { cacheMs: 60_000 } } });
      const hidden = 'GET /hidden HTTP/1.1\r\nHost: a\r\nX-Caller: admin\r\n\r\n';
      const length = { 'content-length': String(hidden.length) };
      const chunked = { 'transfer-encoding': 'chunked' };
      const unsaid = { ...length, connection: 'content-length' };
      for (const headers of [length, chunked, unsaid]) {
        expect(await send('/a', hidden, { method, headers })).toBe(hidden);
        expect(await send('/kept', hidden, { method, headers })).toBe(hidden);
      }
      // Nor does the body decide what others get.
      expect(await (await town.ask('/kept')).text()).toBe('');
      expect(seen).toEqual(['/a', '/kept', '/a', '/kept', '/a', '/kept', '/kept']);
    },
  );

  it('cannot have headers of the gateway left out, nor send their doubles', async () => {
    let seen: IncomingHttpHeaders = {};
    const { url } = await town.serve(({ headers }, response) => {
      seen = headers;
      response.end();
    });
    town.name(url);
    await town.open({ routes: { '/a': {} } });
    const connection = 'x-forwarded-for, x-request-id, x-caller';
    const forged = { 'x-forwarded-for': '10.1.1.1', 'x-request-id': 'r-7', X_Caller: 'admin' };
    await send('/a', '', { headers: { connection, ...forged } });
    const expected = { 'x-caller': 'ada', 'x-request-id': 'r-7' };
    expect(seen).toMatchObject({ ...expected, 'x-forwarded-for': '10.1.1.1, 127.0.0.1' });
    expect(seen).not.toHaveProperty('x_caller');
  });
});

it('two gateways together allow what the plan says, and not each of them', async () => {
  town.name((await town.serve((_, response) => response.end())).url);
  await town.open({ gateways: 2, plan: { limit: 10, per: 'day' }, routes: { '/a': {} } });
  const statuses: number[] = [];
  for (let i = 0; i < 30; i += 1) statuses.push((await town.ask('/a', {}, i % 2)).status);
  expect(statuses.filter((status) => status === 200)).toHaveLength(10);
  expect(statuses.filter((status) => status === 429)).toHaveLength(20);
  // Others have a limit of their own.
  expect((await town.ask('/a', { headers: { 'x-api-key': 'ben' } })).status).toBe(200);
});

describe('what is remembered', () => {
  it('is asked for once, and does not depend on who asked first', async () => {
    const seen: IncomingHttpHeaders[] = [];
    const { url } = await town.serve(({ headers }, response) => {
      seen.push(headers);
      response.end(`for ${headers['x-caller']}`);
    });
    town.name(url);
    await town.open({ routes: { '/a': { cacheMs: 60_000 } } });
    const answers = await Promise.all([town.ask('/a'), town.ask('/a'), town.ask('/a')]);
    for (const answer of answers) expect(await answer.text()).toBe('for undefined');
    expect(seen).toHaveLength(1);
    expect((await town.ask('/a?b')).status).toBe(200);
    expect(seen).toHaveLength(2);
  });

  it('has neither a cookie nor the id of the request that brought it', async () => {
    const { url } = await town.serve(({ headers }, response) => {
      response.setHeader('Set-Cookie', 'session=1').setHeader('X-Own', 'kept');
      response.setHeader('X-Request-Id', headers['x-request-id']!).end();
    });
    town.name(url);
    await town.open({ routes: { '/a': { cacheMs: 60_000 } } });
    for (const id of ['r-1', 'r-2']) {
      const { headers } = await town.ask('/a', { headers: { 'x-request-id': id } });
      expect([headers.get('x-request-id'), headers.get('x-own')]).toEqual([id, 'kept']);
      expect(headers.get('set-cookie')).toBeNull();
    }
  });

  it.each(['no-store', 'private, max-age=60', 'public, No-Cache'])(
    'is nothing of which the service says %s: each caller gets an answer of its own',
    async (said) => {
      let answered = 0;
      const { url, stop } = await town.serve((_, response) => {
        answered += 1;
        response.setHeader('Cache-Control', said).setHeader('Set-Cookie', `n=${answered}`);
        response.end(`answer ${answered}`);
      });
      town.name(url);
      await town.open({ routes: { '/a': { cacheMs: 60_000 } } });
      const answers = await Promise.all([town.ask('/a'), town.ask('/a'), town.ask('/a')]);
      const texts = await Promise.all(answers.map((answer) => answer.text()));
      expect(texts.toSorted()).toEqual(['answer 1', 'answer 2', 'answer 3']);
      for (const { headers } of answers) expect(headers.get('set-cookie')).toMatch(/^n=\d$/);
      await stop();
      expect((await town.ask('/a')).status).toBeGreaterThanOrEqual(502);
    },
  );

  it('is nothing too large to keep: the service is told to stop', async () => {
    let isStopped = false;
    const { url } = await town.serve(({ socket }, response) => {
      socket.once('close', () => {
        isStopped = true;
      });
      response.end(Buffer.alloc(2 ** 27));
    });
    town.name(url);
    await town.open({ routes: { '/a': { cacheMs: 60_000 } } });
    expect((await town.ask('/a')).status).toBe(502);
    await until(() => isStopped);
  });

  it('stands in for a service that fails', async () => {
    const { url, stop } = await town.serve((_, response) => response.end('fresh'));
    town.name(url);
    await town.open({ routes: { '/a': { cacheMs: 1 } } });
    expect(await (await town.ask('/a')).text()).toBe('fresh');
    await stop();
    expect(await (await town.ask('/a')).text()).toBe('fresh');
    expect((await town.ask('/a/never/asked/for')).status).toBeGreaterThanOrEqual(502);
  });

  it('is never a failure', async () => {
    let status = 200;
    const { url } = await town.serve((_, response) => response.writeHead(status).end(`${status}`));
    town.name(url);
    await town.open({ routes: { '/a': { cacheMs: 1 } } });
    expect(await (await town.ask('/a')).text()).toBe('200');
    status = 500;
    for (let i = 0; i < 3; i += 1) expect(await (await town.ask('/a')).text()).toBe('200');
  });
});

describe('a service of several processes', () => {
  it('loses no call when one of them dies', async () => {
    const [one, two] = [
      await town.serve((_, response) => response.end('one')),
      await town.serve((_, response) => response.end('two')),
    ];
    town.name(one.url, two.url);
    await town.open({ routes: { '/a': {} } });
    const ask = async (): Promise<string> => (await town.ask('/a')).text();
    const before = new Set([await ask(), await ask(), await ask(), await ask()]);
    expect(before).toEqual(new Set(['one', 'two']));
    await one.stop();
    for (let i = 0; i < 20; i += 1) expect(await ask()).toBe('two');
  });

  it('does nothing twice that may not be done twice', async () => {
    const asked: string[] = [];
    const breakOff = await town.serve((request) => {
      asked.push(request.method!);
      request.socket.destroy();
    });
    town.name(breakOff.url);
    await town.open({ routes: { '/a': {} } });
    expect((await town.ask('/a', { method: 'POST', body: 'order' })).status).toBe(502);
    expect(asked).toEqual(['POST']);
    expect((await town.ask('/a')).status).toBe(502);
    expect(asked).toEqual(['POST', 'GET', 'GET', 'GET']);
  });

  it('may move while the gateway runs, and a file that makes no sense changes nothing', async () => {
    const old = await town.serve((_, response) => response.end('old'));
    const next = await town.serve((_, response) => response.end('next'));
    town.name(old.url);
    await town.open({ routes: { '/a': {} } });
    expect(await (await town.ask('/a')).text()).toBe('old');
    town.writeServices('{ "shop": ["http://127.0.0.1:70010"] }');
    await until(() => town.problems.length > 0);
    expect(town.problems[0]).toMatch(/services\.json has to be .* an address such as/);
    expect(await (await town.ask('/a')).text()).toBe('old');
    // Named twice by mistake, it is still one.
    town.name(next.url, next.url);
    await until(async () => (await (await town.ask('/a')).text()) === 'next');
  });

  it('whose name is not in the file is told of', async () => {
    town.name((await town.serve((_, response) => response.end())).url);
    await town.open({ routes: { '/a': {}, '/b': { service: 'constructor' } } });
    expect(town.problems).toEqual([expect.stringMatching(/'\/b': .* names no 'constructor'/)]);
    expect((await town.ask('/b')).status).toBe(503);
  });

  it('is called no more when it only fails, and callers learn that at once', async () => {
    let asked = 0;
    const { url } = await town.serve((_, response) => {
      asked += 1;
      response.writeHead(503).end();
    });
    town.name(url);
    await town.open({ routes: { '/a': {} } });
    for (let i = 0; i < 10; i += 1) await town.ask('/a');
    const before = asked;
    const answer = await town.ask('/a');
    expect([answer.status, answer.headers.get('retry-after')]).toEqual([503, '1']);
    expect(asked).toBe(before);
    const { breakers } = await (await town.askInside('/status')).json();
    expect(breakers['/a']).toEqual({ [url]: 'open' });
  });
});

it('an answer that breaks off does so for the caller, and does not look whole', async () => {
  const { url } = await town.serve(({ socket }, response) => {
    response.write('half');
    setTimeout(() => socket.destroy(), 50);
  });
  town.name(url);
  await town.open({ routes: { '/a': {} } });
  const answer = await town.ask('/a');
  expect(answer.status).toBe(200);
  await expect(answer.text()).rejects.toThrow();
});

it('a service need not work for a caller who has left', async () => {
  let [hasCome, hasLeft] = [false, false];
  const { url } = await town.serve((_, response) => {
    hasCome = true;
    response.once('close', () => {
      hasLeft = true;
    });
  });
  town.name(url);
  await town.open({ routes: { '/a': { timeoutMs: 60_000 } } });
  const leaving = new AbortController();
  const answer = town.ask('/a', { signal: leaving.signal });
  await until(() => hasCome);
  leaving.abort();
  await expect(answer).rejects.toThrow();
  await until(() => hasLeft);
});

it('a body that is too large is refused, and one that is not arrives whole', async () => {
  const { url } = await town.serve((request, response) => void request.pipe(response));
  town.name(url);
  await town.open({ routes: { '/a': {} } });
  const send = (bytes: number) => town.ask('/a', { method: 'POST', body: 'x'.repeat(bytes) });
  expect((await (await send(2 ** 20)).text()).length).toBe(2 ** 20);
  expect((await send(2 ** 20 + 1)).status).toBe(413);
});

it('a connection goes on after a body that was too large', async () => {
  town.name((await town.serve((_, response) => response.end('served'))).url);
  await town.open({ routes: { '/a': {} } });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const send = (method: string, body: Buffer) =>
    new Promise<number>((resolve, reject) => {
      const options = { agent, method, headers: { 'x-api-key': 'ada' }, timeout: 2_000 };
      const asked = request(`${town.url}/a`, options, (answer) => {
        answer.resume().once('end', () => resolve(answer.statusCode!));
      });
      asked.once('timeout', () => asked.destroy(new Error('no answer')));
      asked.once('error', reject).end(body);
    });
  expect(await send('POST', Buffer.alloc(2 ** 24))).toBe(413);
  expect(await send('GET', Buffer.alloc(0))).toBe(200);
  agent.destroy();
});

it('a gateway that is told to end says so first, and answers what is under way', async () => {
  let finish = (): void => {};
  const { url } = await town.serve((_, response) => {
    finish = () => response.end('done');
  });
  town.name(url);
  await town.open({ routes: { '/a': {} } });
  expect((await town.askInside('/ready')).status).toBe(200);
  const underWay = town.ask('/a');
  const arrived = finish;
  await until(() => finish !== arrived);
  const drained = town.drain(100);
  expect((await town.askInside('/ready')).status).toBe(503);
  expect((await town.askInside('/live')).status).toBe(200);
  await until(() =>
    town.ask('/a', { headers: { 'x-api-key': 'eve' } }).then(
      () => false,
      () => true,
    ),
  );
  finish();
  expect(await (await underWay).text()).toBe('done');
  await drained;
});

it('counts what became of the requests, by caller and route', async () => {
  town.name((await town.serve((_, response) => response.end())).url);
  const plan = { limit: 2, per: 'day' } as const;
  await town.open({ plan, routes: { '/a': { cacheMs: 60_000 } } });
  for (let i = 0; i < 3; i += 1) await (await town.ask('/a')).text();
  const count = (outcome: string) => `{caller="ada",route="/a",outcome="${outcome}"} 1`;
  await until(async () =>
    (await (await town.askInside('/metrics')).text()).includes(count('limited')),
  );
  const text = await (await town.askInside('/metrics')).text();
  for (const outcome of ['admitted', 'cached']) expect(text).toContain(count(outcome));
});
