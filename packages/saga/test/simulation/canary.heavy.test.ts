import { importPatched } from '@ds/internal/planted';
import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { type CanaryRun, runCanary } from './canary.ts';

simulation(
  'sagas with a patch find a worker that has it, under faults',
  { seeds: 30, minSeeds: 4, evidence },
  runCanary,
);

function evidence(runs: readonly CanaryRun[]): void {
  for (const field of ['hand-overs', 'faults', 'undone'] as const) {
    const sum = runs.reduce((total, run) => total + run[field], 0);
    expect(sum, field).toBeGreaterThan(0);
  }
}

it.each([
  {
    bug: 'a worker parks a saga that another could run',
    file: 'packages/saga/src/workers/parking/missing-patches.ts',
    find: 'untried.length === 0',
    replace: 'true',
    fault: 'SAGA_PARKED',
  },
  {
    bug: 'a worker steals a saga that it has passed on',
    file: 'packages/saga/src/workers/scheduling/work-stealing.ts',
    find: 'core.function?.workersWithoutPatch.includes(by)',
    replace: 'false',
    fault: 'was taken back',
  },
])('the simulation detects that $bug', async ({ bug: _, fault, ...edit }) => {
  const module = new URL('./canary.ts', import.meta.url);
  const patched = await importPatched<typeof import('./canary.ts')>(module, edit);
  const search = async (): Promise<void> => {
    for (let seed = 1; seed <= 30; seed += 1) await patched.runCanary(seed);
  };
  await expect(search()).rejects.toThrow(fault);
});
