import { simulation } from '@ds/sim/vitest';
import { expect, it, onTestFinished, vi } from 'vitest';
import { FollowingGroup } from '../../src/ring/following-group.ts';
import { type ReplacementCounts, runFounders } from './founders-scenario.ts';

simulation(
  'all founders are replaced, and no command is lost or applied twice',
  {
    seeds: 200,
    evidence(runs: readonly ReplacementCounts[]) {
      const mean = (name: keyof ReplacementCounts) =>
        runs.reduce((sum, run) => sum + run[name], 0) / runs.length;
      expect(mean('faults')).toBeGreaterThan(2);
      expect(mean('joinedBySnapshot')).toBeGreaterThan(0.5);
      expect(mean('selfRemovals')).toBeGreaterThan(0.1);
    },
  },
  (seed) => runFounders(seed),
);

it.each([
  ['a command keeps waiting if its leader becomes ready and then prepares again', 987_954_673],
  ['a promotion that a crash has interrupted adds no sixth voter later', 180_967_039],
])('%s', async (_, seed) => {
  expect((await runFounders(seed)).acknowledged).toBeGreaterThan(25);
});

it('a removal that does not wait for the groups is caught', async () => {
  const planted = vi.spyOn(FollowingGroup.prototype, 'hasReleased').mockResolvedValue(true);
  onTestFinished(() => planted.mockRestore());
  const search = async () => {
    for (let seed = 1; seed <= 50; seed += 1) await runFounders(seed);
  };
  await expect(search()).rejects.toThrow(/still a member|120000/);
});
