import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { BAD_INPUT } from './bad-input.ts';
import { type LeaderlessRun, runLeaderless } from './scenario.ts';
import { SCHEDULES } from './scripted-faults.ts';

const runs: LeaderlessRun[] = [];

simulation<LeaderlessRun>(
  'quorum reads are fresh, deletes are final, and the replicas converge after any faults',
  { seeds: 80, shrinkRuns: 0, onRun: (_, run) => runs.push(run) },
  (seed) => runLeaderless(seed),
);

it('the simulated runs reach every fault and every repair mechanism', async () => {
  // Fixed seeds make up the number, so that the check also applies when few seeds were selected.
  for (let seed = 8; runs.length < 8; seed -= 1) runs.push(await runLeaderless(seed));
  const sum = (name: keyof LeaderlessRun): number => runs.reduce((all, run) => all + run[name], 0);
  for (const name of Object.keys(runs[0]!) as (keyof LeaderlessRun)[]) {
    expect(sum(name), name).toBeGreaterThan(0);
  }
  expect(sum('freshReads')).toBeGreaterThan(30 * runs.length);
  expect(sum('writes')).toBeGreaterThan(15 * runs.length);
});

describe('scripted faults', () => {
  for (const [title, schedule] of Object.entries(SCHEDULES)) it(title, schedule);
});

describe('bad input', () => {
  for (const [title, test] of Object.entries(BAD_INPUT)) it(title, test);
});
