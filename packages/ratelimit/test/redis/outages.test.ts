import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '@ds/clock/memory';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { RateLimiter } from '../../src/index.ts';
import { NestThrottlerStorage } from '../../src/nestjs.ts';
import { type RedisClient, RedisLimiter, type RedisLimiterOptions } from '../../src/redis.ts';
import { testBlocksInOutages, testOutages } from '../conformance/outage-suite.ts';
import { describeWithRedis, type RedisServer, startRedis } from './server.ts';

const POLICY = { limit: 3, per: 'day' } as const;

describeWithRedis('outages of Redis', () => {
  let server: RedisServer;
  let redis: Redis;
  beforeAll(async () => {
    server = await startRedis();
    redis = new Redis(server.port, '127.0.0.1');
  }, 60_000);
  beforeEach(() => redis.flushall());
  afterAll(async () => {
    redis.disconnect();
    await server.kill();
  });

  /** A client that can hold its commands back, as real ones do while they reconnect. */
  function connect() {
    const clock = new ManualClock();
    let held: (() => void)[] | undefined;
    let unanswered = 0;
    const send = async (name: string, given: (string | number)[]): Promise<unknown> => {
      unanswered += 1;
      if (held) await new Promise<void>((resolve) => held!.push(resolve));
      return redis.call(name, given).finally(() => (unanswered -= 1));
    };
    const client: RedisClient = {
      eval: (...given: (string | number)[]) => send('EVAL', given),
      evalsha: (...given: (string | number)[]) => send('EVALSHA', given),
    };
    return {
      ports: { client, clock },
      pass: (ms: number) => clock.advance(ms),
      stall: () => void (held = []),
      async resume() {
        for (const release of held!) release();
        held = undefined;
        while (unanswered > 0) await setImmediate();
      },
      async run<T>(call: Promise<T>): Promise<T> {
        let isSettled = false;
        void Promise.allSettled([call]).then(() => (isSettled = true));
        for (; held && !isSettled; await setImmediate()) clock.advance(10);
        return call;
      },
    };
  }

  describe.each(['token-bucket', 'sliding-window'] as const)('with %s', (algorithm) => {
    async function open(options: Omit<RedisLimiterOptions, 'client'>) {
      const link = connect();
      return { ...link, limiter: new RedisLimiter({ ...options, ...link.ports, algorithm }) };
    }

    testOutages(open);
    testBlocksInOutages(open);

    it('requests that were served during a short stall count against the limit', async () => {
      const { limiter, run, stall, resume } = await open(POLICY);
      await limiter.decide('ada');
      stall();
      await run(Promise.all([1, 2].map(() => limiter.decide('ada'))));
      await resume();
      expect((await limiter.peek('ada')).remaining).toBe(0);
    });

    it.each([
      ['refund', 'local'],
      ['reset', 'custom'],
    ] as const)('on a full server, a %s reaches the %s fallback', async (update, kind) => {
      const whenUnavailable = kind === 'local' ? kind : new RateLimiter(POLICY);
      const { limiter } = await open({ ...POLICY, whenUnavailable });
      await redis.config('SET', 'maxmemory', '1');
      onTestFinished(async () => void (await redis.config('SET', 'maxmemory', '0')));
      for (let requests = 0; requests < 5; requests += 1) {
        await limiter.decide('ada');
        await limiter[update]('ada');
      }
      expect(limiter.status()).toMatchObject({ allowedAlone: 5, refused: 0 });
    });
  });

  it("the probes of Nest's storage count no hits", async () => {
    const { ports, run, pass, stall, resume } = connect();
    const storage = new NestThrottlerStorage(ports);
    const hit = (key: string) => run(storage.increment(key, 1e9, 9, 0, 'api'));
    stall();
    for (const key of ['reveals the outage', 'ada', 'ada']) {
      await hit(key);
      pass(2_000);
    }
    await resume();
    expect((await hit('ada')).totalHits).toBe(1);
  });
});
