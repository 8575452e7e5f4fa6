import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { BackendClient } from '../../src/backends/backend.ts';
import { NO_BODY } from '../../src/http/exchange.ts';
import type { AccessRecord } from '../../src/index.ts';
import { until } from '../support/deployment.ts';
import { backend, open, send, settingsFor } from '../support/fixtures.ts';

const LARGE = Buffer.alloc(12 * 2 ** 20);
const OPTIONS = { priority: 'normal', signal: new AbortController().signal } as const;

function fakeTimeouts(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
}

async function lengthOf(body: AsyncIterable<Buffer>): Promise<number> {
  let length = 0;
  for await (const chunk of body) length += chunk.length;
  return length;
}

it.each([1, 2])('failing URLs do not take %i backends away from the others', async (count) => {
  const start = () =>
    backend(({ url }, response) =>
      response.writeHead(url!.startsWith('/weather') ? 503 : 200).end(),
    );
  const backends = await Promise.all(Array.from({ length: count }, start));
  const breaker = { minimumCalls: 2, openMs: 600_000, windowMs: 600_000 };
  const gateway = await open(settingsFor({ backends, healthCheck: false }, { breaker }));
  const isOpen = () => Object.values(gateway.status().breakers['/']!).every((it) => it === 'open');
  for (let city = 0; !isOpen(); city += 1) await send(`${gateway.url}/weather/${city}`);
  expect((await send(`${gateway.url}/page`)).status).toBe(200);
  expect((await send(`${gateway.url}/weather/0`)).body).toContain('the service is down');
});

it.each([
  [{}, 503, 2],
  [{ attempts: 4 }, 503, 4],
  [{ retry: { statuses: [] } }, 503, 1],
  [{ retry: { statuses: [500] } }, 500, 2],
])('with %j, a request that gets %i is sent %i times', async (route, status, expected) => {
  let asked = 0;
  const address = await backend((_, response) => response.writeHead(status).end(String(++asked)));
  const { url } = await open(settingsFor([address], route));
  expect(await send(url)).toMatchObject({ status, body: String(expected) });
});

it('by default a GET may take 25 s, and is sent once', async () => {
  const answers: (() => void)[] = [];
  const backends = [await backend((_, response) => answers.push(() => response.end('report')))];
  const routes = { '/': { service: 'shop', public: true } };
  const { url } = await open(settingsFor({ backends, healthCheck: false }, {}, { routes }));
  fakeTimeouts();
  const answer = send(url);
  while (answers.length === 0) await nextTurn();
  await vi.advanceTimersByTimeAsync(25_000);
  answers[0]!();
  expect([(await answer).body, answers.length]).toEqual(['report', 1]);
});

it('a write invalidates a cached page only if it reached the service', async () => {
  const backends = [
    await backend(({ method, socket }, response) => {
      if (method === 'GET') response.setHeader('cache-control', 'max-age=600').end();
      else socket.destroy();
    }),
  ];
  const gateway = await open(settingsFor({ backends, healthCheck: false }, { cache: {} }));
  const write = async (shop: string[]) => {
    await gateway.reload(settingsFor({ backends: shop, healthCheck: false }, { cache: {} }));
    return [(await send(gateway.url, { method: 'POST' })).status, gateway.cacheStatus().responses];
  };
  await send(gateway.url);
  expect(await write([])).toEqual([503, 1]);
  expect(await write(backends)).toEqual([502, 0]);
});

it('a fallback request that is shed gets 429, which its client repeats', async () => {
  const answers: (() => void)[] = [];
  const address = await backend((_, response) => answers.push(() => response.end()));
  const { url } = await open(settingsFor([address], { maxConcurrent: 1 }));
  const busy = send(url);
  await until(() => answers.length === 1);
  expect((await send(`${url}/?ds_fallback=key`, { method: 'POST' })).status).toBe(429);
  answers[0]!();
  await busy;
});

it.each(['keep-alive', 'close'])(
  'a reader that pauses for minutes gets the whole body: %s',
  async (connection) => {
    const address = await backend((_, response) =>
      response.setHeader('connection', connection).end(LARGE),
    );
    const client = new BackendClient();
    onTestFinished(() => client.close());
    fakeTimeouts();
    const request = { method: 'GET', path: '/', headers: {}, body: NO_BODY };
    const { body } = await client.ask({ address }, request, OPTIONS, 1_000);
    if (Buffer.isBuffer(body)) throw new Error('a large body must be a stream');
    while (body.readableLength < body.readableHighWaterMark) await nextTurn();
    await vi.advanceTimersByTimeAsync(300_000);
    expect(await lengthOf(body)).toBe(LARGE.length);
  },
);

describe('the log', () => {
  it('has a record of each request, and the cause of a 502', async () => {
    const address = await backend(({ url, socket }, response) => {
      if (url === '/broken') socket.destroy();
      else response.end('page');
    });
    const records: AccessRecord[] = [];
    const problems: string[] = [];
    const options = {
      onAccess: (it: AccessRecord) => records.push(it),
      onProblem: (it: string) => problems.push(it),
    };
    const { url } = await open(settingsFor({ backends: [address], healthCheck: false }), options);
    await send(`${url}/a?b`, { headers: { host: 'shop.test', 'x-forwarded-for': 'forged' } });
    await send(`${url}/broken`, { headers: { 'x-request-id': 'r-7' } });
    expect(records).toMatchObject([
      {
        address: '127.0.0.1',
        host: 'shop.test',
        target: '/a',
        status: 200,
        bytes: 4,
        backend: address,
      },
      { id: 'r-7', status: 502, outcome: 'broken', error: 'other side closed' },
    ]);
    expect(problems).toEqual([`route '/': request r-7 to ${address} got 502: other side closed`]);
  });

  it('is printed as JSON with accessLog', async () => {
    const printed = vi.spyOn(console, 'log').mockImplementation(() => {});
    onTestFinished(() => printed.mockRestore());
    const { url } = await open(settingsFor([await backend('page')], {}, { accessLog: true }));
    await send(url);
    expect(JSON.parse(printed.mock.calls[0]![0])).toMatchObject({ method: 'GET', status: 200 });
  });
});

it('idle connections close after the keep-alive settings', async () => {
  let openSockets = 0;
  const backends = [
    await backend(({ socket }, response) => {
      openSockets += 1;
      socket.once('end', () => (openSockets -= 1));
      response.setHeader('keep-alive', 'timeout=600').end();
    }),
  ];
  const more = { keepAliveTimeoutMs: 7_000, backendKeepAliveMs: 1 };
  const { url } = await open(settingsFor({ backends, healthCheck: false }, {}, more));
  const { lines } = await send(url, { headers: { connection: 'keep-alive' } });
  expect(lines).toContain('keep-alive: timeout=7');
  await until(() => openSockets === 0);
});
