import { ManualClock } from '@ds/clock/memory';
import { expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { rateLimitFetch, shedLoadFetch } from '../../src/http.ts';
import { RateLimiter } from '../../src/index.ts';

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

it.each([
  ['NEXT_REDIRECT;replace;/a;404;307;', true],
  ['NEXT_HTTP_ERROR_FALLBACK;401', false],
  ['307', false],
  [undefined, false],
])('an error with the digest %s reaches the host; refunded: %s', async (digest, isRefunded) => {
  const thrown = Object.assign(new Error('NEXT_REDIRECT'), { digest });
  const limiter = new RateLimiter(POLICY);
  const shedding = shedLoadFetch(() => Promise.reject(thrown), { limit: 1 });
  await expect(rateLimitFetch(shedding, limiter, FAILED)(REQUEST)).rejects.toBe(thrown);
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
