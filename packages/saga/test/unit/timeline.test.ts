import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FunctionState } from '../../src/core/function-state.ts';
import { openSagas, saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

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

it('a large fan-out is timed without a walk of all its children after each event', async () => {
  const invoice = saga('invoice', (ctx) => ctx.sleep(500));
  const billing = saga('billing', async (ctx) => {
    await ctx.sleep(100);
    const report = ctx.step('report', {
      run: async ({ attempt }) => {
        await sleep(place.clock, 20);
        if (attempt === 1) throw new Error('busy');
      },
    });
    await Promise.all([
      report,
      ...Array.from({ length: 200 }, () => ctx.child('bill', invoice, undefined)),
    ]);
  });
  const place: Fixture = new Fixture({ sagas: [billing, invoice] });
  const sagas = await place.open();
  await place.until((await place.until(sagas.start(billing, 'march'))).result());
  const walk = vi.spyOn(FunctionState.prototype, 'forward');
  onTestFinished(() => walk.mockRestore());
  const spans = await place.until(sagas.timeline('march'));
  expect(walk.mock.calls.length).toBeLessThan(100);
  const durations = (name: RegExp) =>
    spans.filter(({ step }) => name.test(step)).map(({ startMs, endMs }) => endMs - startMs);
  expect(durations(/^report/)).toEqual([20, 20]);
  expect(durations(/^bill(#\d+)?$/)).toEqual(Array(200).fill(500));
});
