import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { MODES, runSingleLeader, type SingleLeaderRun } from './scenario.ts';
import { SCHEDULES } from './scripted-faults.ts';

const REACHED = [
  ...['crashes', 'partitions', 'lostDisks', 'promotions', 'overlappingLocks'],
  ...['handovers', 'voterChanges', 'writes', 'reads', 'conflicts'],
];

simulation<SingleLeaderRun>(
  'failovers lose no synchronous write, list the asynchronous ones, and keep sessions intact',
  {
    seeds: 40,
    minSeeds: 12,
    shrinkRuns: 0,
    evidence(runs) {
      const missing = REACHED.filter((name) => runs.every((run) => run[name] === 0));
      expect(missing).toEqual([]);
      expect(runs.filter((run) => run.undecidedHistories).length).toBeLessThanOrEqual(
        runs.length / 20,
      );
    },
  },
  (seed) => runSingleLeader(seed),
);

// Only the asynchronous mode loses writes, and only in about one run of three.
simulation<SingleLeaderRun>(
  'asynchronous failovers list the writes that they lose',
  {
    seeds: 30,
    minSeeds: 15,
    shrinkRuns: 0,
    evidence(runs) {
      for (const name of ['twoLeaders', 'listedLostWrites']) {
        expect(
          runs.some((run) => Number(run[name]) > 0),
          name,
        ).toBe(true);
      }
    },
  },
  (seed) => runSingleLeader(seed * MODES.length + MODES.indexOf('asynchronous')),
);

it.each([
  ['two leaders that were forced into one epoch become one', 914672221],
  ['a failover succeeds while the second voter is being added', 914672880],
  ['a failover succeeds after one voter replaced another', 914673949],
  ['a cancelled change of voters loses no write', 2000022],
  ['a crash just before calls are forwarded loses no write', 2000059],
])('%s', async (_, seed) => {
  await expect(runSingleLeader(seed)).resolves.toBeDefined();
});

describe('scripted faults', () => {
  for (const [title, schedule] of Object.entries(SCHEDULES)) it(title, schedule);
});
