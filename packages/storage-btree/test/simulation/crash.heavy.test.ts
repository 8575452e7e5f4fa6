import type { DiskCall } from '@ds/sim';
import { injectFaultEverywhere } from '@ds/sim/engines';
import { expect, it } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import { describeFaults } from '../../../sim/test/engine-suites/faults.ts';
import { seedsFrom } from '../seeds.ts';
import { btreeEngine } from './btree-engine.ts';

const engine = btreeEngine();

describeFaults({
  engine,
  seedsFrom,
  calls: [
    // Only a store that was not closed has a log to read.
    ...['open', 'preallocate', 'write', 'datasync', 'rename'].map((name) => `${name} log`),
    ...['open', 'preallocate', 'write', 'datasync', 'read', 'truncate'].map(
      (name) => `${name} data`,
    ),
    ...['open', 'write', 'datasync', 'rename'].map((name) => `${name} new-data`),
    ...['remove log', 'lock lock', 'syncDirectory', 'list', 'mkdir'],
  ],
});

it('no commit follows one that failed to write its space map', async () => {
  const takes = ({ operation }: DiskCall): boolean => operation === 'write';
  const met = await injectFaultEverywhere(engine, { seed: 42, fault: 'I/O error', takes });
  expect(met).toBeGreaterThan(0);
});
