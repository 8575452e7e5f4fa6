import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { findWatchBug, plantedWatches } from './planted-watches.ts';
import { runWatch } from './watch-scenario.ts';

simulation('a watch never goes back, whichever members answer it', { seeds: 200 }, (seed) =>
  runWatch(seed),
);

it.each(plantedWatches)('the scenario of a watch detects that $name', async (bug) => {
  const { signal } = new AbortController();
  expect(await findWatchBug(bug, { firstSeed: 1, seeds: 30, signal, progress() {} })).toMatchObject(
    {
      caught: true,
      message: expect.stringContaining('went back'),
    },
  );
});
