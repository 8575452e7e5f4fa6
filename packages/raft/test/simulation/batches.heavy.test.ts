import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { runBatches } from './batch-scenario.ts';

simulation(
  'batched proposals are applied once, and each caller gets its own result',
  {
    seeds: 50,
    minSeeds: 10,
    evidence(runs: readonly { batches: number }[]) {
      expect(runs.reduce((sum, { batches }) => sum + batches, 0)).toBeGreaterThan(runs.length);
    },
  },
  runBatches,
);
