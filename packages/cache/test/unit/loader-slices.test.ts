import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { LoaderSlices } from '../../src/loader-slices.ts';
import { busyClock } from './small-cache.ts';

it('the loaders of a burst run in order, and let the event loop turn', async () => {
  const clock = busyClock();
  const slices = new LoaderSlices(clock);
  const started: number[] = [];
  const results = Array.from({ length: 12 }, (_, nth) =>
    slices.run(() => {
      clock.nowMs += 10;
      return started.push(nth);
    }),
  );
  expect(started).toHaveLength(5);
  await nextTurn();
  expect(started).toHaveLength(10);
  expect(await Promise.all(results)).toEqual(started.map((nth) => nth + 1));
});
