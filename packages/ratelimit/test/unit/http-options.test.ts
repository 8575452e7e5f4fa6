/** The middleware's callbacks, and its behavior under each framework's own settings. */
import { ManualClock } from '@ds/clock/memory';
import express from 'express';
import fastify from 'fastify';
import { Hono } from 'hono';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  addressKey,
  type GateOptions,
  type RequestLimit,
  rateLimit,
  rateLimitFastify,
  rateLimitFetch,
  rateLimitHono,
} from '../../src/http.ts';
import { RateLimiter } from '../../src/index.ts';
import { nextTokenMs } from '../../src/next-quota.ts';
import { readPolicy } from '../../src/policy.ts';
import { closing, listen, listenFetch } from '../servers.ts';

const limit = { limit: 2, per: 'hour' } as const;
const key = async (): Promise<string> => 'a';

/** Each server responds to `/404` with status 404, and so on. */
type Start = (
  by: RequestLimit<object>,
  options: GateOptions<object>,
  trust?: string | true | ((address: string, hop: number) => boolean),
) => Promise<string>;
const respond = ({ url }: Request): Response =>
  new Response('served', { status: Number(url.slice(-3)) });
const servers = {
  Express: (by, options, trust) => {
    const app = express()
      .set('env', 'test')
      .set('trust proxy', trust ?? false)
      .use(rateLimit(by, options));
    return listen(app.use(({ url }, response) => void response.sendStatus(Number(url.slice(1)))));
  },
  Fastify: (by, options, trust) => {
    const app = fastify({ trustProxy: trust ?? false });
    app.addHook('onRequest', rateLimitFastify(by, options));
    app.get('/*', ({ url }, reply) => reply.code(Number(url.slice(1))).send('served'));
    closing.push(() => app.close());
    return app.listen({ host: '127.0.0.1', port: 0 });
  },
  'a fetch handler': (by, options) => listenFetch(rateLimitFetch(respond, by, options)),
  Hono: (by, options) => {
    const app = new Hono()
      .onError((_, context) => context.text('failed', 500))
      .use(rateLimitHono(by, options));
    return listenFetch(app.get('/*', ({ req }) => respond(req.raw)).fetch);
  },
} satisfies Record<string, Start>;

async function statuses(url: string, ...paths: number[]): Promise<number[]> {
  const all: number[] = [];
  for (const path of paths) all.push((await fetch(`${url}/${path}`)).status);
  return all;
}

describe.each(Object.entries<Start>(servers))('in front of %s', (_, start) => {
  it('an asynchronous key is limited, and every response has the headers once', async () => {
    const url = await start({ ...limit, clock: new ManualClock() }, { key });
    const headers = [];
    for (let i = 0; i < 3; i += 1)
      headers.push((await fetch(`${url}/200`)).headers.get('ratelimit'));
    expect(headers).toEqual([1, 0, 0].map((left) => `"default";r=${left};t=1800`));
  });

  it('a limit chosen per request keeps its counts', async () => {
    const limits = [1, 2, 1, 2, 2];
    const url = await start(async () => ({ limit: limits.shift()!, per: 'hour' }), { key });
    expect(await statuses(url, 200, 200, 200, 200, 200)).toEqual([200, 200, 429, 200, 429]);
  });

  it.each([
    ['failed', 200, 401],
    ['successful', 500, 200],
  ] as const)('only %s requests count', async (count, free, counted) => {
    const url = await start(limit, { key, count });
    const paths = [free, free, free, counted, free, counted];
    expect(await statuses(url, ...paths, free)).toEqual([...paths, 429]);
  });

  it('a custom denial keeps Retry-After', async () => {
    const deniedResponse: GateOptions<object>['deniedResponse'] = async (_, { remaining }) => ({
      status: 403,
      headers: { 'cache-control': 'private' },
      body: { remaining },
    });
    const url = await start({ ...limit, clock: new ManualClock() }, { key, deniedResponse });
    await statuses(url, 200, 200);
    const denied = await fetch(`${url}/200`);
    expect([denied.status, await denied.json()]).toEqual([403, { remaining: 0 }]);
    expect(Object.fromEntries(denied.headers)).toMatchObject({
      'cache-control': 'private',
      'content-type': expect.stringMatching('application/json'),
      'retry-after': '1800',
    });
  });

  it('an invalid custom denial or chosen limit admits no request', async () => {
    for (const custom of [undefined, { status: 204 }, { headers: { a: 'b\r\nc: d' } }]) {
      const url = await start(limit, { key, cost: () => 3, deniedResponse: () => custom as never });
      expect(await statuses(url, 200)).toEqual([500]);
    }
    expect(await statuses(await start(() => undefined as never, { key }), 200)).toEqual([500]);
  });
});

