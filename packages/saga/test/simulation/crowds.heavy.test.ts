import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type CrowdsRun, runCrowds } from './crowds.ts';

simulation(
  'no stream of calls starves a saga or a caller, and no race or lost reply misleads one',
  { seeds: 200, minSeeds: 20, evidence },
  (seed) => runCrowds(seed),
);

function evidence(runs: readonly CrowdsRun[]): void {
  const reached = runs.flatMap(Object.keys).join();
  for (const wanted of ['step under', 'transaction under', 'timeout under', 'owner', 'client']) {
    expect(reached).toContain(wanted);
  }
  expect(reached).toContain('abandon beside retry: fulfilled');
  expect(reached).toContain('abandon beside retry: rejected');
}
