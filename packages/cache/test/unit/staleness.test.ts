import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { create } from './small-cache.ts';
import { runStaleness } from './staleness-scenario.ts';

simulation(
  'no value outlives its TTL through a suspend, or a deletion of a tag that it gets later',
  {
    seeds: 200,
    evidence(runs: readonly { lateTags: number }[]) {
      expect(runs.some(({ lateTags }) => lateTags > 0)).toBe(true);
    },
  },
  (seed) => runStaleness(seed),
);

it.each([
  [1_000, 'old'],
  [2_000, 'new'],
])('after %i deletions of other tags, a late tag finds the %s value', async (count, expected) => {
  const { cache } = create();
  cache.set('user', 'old');
  for (let nth = 0; nth < count; nth += 1) cache.deleteTag(`other ${nth}`);
  expect(await cache.fetch('user', () => 'new', { tags: ['team'] })).toBe(expected);
  expect(await cache.fetch('user', () => 'newer', { tags: ['viewer'] })).toBe(expected);
});
