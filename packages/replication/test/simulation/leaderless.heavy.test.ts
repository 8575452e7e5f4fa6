import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { BAD_INPUT } from './bad-input.ts';
import { type LeaderlessRun, runLeaderless } from './scenario.ts';
import { SCHEDULES } from './scripted-faults.ts';

const runs: LeaderlessRun[] = [];

simulation<LeaderlessRun>(
  'quorum reads are fresh, deletes are final, and the replicas converge after any faults',
  { seeds: 60, shrinkRuns: 0, onRun: (_, run) => runs.push(run) },
  (seed) => runLeaderless(seed),
);

simulation<LeaderlessRun>(
  'the same holds while views have fewer nodes than replicas',
  { seeds: 10, shrinkRuns: 0 },
  (seed) => runLeaderless(seed, { replicas: 5, minReplicas: 3, readQuorum: 3, writeQuorum: 3 }),
);

it('the simulated runs reach every fault and every repair mechanism', async () => {
  const sum = (name: string): number =>
    runs.reduce((all, run) => all + run[name as keyof LeaderlessRun], 0);
  const missing = (): string[] => Object.keys(runs[0]!).filter((name) => sum(name) === 0);
  // Each seed enables only some faults, so a small selection of seeds may need a few more.
  for (let seed = 101; runs.length < 5 || (missing().length > 0 && runs.length < 24); seed += 1) {
    runs.push(await runLeaderless(seed));
  }
  expect(missing()).toEqual([]);
  expect(sum('freshReads')).toBeGreaterThan(30 * runs.length);
  expect(sum('writes')).toBeGreaterThan(15 * runs.length);
});

it.each([
  ['a disk restored during a tombstone collection brings no deleted value back', 6_001_743],
  ['a last-wins delete beats the write in progress that its coordinator has read', 6_001_747],
])('%s', async (_, seed) => {
  expect((await runLeaderless(seed)).freshReads).toBeGreaterThan(0);
});

describe('scripted faults', () => {
  for (const [title, schedule] of Object.entries(SCHEDULES)) it(title, schedule);
});

describe('bad input', () => {
  for (const [title, test] of Object.entries(BAD_INPUT)) it(title, test);
});
