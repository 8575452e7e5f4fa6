import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type FunctionsRun, runFunctions } from './functions.ts';

simulation(
  'random functions keep their promises under crashes, changed code and concurrent senders',
  { seeds: 300, minSeeds: 80, evidence },
  (seed) => runFunctions(seed),
);

it('they keep them after a crash at each write and effect of one run', async () => {
  const { moments } = await runFunctions(3, 0);
  expect(moments).toBeGreaterThan(40);
  for (let crashAt = 1; crashAt <= moments; crashAt += 1) {
    expect((await runFunctions(3, crashAt)).crashes).toBe(1);
  }
}, 300_000);

it.each([528516356, 528517275])(
  "a step's refusal whose reply is lost does not park its compensation (seed %i)",
  async (seed) => {
    expect((await runFunctions(seed)).compensated).toBeGreaterThan(0);
  },
);

it.each([659197560, 659197639])(
  'a function ends after it has awaited the branch that outlived its failed helper (seed %i)',
  async (seed) => {
    expect((await runFunctions(seed)).completed).toBeGreaterThan(0);
  },
);

function evidence(runs: readonly FunctionsRun[]): void {
  const fields = [
    'crashes',
    'completed',
    'compensated',
    'children',
    'consumed',
    'refused',
  ] as const;
  const sum = (field: keyof FunctionsRun) => runs.reduce((total, run) => total + run[field], 0);
  for (const field of fields) expect(sum(field), field).toBeGreaterThan(runs.length / 4);
  expect(sum('mismatches')).toBeGreaterThan(0);
  expect(sum('direct')).toBeGreaterThan(0);
}
