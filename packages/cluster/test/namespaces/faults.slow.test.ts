/** A short run of `npm run faults`. */
import { expect, it } from 'vitest';
import { canCreateNamespaces, missingPackages, runFaults } from './launch.ts';

const missing = missingPackages();
const isSkipped = !canCreateNamespaces() || (missing.length > 0 && process.env.CI !== 'true');

it.skipIf(isSkipped)(
  'five members in network namespaces keep serving during drops, a pause and delay',
  { timeout: 600_000 },
  async ({ signal }) => {
    expect(missing, 'packages to install').toEqual([]);
    const faults = ['paused-leader', 'ring', 'distant-leader'] as const;
    const report = await runFaults({ faults, seconds: 1 }, signal);
    expect(report.operations).toBeGreaterThan(50);
    // The delay took effect: a put crosses the leader's link four times.
    expect(report.faults[2]!.client.put).toBeGreaterThan(500);
  },
);
