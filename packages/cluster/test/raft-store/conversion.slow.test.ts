import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
import { type ConversionRun, runConversion } from './conversion-scenario.ts';

simulation(
  'a store of 0.4.0 loses nothing, and its handles keep working, while it is converted and members fail',
  { seeds: 6, maxFailures: 3, evidence: checkCoverage },
  (seed) => runConversion(seed),
);

function checkCoverage(runs: readonly ConversionRun[]): void {
  for (const field of ['transfers', 'crashes'] as const) {
    expect(
      runs.reduce((sum, run) => sum + run[field], 0),
      field,
    ).toBeGreaterThan(0);
  }
}
