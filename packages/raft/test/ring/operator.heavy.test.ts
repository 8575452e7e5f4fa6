import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type OperatorCounts, runOperator } from './operator-scenario.ts';

simulation(
  'whatever the operator does, no command is lost, a removed node stays out, and every call ends',
  {
    seeds: 200,
    evidence(runs: readonly OperatorCounts[]) {
      for (const name of Object.keys(runs[0]!) as (keyof OperatorCounts)[]) {
        expect(
          runs.some((run) => run[name] > 0),
          name,
        ).toBe(true);
      }
    },
  },
  (seed) => runOperator(seed),
);
