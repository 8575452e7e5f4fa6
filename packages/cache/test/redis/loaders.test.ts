/** The loader suite on a real Redis. Simulated time stands still while Redis is answering. */
import { setImmediate } from 'node:timers/promises';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { describe, onTestFinished } from 'vitest';
import { RedisTier, TieredCache } from '../../src/redis.ts';
import { testLoaders } from '../conformance/loader-suite.ts';
import { hasRedis, RedisServer } from './redis-server.ts';

const PATIENT = { timeoutMs: 600_000, maxStaleMs: 600_000, claimMs: 600_000 };
const LATENCY_MS = 4;

describe.skipIf(!hasRedis)('TieredCache', () => {
  testLoaders(async (options) => {
    const server = await RedisServer.start();
    onTestFinished(() => server.close());
    const clock = new ManualClock();
    const unanswered = new Set<Promise<unknown>>();

    function delayed<Given extends unknown[], Reply>(call: (...given: Given) => Promise<Reply>) {
      return async (...given: Given): Promise<Reply> => {
        await sleep(clock, LATENCY_MS);
        const reply = call(...given);
        unanswered.add(reply);
        return reply.finally(() => unanswered.delete(reply));
      };
    }

    const caches = [1, 2, 3].map(() => {
      const tier = new RedisTier({ redis: server.client(), prefix: 'cache', clock, ...PATIENT });
      tier.get = delayed(tier.get.bind(tier));
      tier.take = delayed(tier.take.bind(tier));
      tier.fill = delayed(tier.fill.bind(tier));
      tier.release = delayed(tier.release.bind(tier));
      const cache = new TieredCache<string>({ ...options, tier, clock });
      onTestFinished(() => cache.close());
      return cache;
    });

    async function pass(ms: number): Promise<void> {
      const endMs = clock.monotonic() + ms;
      while (clock.nextDeadline <= endMs) {
        await clock.run(clock.nextDeadline - clock.monotonic());
        await Promise.allSettled(unanswered);
        await setImmediate();
      }
    }
    return { caches, pass, after: (ms, act) => clock.setTimer(ms, act) };
  });
});
