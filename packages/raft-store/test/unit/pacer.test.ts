import { ManualClock } from '@ds/clock/memory';
import { expect, it, vi } from 'vitest';
import { Pacer } from '../../src/pacer.ts';

it('rests are long at first, shrink to half a step, and grow again after a slow step', async () => {
  const clock = new ManualClock();
  const setTimer = vi.spyOn(clock, 'setTimer');
  const pacer = new Pacer(clock);
  const restAfter = async (stepMs: number): Promise<number> => {
    await clock.advance(stepMs);
    const resting = pacer.rest();
    const [restMs] = setTimer.mock.lastCall!;
    await clock.advance(restMs);
    await resting;
    return restMs;
  };
  expect(await restAfter(100)).toBeGreaterThan(300);
  for (let step = 0; step < 80; step += 1) await restAfter(100);
  expect(await restAfter(100)).toBeCloseTo(50);
  expect(await restAfter(1_500)).toBe(2_000);
  expect(await restAfter(100)).toBeGreaterThan(200);
});