describe.each([
  ['Express', servers.Express],
  ['Fastify', servers.Fastify],
])('the proxy setting of %s', (_, start) => {
  it.each([
    ['loopback', {}, 200, []],
    [true, {}, 200, []],
    [undefined, {}, 429, ['share one limit']],
    [true, { trustedProxies: 0 }, 429, []],
  ] as const)('%s with %j', async (trust, options, second, warnings) => {
    const warn = vi
      .spyOn(console, 'warn')
      .mockClear()
      .mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const url = await start({ limit: 1, per: 'hour' }, options, trust);
    const from = async (address: string) =>
      (await fetch(`${url}/200`, { headers: { 'x-forwarded-for': address } })).status;
    expect([await from('192.0.2.1'), await from('192.0.2.2')]).toEqual([200, second]);
    expect(warn.mock.calls).toEqual(warnings.map((text) => [expect.stringContaining(text)]));
  });

  it.each([2, 3, 10])('%i trusted hops tell the clients behind them apart', async (hops) => {
    const url = await start({ limit: 1, per: 'hour' }, {}, (_, hop) => hop < hops);
    const from = async (address: string) => {
      const headers = { 'x-forwarded-for': address + ', 10.0.0.1'.repeat(hops - 1) };
      return (await fetch(`${url}/200`, { headers })).status;
    };
    expect(await from('192.0.2.1')).toBe(200);
    expect(await from('192.0.2.2')).toBe(200);
    expect(await from('198.51.100.1, 192.0.2.2')).toBe(429);
  });

  it('true means one proxy', async () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const url = await start({ limit: 1, per: 'hour' }, {}, true);
    const from = async (addresses: string) =>
      (await fetch(`${url}/200`, { headers: { 'x-forwarded-for': addresses } })).status;
    expect(await from('10.0.0.1, 192.0.2.1')).toBe(200);
    expect(await from('10.0.0.2, 192.0.2.1')).toBe(429);
    expect(await from('10.0.0.1, 192.0.2.2')).toBe(200);
    expect(warn.mock.calls).toEqual([[expect.stringContaining('trusts only one')]]);
  });
});

it('counting by outcome requires a limiter that can refund', () => {
  const { policy, decide } = new RateLimiter(limit);
  expect(() => rateLimit({ policy, decide }, { count: 'failed' })).toThrow('refund()');
});

it('the time until the next token follows from a decision', () => {
  const clock = new ManualClock();
  const options = { limit: 6, per: 'minute', burst: 4, clock } as const;
  const limiter = new RateLimiter(options);
  for (const ms of [0, 3_000, 0, 9_000, 1, 500]) {
    clock.advance(ms);
    const decision = limiter.decide('a');
    const { retryAfterMs } = limiter.peek('a', decision.remaining + 1);
    expect(nextTokenMs(readPolicy(options))('a', decision, 1)).toBe(retryAfterMs);
  }
});

it('an IPv4 client behind a translator has its own key', () => {
  const forms = [
    '64:ff9b::192.0.2.1',
    '64:FF9B::c000:201',
    '0:0:0:0:0:ffff:192.0.2.1',
    '::ffff:0:192.0.2.1',
    '[::ffff:192.0.2.1]:80',
  ];
  expect(forms.map(addressKey)).toEqual(forms.map(() => '192.0.2.1'));
  expect(addressKey('64:ff9b:1::192.0.2.1')).not.toBe(addressKey('64:ff9b:1::192.0.2.2'));
  expect(addressKey('2001:db8::ffff:192.0.2.1')).toBe('2001:db8:0:0::/64');
});
