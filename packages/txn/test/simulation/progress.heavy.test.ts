import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { runContention } from './contention.ts';
import { concurrentOrders, longQueue } from './orders.ts';

simulation(
  'every transaction of a live process commits within its bound, beside a hot key, crashes and moves',
  { seeds: 10, shrinkRuns: 0 },
  (seed) => runContention(seed),
);

for (const processes of [1, 4]) {
  simulation(
    `100 concurrent orders from ${processes} processes need at most three times the calls of sequential ones`,
    { seeds: 2, shrinkRuns: 0 },
    (seed) => concurrentOrders(seed, processes),
  );

  it(`a queue of ${processes} processes outlasts the default timeout while it advances`, async () => {
    const { codes, tookMs } = await longQueue(1, processes, {});
    expect([...codes]).toEqual(['committed']);
    expect(tookMs).toBeGreaterThan(15_000);
  });

  it(`a queue of ${processes} processes times out once it stalls`, async () => {
    const { codes, tookMs } = await longQueue(1, processes, { stallsAtMs: 5000 });
    expect(codes).toContain('TXN_TIMEOUT');
    // The last commit waits `recoveryMs` for its cleanup, and the timeout counts from then.
    expect(tookMs).toBeLessThan(18_000);
  });
}

it('a given timeout includes the queue', async () => {
  const { codes, tookMs } = await longQueue(1, 1, { timeoutMs: 10_000 });
  expect(codes).toContain('TXN_TIMEOUT');
  expect(tookMs).toBeLessThan(10_100);
});
