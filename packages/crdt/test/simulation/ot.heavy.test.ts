import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type OtRun, runOt } from '../ot/scenario.ts';

simulation(
  'OT clients converge through reconnects and server kills, with no edit lost or applied twice',
  {
    seeds: 40,
    minSeeds: 8,
    evidence: (runs: readonly OtRun[]) => {
      const mean = (name: keyof OtRun): number =>
        runs.reduce((total, run) => total + run[name], 0) / runs.length;
      expect(mean('crashes')).toBeGreaterThan(1);
      expect(mean('commits')).toBeGreaterThan(15);
      // Some edits waited in the buffer and were composed.
      expect(mean('edits')).toBeGreaterThan(mean('commits'));
    },
  },
  (seed) => runOt(seed),
);
