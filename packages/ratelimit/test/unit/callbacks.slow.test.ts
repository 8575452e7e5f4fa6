/** User callbacks and limiters that throw, hang, or return invalid results. */
import { ManualClock } from '@ds/clock/memory';
import express from 'express';
import fastify from 'fastify';
import { Hono } from 'hono';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  clientAddress,
  type GateOptions,
  type Limit,
  rateLimit,
  rateLimitFastify,
  rateLimitFetch,
  rateLimitHono,
  type ShedOptions,
  shedLoad,
  shedLoadFastify,
  shedLoadFetch,
  shedLoadHono,
} from '../../src/http.ts';
import { type AsyncLimiter, ConcurrencyLimiter, type Decision } from '../../src/index.ts';
import { closing, listen, listenFetch } from '../servers.ts';

const limit = { limit: 100, per: 'minute' } as const;
const policy = { limit: 1, windowMs: 1_000 };
const allowed: Decision = { allowed: true, remaining: 0, retryAfterMs: 0, resetAfterMs: 0 };
const limiterOf = (decide: () => unknown): AsyncLimiter => ({ policy, decide: decide as never });

const warn = vi.spyOn(console, 'warn');
beforeEach(() => void warn.mockClear().mockImplementation(() => {}));
afterEach(() => void warn.mockReset());

/** Each has one route behind a limit, or behind load shedding. */
type Start = (
  by: Limit,
  options: GateOptions<object>,
  shed?: ShedOptions<object>,
) => Promise<string>;

const place = { limit: 1 };
const servers: Readonly<Record<string, Start>> = {
  Express: (by, options, shed) => {
    const app = express();
    // Without this it prints each error.
    app.set('env', 'test');
    app.use(shed ? shedLoad(place, shed) : rateLimit(by, options));
    return listen(app.get('/', (_, response) => void response.send('served')));
  },
  Fastify: async (by, options, shed) => {
    const app = fastify();
    const hook = shed ? shedLoadFastify(place, shed) : rateLimitFastify(by, options);
    app.addHook('onRequest', hook as never);
    app.get('/', () => 'served');
    closing.push(() => app.close());
    return app.listen({ host: '127.0.0.1', port: 0 });
  },
  'a fetch handler': (by, options, shed) => {
    const serve = (): Response => new Response('served');
    return listenFetch(
      shed ? shedLoadFetch(serve, place, shed) : rateLimitFetch(serve, by, options),
    );
  },
  Hono: (by, options, shed) => {
    const app = new Hono();
    app.onError((_, context) => context.text('failed', 500));
    app.use(shed ? shedLoadHono(place, shed) : rateLimitHono(by, options));
    return listenFetch(app.get('/', (context) => context.text('served')).fetch);
  },
};

async function ask(url: string): Promise<number> {
  return (await fetch(url)).status;
}

describe.each(Object.entries(servers))(
  'a failing callback admits no request, in front of %s',
  (_, start) => {
    const key = (): string => 'a';
    const fail = (thrown: unknown) => (): never => {
      throw thrown;
    };

    it.each([undefined, null, 'route', 'router'])('%s', async (e) => {
      expect(await ask(await start(limit, { key: fail(e) }))).toBe(500);
      expect(await ask(await start(limit, { key, cost: fail(e) }))).toBe(500);
      expect(await ask(await start(limit, {}, { priority: fail(e) }))).toBe(500);
      expect(await ask(await start(limiterOf(fail(e)), { key }))).toBe(503);
      expect(
        await ask(
          await start(
            limiterOf(() => Promise.reject(e)),
            { key },
          ),
        ),
      ).toBe(503);
      // A promise from a nested async call. Its rejection would end the process if unhandled.
      const later = (): never => Promise.reject(e) as never;
      expect(await ask(await start(limit, { key: later }))).toBe(500);
      expect(await ask(await start(limit, { key, cost: later }))).toBe(500);
      expect(await ask(await start(limit, {}, { priority: later }))).toBe(500);
    });

    it.each([true, undefined, null, { allowed: 'yes' }, { allowed: true }])(
      'a limiter that returns %j, even with fail-open',
      async (answer) => {
        const options = { key, whenUnavailable: 'allow' } as const;
        expect(
          await ask(
            await start(
              limiterOf(() => answer),
              options,
            ),
          ),
        ).toBe(500);
        expect(
          await ask(
            await start(
              limiterOf(async () => answer),
              options,
            ),
          ),
        ).toBe(500);
      },
    );

    it.each([
      ['deny', 503],
      ['allow', 200],
    ] as const)('a limiter that hangs: %s', async (whenUnavailable, status) => {
      const never = limiterOf(() => new Promise(() => {}));
      expect(await ask(await start(never, { key, whenUnavailable, timeoutMs: 20 }))).toBe(status);
      expect(warn).toHaveBeenCalledOnce();
    });
  },
);

