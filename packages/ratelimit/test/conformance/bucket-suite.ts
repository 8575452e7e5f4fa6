/** Token bucket conformance suite, run against memory and Redis. */
import { ManualClock } from '@ds/clock/memory';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { type CallOptions, type Decision, RateLimiter } from '../../src/index.ts';

type Awaitable<T> = T | Promise<T>;

export interface Subject {
  readonly limiter: {
    decide(key: string, cost?: number | CallOptions): Awaitable<Decision>;
    peek(key: string, cost?: number | CallOptions): Awaitable<Decision>;
    refund(key: string, cost?: number): Awaitable<void>;
    penalize(key: string, cost?: number): Awaitable<void>;
    reset(key: string): Awaitable<void>;
  };
  /** Advances the buckets' time. Some real time may pass as well. */
  advance(ms: number): Awaitable<void>;
}

/** A token comes every 20 minutes, so that the time a test takes makes no difference. */
export const POLICY = { limit: 3, per: 'hour' } as const;
const TOKEN_MS = 1_200_000;

export function bucketSuite(name: string, create: (policy: object) => Awaitable<Subject>): void {
  describe(name, () => {
    it('allows the burst, then one request per refilled token', async () => {
      const { limiter, advance } = await create(POLICY);
      const seen = [];
      for (let i = 0; i < 4; i += 1) seen.push(await limiter.decide('a'));
      expect(seen.map(({ allowed }) => allowed)).toEqual([true, true, true, false]);
      expect(seen.map(({ remaining }) => remaining)).toEqual([2, 1, 0, 0]);
      const { retryAfterMs } = seen[3]!;
      expect(Math.ceil(retryAfterMs / TOKEN_MS)).toBe(1);
      await advance(TOKEN_MS / 2);
      expect((await limiter.decide('a')).allowed).toBe(false);
      await advance(retryAfterMs - TOKEN_MS / 2);
      expect((await limiter.decide('a')).allowed).toBe(true);
      expect((await limiter.decide('a')).allowed).toBe(false);
    });

    it('the largest penalty denies the largest limit, until a reset', async () => {
      const { limiter } = await create({ limit: 1, per: 'month' });
      await limiter.penalize('a', Number.MAX_SAFE_INTEGER);
      expect(await limiter.decide('a', { limit: 1_779_199_852 })).toEqual({
        allowed: false,
        remaining: 0,
        retryAfterMs: expect.toSatisfy((ms) => Number.isFinite(ms) && ms > 2 ** 61),
        resetAfterMs: expect.closeTo(2 ** 63, -9),
      });
      await limiter.reset('a');
      expect((await limiter.decide('a', { limit: 1e9 })).remaining).toBe(999_999_999);
    });

    it('a limit of one allows one', async () => {
      const { limiter } = await create({ limit: 1, windowMs: 3_600_000 });
      expect((await limiter.decide('a')).allowed).toBe(true);
      expect((await limiter.decide('a')).allowed).toBe(false);
      expect((await limiter.decide('b')).allowed).toBe(true);
    });

    it('a denial consumes nothing, and a cost above the capacity never succeeds', async () => {
      const { limiter } = await create(POLICY);
      expect((await limiter.decide('a', 2)).allowed).toBe(true);
      expect(await limiter.decide('a', 2)).toMatchObject({ allowed: false, remaining: 1 });
      expect((await limiter.decide('a', 4)).retryAfterMs).toBe(Number.POSITIVE_INFINITY);
      expect(await limiter.peek('a')).toMatchObject({ allowed: true, remaining: 1 });
      expect((await limiter.decide('a')).allowed).toBe(true);
      expect((await limiter.decide('a', 0)).allowed).toBe(true);
    });

    it('supports refund, penalize and reset', async () => {
      const { limiter, advance } = await create(POLICY);
      await limiter.decide('a', 3);
      await limiter.refund('a', 2);
      expect((await limiter.peek('a')).remaining).toBe(2);
      await limiter.penalize('a', 4);
      await advance(2 * TOKEN_MS);
      expect((await limiter.decide('a')).allowed).toBe(false);
      await advance(TOKEN_MS);
      expect((await limiter.decide('a')).allowed).toBe(true);
      await limiter.penalize('a', Number.MAX_SAFE_INTEGER);
      expect((await limiter.decide('a')).allowed).toBe(false);
      await limiter.reset('a');
      expect(await limiter.peek('a')).toMatchObject({ allowed: true, remaining: 3 });
    });

    it("a penalty counts in full under a limit that is far above the limiter's own", async () => {
      const { limiter } = await create({ limit: 5, per: 'month' });
      const limit = 10_000;
      await limiter.decide('a', { limit, cost: 4_000 });
      await limiter.penalize('a', 2_000);
      expect((await limiter.peek('a', { limit })).remaining).toBe(4_000);
      await limiter.penalize('a', 9_000);
      await limiter.refund('a', 5_001);
      expect((await limiter.peek('a', { limit })).remaining).toBe(1);
    });

    it('matches the reference model for random operations', async () => {
      for (let seed = 1; seed <= 10; seed += 1) {
        const random = seededRandom(seed, 'steps');
        const policy = { ...POLICY, burst: drawInteger(random, 1, 6) };
        const { limiter, advance } = await create(policy);
        const clock = new ManualClock();
        const model = new RateLimiter({ ...policy, clock });
        for (let step = 0; step < 30; step += 1) {
          // Half a token at a time, so that the real time that passes as well changes nothing.
          const ms = drawInteger(random, 0, 2) * (TOKEN_MS / 2);
          clock.advance(ms);
          await advance(ms);
          const key = drawOne(random, [`a${seed}`, `b${seed}`]);
          const cost = drawInteger(random, 0, 4);
          const how = drawOne(random, ['decide', 'decide', 'peek', 'refund', 'penalize'] as const);
          const expected = model[how](key, cost);
          const seen = await limiter[how](key, cost);
          const what = `seed ${seed}, step ${step}: ${how} ${cost}`;
          expect(seen?.allowed, what).toBe(expected?.allowed);
          expect(seen?.remaining, what).toBe(expected?.remaining);
        }
      }
    });

    it('a very large limit is still exact', async () => {
      const { limiter } = await create({ limit: 1_000_000, per: 'month', burst: 5 });
      expect((await limiter.decide('a', 5)).allowed).toBe(true);
      expect((await limiter.decide('a', 5)).allowed).toBe(false);
    });

    it('a key may contain any character', async () => {
      const { limiter } = await create(POLICY);
      for (const key of ['', '}', '{a}', 'ключ \n', 'x'.repeat(1_024)]) {
        expect((await limiter.decide(key, 3)).allowed).toBe(true);
        expect((await limiter.decide(key)).allowed).toBe(false);
      }
    });
  });
}
