/** A hung backend delays a GET by seconds, and a slow GET still succeeds. */
import type { ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { RouteSettings } from '../../src/index.ts';
import { backend, open, send, settingsFor } from '../support/fixtures.ts';

/** A gateway with the default timeout, whose backends answer when the test says so. */
async function start(count: number, route: Partial<RouteSettings> = {}) {
  const asked: ServerResponse[] = [];
  const backends = await Promise.all(
    Array.from({ length: count }, () => backend((_, response) => asked.push(response))),
  );
  const routes = { '/': { service: 'shop', public: true, ...route } };
  const { url } = await open(settingsFor({ backends, healthCheck: false }, {}, { routes }));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => {
    vi.useRealTimers();
    for (const response of asked) response.destroy();
  });
  const arrival = async (requests: number): Promise<void> => {
    while (asked.length < requests) await nextTurn();
  };
  return { url, asked, arrival };
}

it.each([0, 1, 2])(
  'a GET goes to three backends, and the answer of number %i wins',
  async (winner) => {
    const { url, asked, arrival } = await start(3);
    const answer = send(url);
    for (const requests of [1, 2, 3]) {
      await arrival(requests);
      await vi.advanceTimersByTimeAsync(2_000);
    }
    asked[winner]!.end('page');
    expect((await answer).body).toBe('page');
    expect(new Set(asked.map(({ req }) => req.headers.host)).size).toBe(3);
  },
);

it.each(['503', '410', '302', 'a reset'])(
  '%s from the second backend does not fail a slow GET',
  async (failure) => {
    const { url, asked, arrival } = await start(2);
    const answer = send(url);
    await arrival(1);
    await vi.advanceTimersByTimeAsync(2_000);
    await arrival(2);
    if (failure === 'a reset') asked[1]!.destroy();
    else asked[1]!.writeHead(Number(failure)).end();
    for (let turn = 0; turn < 20; turn += 1) await nextTurn();
    await vi.advanceTimersByTimeAsync(20_000);
    asked[0]!.end('report');
    expect([(await answer).body, asked.length]).toEqual(['report', 2]);
  },
);

it.each([
  ['answers 302', 302],
  ['answers 503', 404],
  ['hangs', 404],
])('after a 404 from the second backend, a GET whose first %s gets %i', async (first, status) => {
  const { url, asked, arrival } = await start(3);
  const answer = send(url);
  await arrival(1);
  await vi.advanceTimersByTimeAsync(2_000);
  await arrival(2);
  await new Promise<void>((resolve) => asked[1]!.writeHead(404).end(resolve));
  for (let turn = 0; turn < 20; turn += 1) await nextTurn();
  if (first === 'hangs') await vi.advanceTimersByTimeAsync(28_000);
  else asked[0]!.writeHead(Number(first.slice(-3))).end();
  expect([(await answer).status, asked.length]).toEqual([status, 2]);
});

it.each<[string, Partial<RouteSettings>]>([
  ['POST', {}],
  ['PUT', {}],
  ['GET', { attempts: 1 }],
  ['GET', { timeoutMs: 60_000 }],
  ['GET', { retry: { afterTimeout: false } }],
  ['GET', { retry: { hedgeAfterMs: false } }],
])('a %s with %j is not hedged', async (method, route) => {
  const { url, asked, arrival } = await start(2, route);
  const answer = send(url, { method });
  await arrival(1);
  await vi.advanceTimersByTimeAsync(25_000);
  for (let turn = 0; turn < 20; turn += 1) await nextTurn();
  asked[0]!.end('done');
  expect([(await answer).body, asked.length]).toEqual(['done', 1]);
});

it('a request does not fail while a backend is untried', async () => {
  let asked = 0;
  const serve = () => backend((_, response) => response.writeHead(++asked < 3 ? 503 : 200).end());
  const { url } = await open(settingsFor([await serve(), await serve(), await serve()]));
  expect([(await send(url)).status, asked]).toEqual([200, 3]);
});
