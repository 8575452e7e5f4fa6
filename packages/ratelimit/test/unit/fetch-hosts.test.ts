import { ManualClock } from '@ds/clock/memory';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { rateLimitFetch, shedLoadFetch } from '../../src/http.ts';
import { ConcurrencyLimiter, RateLimiter } from '../../src/index.ts';

const REQUEST = new Request('http://localhost/');
const POLICY = { limit: 1, per: 'day' } as const;
const FAILED = { key: () => 'ada', count: 'failed' } as const;

it('a handler that returns nothing has succeeded', async () => {
  const serve = rateLimitFetch(
    shedLoadFetch(() => undefined as never, { limit: 1 }),
    POLICY,
    FAILED,
  );
  expect([await serve(REQUEST), await serve(REQUEST)]).toEqual([undefined, undefined]);
  expectTypeOf<ReturnType<typeof rateLimitFetch>>().returns.resolves.toEqualTypeOf<Response>();
});

it("a handler and its options may take the host's subclass of Request", async () => {
  class HostRequest extends Request {
    readonly user: string = 'ada';
  }
  const greet = shedLoadFetch((request: HostRequest) => new Response(request.user), { limit: 1 });
  const serve = rateLimitFetch(greet, POLICY, { key: (request) => request.user });
  expect(await (await serve(new HostRequest(REQUEST))).text()).toBe('ada');

  const key = (request: Request) => request.url;
  expectTypeOf(rateLimitFetch(greet, POLICY, { key }))
    .parameter(0)
    .toEqualTypeOf<HostRequest>();
  const narrow = ({ url }: { url: string }) => new Response(url);
  expectTypeOf(rateLimitFetch(narrow, POLICY, FAILED))
    .parameter(0)
    .toEqualTypeOf<Request>();
  expectTypeOf(rateLimitFetch<[]>(narrow, POLICY, { key }))
    .parameter(0)
    .toEqualTypeOf<Request>();
});

const REDIRECT = 'NEXT_REDIRECT;replace;/a;503;307;';

describe.each([
  [REDIRECT, false],
  ['NEXT_HTTP_ERROR_FALLBACK;404', false],
  ['NEXT_HTTP_ERROR_FALLBACK;500', true],
  ['307', true],
  [undefined, true],
])('an error with the digest %s reaches the host', (digest, isRealError) => {
  const thrown = Object.assign(new Error('NEXT_REDIRECT'), { digest });
  const handler = (): never => {
    throw thrown;
  };

  it.each(['all', 'failed', 'successful'] as const)(
    `as a ${digest === REDIRECT ? 'success' : 'failure'} for count %s`,
    async (count) => {
      const limiter = new RateLimiter(POLICY);
      const serve = rateLimitFetch(handler, limiter, { ...FAILED, count });
      await expect(serve(REQUEST)).rejects.toBe(thrown);
      expect(limiter.peek('ada').allowed).toBe(
        count === (digest === REDIRECT ? 'failed' : 'successful'),
      );
    },
  );

  it(`as a failure for load shedding: ${isRealError}`, async () => {
    const limiter = new ConcurrencyLimiter({ limit: 1 });
    const run = vi.spyOn(limiter, 'run');
    await expect(shedLoadFetch(handler, limiter)(REQUEST)).rejects.toBe(thrown);
    expect(run.mock.settledResults[0]!.type).toBe(isRealError ? 'rejected' : 'fulfilled');
  });
});

it.each([
  ['redirect', Response.redirect('http://localhost/', 303), true],
  ['refusal', new Response(null, { status: 401 }), false],
  ['error with a status', Object.assign(new Error('upstream'), { status: 302 }), false],
])('a thrown %s is a success only if it redirects', async (_, thrown, isSuccess) => {
  const limiter = new RateLimiter(POLICY);
  const serve = rateLimitFetch(() => Promise.reject(thrown), limiter, FAILED);
  await expect(serve(REQUEST)).rejects.toBe(thrown);
  expect(limiter.peek('ada').allowed).toBe(isSuccess);
});

it('a login that refunds before it throws a redirect is not limited', async () => {
  const limiter = new RateLimiter({ ...POLICY, blockMs: 1e9 });
  const login = (): never => {
    limiter.refund('ada');
    throw Object.assign(new Error('NEXT_REDIRECT'), { digest: REDIRECT });
  };
  await expect(rateLimitFetch(login, limiter, FAILED)(REQUEST)).rejects.toThrow('NEXT_REDIRECT');
  expect(limiter.peek('ada').allowed).toBe(true);
});

it.each([
  ['redirect', true, Response.redirect(REQUEST.url)],
  ['network error', false, Response.error()],
])('a returned %s is refunded: %s', async (_, isRefunded, response) => {
  const limiter = new RateLimiter(POLICY);
  await rateLimitFetch(() => response, limiter, FAILED)(REQUEST);
  expect(limiter.peek('ada').allowed).toBe(isRefunded);
});

it('a refund goes to waitUntil, or else delays the response for at most timeoutMs', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const clock = new ManualClock();
  const hanging = Object.assign(new RateLimiter({ ...POLICY, limit: 2 }), {
    refund: () => new Promise(() => {}),
  });
  const options = { ...FAILED, clock, timeoutMs: 80 };
  const serve = rateLimitFetch<unknown[]>(() => new Response(), hanging, options);
  const [waitUntil, responded] = [vi.fn(), vi.fn()];
  await serve(REQUEST, {}, { waitUntil });
  expect(waitUntil).toHaveBeenCalledExactlyOnceWith(expect.any(Promise));
  void serve(REQUEST).then(responded);
  await clock.run(79);
  expect(responded).not.toHaveBeenCalled();
  await clock.run(1);
  expect(responded).toHaveBeenCalledOnce();
});

it('the response to an exempt request has mutable headers too', async () => {
  const serve = rateLimitFetch(() => Response.redirect(REQUEST.url), POLICY, { key: () => false });
  const { headers } = await serve(REQUEST);
  headers.set('vary', 'origin');
  expect(headers.get('vary')).toBe('origin');
});

it('a request that an override denies does not put off a block', async () => {
  class Denying extends RateLimiter {
    override decide(key: string) {
      return { ...super.decide(key), allowed: false };
    }
  }
  const limiter = new Denying({ ...POLICY, blockMs: 1e9, clock: new ManualClock() });
  await rateLimitFetch(() => new Response(), limiter, FAILED)(REQUEST);
  await vi.waitFor(() => expect(limiter.decide('ada').retryAfterMs).toBe(1e9));
});

it('both an allowed and a denied response have the headers of the limit', async () => {
  const serve = rateLimitFetch(() => new Response(), POLICY, { key: () => 'ada' });
  for (const expected of [200, 429]) {
    const { status, headers } = await serve(REQUEST);
    expect([status, headers.has('ratelimit')]).toEqual([expected, true]);
  }
});

it('a request releases each key that an override reserved, and later calls reserve none', async () => {
  class WithTotal extends RateLimiter {
    override decide(key: string) {
      if (key === 'ada') for (const _ of ['allowed', 'denied']) super.decide('total');
      return super.decide(key);
    }
  }
  const limiter = new WithTotal({ ...POLICY, blockMs: 1e9, clock: new ManualClock() });
  await rateLimitFetch(() => Response.error(), limiter, FAILED)(REQUEST);
  limiter.decide('bob');
  for (const key of ['total', 'ada', 'bob']) expect(limiter.decide(key).retryAfterMs).toBe(1e9);
});
