import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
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

it('a member that knows of the entry that removes it, but lacks it, passes queries on', async () => {
  expect(await runOperator(559_885_095)).toMatchObject({ remove: expect.toSatisfy(Boolean) });
});
