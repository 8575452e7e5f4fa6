import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { runRepeatedSignals } from './repeated-signals.ts';
import { type RequestsRun, runRequests } from './requests.ts';

simulation(
  'each acknowledged request is applied once to the right run, or is visibly refused',
  { seeds: 200, minSeeds: 20, evidence },
  (seed) => runRequests(seed),
);

simulation(
  'a saga reads one signal for each key that a valid signal has',
  {
    seeds: 100,
    minSeeds: 10,
    evidence: (lost: readonly number[]) => expect(Math.max(...lost)).toBeGreaterThan(0),
  },
  (seed) => runRepeatedSignals(seed),
);

it('a handle keeps its run when two replies in a row are lost', async () => {
  expect((await runRequests(101_598)).lostReplies).toBeGreaterThan(1);
});

it('a handle follows its signal when a transaction repeats it within one append', async () => {
  expect((await runRequests(5)).replaced).toBeGreaterThan(0);
});

function evidence(runs: readonly RequestsRun[]): void {
  for (const field of [
    'carts',
    'refused',
    'held',
    'replaced',
    'lostReplies',
    'closeCalls',
  ] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[field], 0),
      field,
    ).toBeGreaterThan(runs.length);
  }
}
