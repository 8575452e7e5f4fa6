import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runTables, type TablesRun } from './tables-scenario.ts';

simulation(
  'every index answers as a scan does, through mixed code, changed members and a restore',
  {
    seeds: 50,
    evidence(runs: readonly TablesRun[]) {
      for (const name of [
        'answers',
        'waits',
        'duplicates',
        'memberChanges',
        'transfers',
      ] as const) {
        expect(
          runs.some((run) => run[name] > 0),
          name,
        ).toBe(true);
      }
    },
  },
  runTables,
);
