import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { RedisLimiter } from '../../src/redis.ts';
import { BLOCKING, testReservations } from '../conformance/reservation-suite.ts';
import { describeWithRedis, type RedisServer, startRedis } from './server.ts';

describeWithRedis('blockMs on Redis', () => {
  let server: RedisServer;
  let client: Redis;
  beforeAll(async () => {
    server = await startRedis();
    client = new Redis(server.port, '127.0.0.1');
  }, 60_000);
  afterAll(async () => {
    client.disconnect();
    await server.kill();
  });

  describe.each(['token-bucket', 'sliding-window'] as const)(
    'with %s',
    { timeout: 60_000 },
    (algorithm) => {
      const open = () =>
        new RedisLimiter({
          ...BLOCKING,
          algorithm,
          client,
          timeoutMs: 20_000,
          whenUnavailable: 'deny',
        });

      testReservations(async () => [open(), open()]);

      it('a denial and its block are one step, which no later call overtakes', async () => {
        const limiter = open();
        await limiter.decide('ada', 2);
        const calls = vi.spyOn(client, 'evalsha');
        const [large, small] = await Promise.all([
          limiter.decide('ada', 2),
          limiter.decide('ada', 1),
        ]);
        expect([large.retryAfterMs, small.allowed]).toEqual([BLOCKING.blockMs, false]);
        expect(calls).toHaveBeenCalledOnce();
        calls.mockRestore();

        await limiter.decide('bob', 3);
        await Promise.all([limiter.decide('bob'), limiter.reset('bob')]);
        expect((await limiter.decide('bob')).allowed).toBe(true);
      });
    },
  );
});
