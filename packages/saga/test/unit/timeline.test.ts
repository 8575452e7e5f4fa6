import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openSagas, saga } from '../../src/index.ts';

it('parallel steps are timed from their own start, not from the previous event', async () => {
  const clock = new ManualClock();
  let started = 0;
  const taking = (ms: number) => ({
    run: () => {
      started += 1;
      return sleep(clock, ms);
    },
    compensate: null,
  });
  const order = saga('order').parallel({
    a: (branch) => branch.step('fraud', taking(1_900)),
    b: (branch) => branch.step('payment', taking(2_000)),
  });
  await using sagas = await openSagas({ store: new MemoryStore(), sagas: [order], clock });
  const run = await sagas.start(order, 'o');
  await expect.poll(() => started, { timeout: 30_000 }).toBe(2);
  await clock.advance(1_900);
  await expect.poll(() => sagas.timeline('o'), { timeout: 30_000 }).toHaveLength(1);
  await clock.advance(100);
  await run.result();
  const spans = await sagas.timeline('o');
  expect(spans.map(({ step, startMs, endMs }) => [step, endMs - startMs])).toEqual([
    ['fraud', 1_900],
    ['payment', 2_000],
  ]);
});
