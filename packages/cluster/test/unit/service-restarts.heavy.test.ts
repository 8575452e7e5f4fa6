/** The counts of limiters and the deletions of caches, while the members of a simulated cluster restart. */
import { sleep } from '@ds/clock';
import { describe, expect, it } from 'vitest';
import type { ClusterHandle } from '../../src/index.ts';
import { serviceContexts } from '../../src/services/service-context.ts';
import { openCache, openRateLimiter } from '../../src/services.ts';
import { RULES, Service } from './service-restarts.ts';

it.each(Object.keys(RULES))('%s', (name) => RULES[name]!());

describe.each([1, 2, 3])('during a rolling restart (seed %i)', (seed) => {
  /** Repeats `call` every few milliseconds while all members restart, and returns the outcomes. */
  async function during<T>(service: Service, caller: ClusterHandle, call: () => Promise<T>) {
    const calls: Promise<PromiseSettledResult<T>[]>[] = [];
    let isOver = false;
    const calling = (async () => {
      for (; !isOver; await sleep(serviceContexts.get(caller)!.clock, 3)) {
        calls.push(Promise.allSettled([call()]));
      }
    })();
    await service.restartAll();
    isOver = true;
    await service.run(calling);
    return (await service.run(Promise.all(calls))).flat();
  }

  it('no deletion of a cache rejects', async () => {
    await using service = await Service.start(undefined, seed);
    const cache = await service.run(openCache(service.client, 'users'));
    const outcomes = await during(service, service.client, () => cache.delete('ada'));
    expect(outcomes.length).toBeGreaterThan(20);
    expect(outcomes.filter(({ status }) => status === 'rejected')).toEqual([]);
  });

  it('each allowed request stays counted', async () => {
    await using service = await Service.start(undefined, seed);
    const policy = { limit: 1e6, per: 'day', algorithm: 'fixed-window' } as const;
    const limiter = await service.run(openRateLimiter(service.client, 'busy', policy));
    const outcomes = await during(service, service.client, async () => limiter.decide('ada'));
    expect(outcomes.filter(({ status }) => status === 'rejected')).toEqual([]);
    const used = 1e6 - (await service.run(limiter.peek('ada', 0))).remaining;
    expect(used).toBe(outcomes.length);
  });
});
