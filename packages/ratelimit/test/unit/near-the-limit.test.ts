import { World } from '@ds/sim';
import { expect, it } from 'vitest';
import { DistributedLimiter } from '../../src/distributed.ts';

// 2 s is the lease that the view of `openRing` needs.
it.each([500, 2_000])(
  'with leases of %i ms, calls over the limit are denied, not delayed',
  async (leaseMs) => {
    const world = new World({ seed: 1, network: { delay: { kind: 'constant', ms: 0.1 } } });
    const [fromMs, waitsMs] = [leaseMs + 1_200, [] as number[]];
    let denied = 0;
    for (const id of 'abcdefgh') {
      world.addNode(id, ({ transport, clock, random }) => {
        const ownerOf = () => ({ node: 'a', epoch: 1 });
        const policy = { limit: 500, burst: 50, per: 'second', whenUnavailable: 'deny' } as const;
        const limiter = new DistributedLimiter({
          name: 'api',
          transport,
          clock,
          random,
          ownerOf,
          leaseMs,
          ...policy,
        });
        const call = async (): Promise<void> => {
          const startMs = world.now;
          const { allowed } = await limiter.decide('tenant');
          if (startMs > fromMs) waitsMs.push(world.now - startMs);
          if (startMs > fromMs && !allowed) denied += 1;
          if (world.now < fromMs + 300) clock.setTimer(1, call);
        };
        clock.setTimer(1_000, call);
      });
    }
    await world.runFor(fromMs + 400);
    await world.close();
    expect(denied).toBeGreaterThan(1_000);
    expect(waitsMs.filter((ms) => ms >= 5).length / waitsMs.length).toBeLessThan(0.1);
  },
);
