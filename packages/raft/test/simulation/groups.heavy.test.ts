import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type GroupsRun, runGroups } from './groups-scenario.ts';
import { findHeartbeatsBug, plantedHeartbeats } from './planted-heartbeats.ts';

simulation(
  'groups keep their writes through faults, quiesce, and notice lost members while idle',
  {
    seeds: 12,
    minSeeds: 6,
    evidence(runs: readonly GroupsRun[]) {
      expect(runs.some(({ acknowledged, crashes }) => acknowledged > 10 && crashes > 0)).toBe(true);
    },
  },
  (seed) => runGroups(seed),
);

it.each(plantedHeartbeats)('the scenario detects that $name', async (bug) => {
  const search = { firstSeed: 1, seeds: 40, signal: new AbortController().signal, progress() {} };
  expect(await findHeartbeatsBug(bug, search)).toMatchObject({ caught: true });
});