describe('an async function is rejected up front where a synchronous one is required', () => {
  const later = (async () => 1) as never;
  it.each<[string, () => unknown]>([
    ['cost', () => rateLimit(limit, { cost: later })],
    ['priority', () => shedLoad(place, { priority: later })],
    ['limit', () => new ConcurrencyLimiter({ limit: later })],
  ])('%s', (name, give) => {
    expect(give).toThrow(new RegExp(`${name} must be .*synchronous.*, got an instance of Async`));
  });
});

it('a misplaced middleware names the invalid argument', () => {
  const request = { headers: {}, socket: { remoteAddress: '1.1.1.1' } };
  const response = { statusCode: 200, setHeader() {}, end() {} } as never;
  expect(() => rateLimit(limit)(request, response, undefined as never)).toThrow('next must be');
  expect(() => shedLoad(place)(request, response, undefined as never)).toThrow('next must be');
  const web = new Request('http://localhost');
  expect(() => clientAddress(web as never)).toThrow('the request must be a request of node:http');
});

it('the error for a limiter without a policy names the missing fields', () => {
  const bare = { decide: () => allowed } as never;
  expect(() => rateLimit(bare)).toThrow('a limiter with decide() and policy: { limit, windowMs }');
});

it('an unavailable limiter is logged once a minute, and leaves no timer', async () => {
  const clock = new ManualClock();
  const limited = rateLimitFetch(
    () => new Response(),
    limiterOf(() => Promise.reject(new Error('away'))),
    { key: () => 'a', clock },
  );
  const call = async () => (await limited(new Request('http://localhost'))).status;
  expect([await call(), await call()]).toEqual([503, 503]);
  expect(warn).toHaveBeenCalledOnce();
  clock.advance(60_000);
  await call();
  expect(warn).toHaveBeenCalledTimes(2);
  expect(clock.pendingTimers).toBe(0);
});

it('a limiter created per request causes a warning', async () => {
  const make = () => rateLimitFetch(() => new Response(), limit, { key: () => 'a' });
  const request = new Request('http://localhost');
  const kept = make();
  await Promise.resolve();
  for (let i = 0; i < 20; i += 1) await kept(request);
  expect(warn).not.toHaveBeenCalled();
  for (let i = 0; i < 20; i += 1) await make()(request);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('call rateLimitFetch() once')]]);
});

describe('one middleware in two places', () => {
  it('a limit warns that it counts twice', async () => {
    const limited = rateLimit({ limit: 9, per: 'hour' });
    const app = express().use(limited, limited);
    const url = await listen(app.get('/', (_, response) => void response.end()));
    expect((await fetch(url)).headers.get('RateLimit')).toMatch(/r=8.*r=7/);
    await fetch(url);
    expect(warn.mock.calls).toEqual([[expect.stringContaining('each request counts twice')]]);
  });

  it('load shedding gives a request one slot, without deadlock', async () => {
    const shed = shedLoad(place);
    const app = express().use(shed, shed);
    const url = await listen(app.get('/', (_, response) => void response.end()));
    expect([await ask(url), await ask(url)]).toEqual([200, 200]);
  });
});

describe('a limit() that fails', () => {
  it('rejects the queued calls, but not the call that finished', async () => {
    let places = (): number => 1;
    const limiter = new ConcurrencyLimiter({ limit: () => places() });
    let end = (_: string): void => {};
    const first = limiter.run(() => new Promise<string>((resolve) => (end = resolve)));
    const second = limiter.run(() => 'second').catch((error) => String(error));
    places = () => Promise.reject(new Error('unseen')) as never;
    end('first');
    expect(await first).toBe('first');
    expect(await second).toMatch('limit() must be synchronous');
    places = () => 1;
    expect(await limiter.run(() => 'third')).toBe('third');
  });
});
