/** A hung backend delays a GET by seconds, a slow GET still succeeds, and copies do no harm. */
import { once } from 'node:events';
import { Agent, type ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { RouteSettings } from '../../src/index.ts';
import { backend, open, type Received, send, settingsFor } from '../support/fixtures.ts';

/** A gateway that hedges after 2 s, with the default timeout, whose backends answer when the test says so. */
async function start(count: number, route: Partial<RouteSettings> = {}) {
  const asked: ServerResponse[] = [];
  const backends = await Promise.all(
    Array.from({ length: count }, () => backend((_, response) => asked.push(response))),
  );
  const routes = {
    '/': { service: 'shop', public: true, retry: { hedgeAfterMs: 2_000 }, ...route },
  };
  const { url } = await open(settingsFor({ backends, healthCheck: false }, {}, { routes }));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => {
    vi.useRealTimers();
    for (const response of asked) response.destroy();
  });
  const arrival = async (requests: number): Promise<void> => {
    while (asked.length < requests) await nextTurn();
  };
  /** Advances the time, and then lets the requests that this has caused reach the backends. */
  const pass = async (ms: number): Promise<void> => {
    await vi.advanceTimersByTimeAsync(ms);
    for (let turn = 0; turn < 30; turn += 1) await nextTurn();
  };
  return { url, asked, arrival, pass };
}

/** A GET whose connection stays open afterwards, so that its end cancels no attempt. */
function sendKeptAlive(url: string): Promise<Received> {
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  return send(url, { agent });
}

it.each([0, 1])('a slow GET is copied once, and the answer of number %i wins', async (winner) => {
  const { url, asked, arrival, pass } = await start(3);
  const answer = send(url);
  await arrival(1);
  await pass(2_000);
  await arrival(2);
  await pass(20_000);
  asked[winner]!.end('page');
  expect((await answer).body).toBe('page');
  expect([asked.length, new Set(asked.map(({ req }) => req.headers.host)).size]).toEqual([2, 2]);
});

it('a copy is cancelled when its original answers', async () => {
  const { url, asked, arrival, pass } = await start(2);
  const answer = sendKeptAlive(url);
  await arrival(1);
  await pass(2_000);
  await arrival(2);
  const closed = once(asked[1]!, 'close');
  asked[0]!.end('report');
  await closed;
  expect((await answer).body).toBe('report');
});

it.each([
  ['the originals answer first', [0]],
  ['one event answers both', [1, 0]],
])('copying stops on a route where %s, but for a probe a minute', async (_, order) => {
  const { url, asked, arrival, pass } = await start(2);
  const poll = async (): Promise<number> => {
    const answer = sendKeptAlive(url);
    await arrival(1);
    await pass(2_000);
    for (const index of order) asked[index]?.end();
    asked[0]!.end();
    await answer;
    await pass(0);
    return asked.splice(0).length - 1;
  };
  const copies: number[] = [];
  for (let count = 0; count < 6; count += 1) copies.push(await poll());
  await pass(60_000);
  expect([...copies, await poll(), await poll()]).toEqual([1, 1, 1, 0, 0, 0, 1, 0]);
});

it('all requests that a hung backend holds are answered long before their timeout', async () => {
  const { url, asked, arrival, pass } = await start(2);
  let answered = 0;
  const answers = Array.from({ length: 60 }, () => send(url).then(() => (answered += 1)));
  await arrival(60);
  const hung = asked[0]!.req.headers.host;
  for (let elapsedMs = 0; elapsedMs < 10_000; elapsedMs += 200) {
    for (const response of asked) if (response.req.headers.host !== hung) response.end();
    await pass(0);
    await pass(200);
  }
  expect(answered).toBe(60);
  await Promise.all(answers);
});

it('a backend without spare slots gets no copy', async () => {
  const { url, asked, arrival, pass } = await start(2, { maxConcurrent: 4 });
  const answers = Array.from({ length: 6 }, () => send(url));
  await arrival(6);
  await pass(10_000);
  expect(asked).toHaveLength(6);
  for (const response of asked) response.end();
  await Promise.all(answers);
});

it('a request evicts a copy, whose own request is still retried on that backend', async () => {
  const { url, asked, arrival, pass } = await start(2, { maxConcurrent: 1 });
  const slow = send(url);
  await arrival(1);
  await pass(2_000);
  await arrival(2);
  const evicted = once(asked[1]!, 'close');
  const message = send(url, { method: 'POST' });
  await Promise.all([evicted, arrival(3)]);
  asked[2]!.end('sent');
  expect((await message).body).toBe('sent');
  await pass(28_000);
  await pass(1_000);
  await arrival(4);
  asked[3]!.end('retried');
  expect([(await slow).body, asked.length]).toEqual(['retried', 4]);
});

it('a copy whose original has failed is not evicted', async () => {
  const { url, asked, arrival, pass } = await start(2, { maxConcurrent: 1 });
  const slow = send(url);
  await arrival(1);
  await pass(2_000);
  await arrival(2);
  asked[0]!.destroy();
  await pass(0);
  const message = send(url, { method: 'POST' });
  await arrival(3);
  asked[1]!.end('page');
  asked[2]!.end('sent');
  expect([(await slow).body, (await message).body]).toEqual(['page', 'sent']);
});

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
  ['GET', { retry: {} }],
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
