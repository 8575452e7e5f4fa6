/** `blockMs` under middleware that counts only failures, for limiters that share their counts. */
import { expect, it, vi } from 'vitest';
import { rateLimitFetch } from '../../src/http.ts';
import type { AsyncLimiter } from '../../src/index.ts';

export const BLOCKING = { limit: 3, per: 'day', blockMs: 2_592_000_000 } as const;
const BLOCK_SECONDS = BLOCKING.blockMs / 1_000;
const patiently = { timeout: 20_000 };

/** Wraps every method, and returns only the data of its result. */
function ignoringCase(limiter: AsyncLimiter): AsyncLimiter {
  return new Proxy(limiter, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member;
      return async (key: string, cost: number) =>
        JSON.parse(JSON.stringify((await member.call(target, key.toLowerCase(), cost)) ?? null));
    },
  });
}

/** Has an empty target, like a proxy that creates its limiter on first use. */
function forwarding(limiter: AsyncLimiter): AsyncLimiter {
  return new Proxy({} as AsyncLimiter, {
    has: (_, name) => name in limiter,
    get(_, name) {
      const member: unknown = Reflect.get(limiter, name);
      return typeof member === 'function' ? member.bind(limiter) : member;
    },
  });
}

/** @param open returns the limiters of two servers */
export function testReservations(open: () => Promise<AsyncLimiter[]>): void {
  async function serversFor(key: string, wrap = (limiter: AsyncLimiter) => limiter) {
    const ends: ((status: number) => void)[] = [];
    const handler = (): Promise<Response> =>
      new Promise((resolve) => ends.push((status) => resolve(new Response('', { status }))));
    const limiters = await open();
    const [one, other] = limiters.map((limiter) => {
      const serve = rateLimitFetch(handler, wrap(limiter), {
        key: () => key,
        count: 'failed',
        timeoutMs: 20_000,
      });
      return () => serve(new Request('http://localhost/'));
    });
    const admitted = [one!(), one!(), one!()];
    await vi.waitFor(() => expect(ends).toHaveLength(3), patiently);
    const finish = async (status: number): Promise<void> => {
      for (const end of ends) end(status);
      await Promise.all(admitted);
    };
    const retrySeconds = async () => Number((await other!()).headers.get('retry-after'));
    return { limiter: limiters[1]!, finish, retrySeconds };
  }

  it('requests that succeed start no block, however many are in flight', async () => {
    const { limiter, finish, retrySeconds } = await serversFor('valid');
    const seconds = await retrySeconds();
    expect(seconds).toBeGreaterThan(0);
    expect(seconds).toBeLessThan(BLOCK_SECONDS / 2);
    await finish(200);
    await vi.waitFor(
      async () =>
        expect(await limiter.decide('valid', 0)).toMatchObject({ allowed: true, remaining: 3 }),
      patiently,
    );
  });

  it('a proxy that changes keys and results is not bypassed, and still reserves', async () => {
    const { limiter, finish, retrySeconds } = await serversFor('MIXED', ignoringCase);
    expect(await retrySeconds()).toBeLessThan(BLOCK_SECONDS / 2);
    expect((await limiter.decide('mixed')).allowed).toBe(false);
    await finish(401);
    await vi.waitFor(async () => expect(await retrySeconds()).toBe(BLOCK_SECONDS), patiently);
  });

  it('a proxy with an empty target reserves', async () => {
    const { finish, retrySeconds } = await serversFor('forwarded', forwarding);
    expect(await retrySeconds()).toBeLessThan(BLOCK_SECONDS / 2);
    await finish(200);
  });

  it('requests that have failed start a block', async () => {
    const { finish, retrySeconds } = await serversFor('failing');
    await finish(401);
    await vi.waitFor(async () => expect(await retrySeconds()).toBe(BLOCK_SECONDS), patiently);
  });
}
