import { type FaultPoint, injectFault } from '@ds/sim/engines';
import { it } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import { describeFaults } from '../../../sim/test/engine-suites/faults.ts';
import { seedsFrom } from '../seeds.ts';
import { lsmEngine } from './lsm-engine.ts';

const engine = lsmEngine();

describeFaults({
  engine,
  seedsFrom,
  calls: [
    ...['open', 'preallocate', 'write', 'datasync', 'read', 'rename'].map((name) => `${name} log`),
    ...['open', 'write', 'datasync', 'read', 'link', 'remove'].map((name) => `${name} table`),
    ...['open', 'write', 'datasync', 'read', 'remove'].map((name) => `${name} manifest`),
    ...['open', 'write', 'datasync', 'rename'].map((name) => `${name} current-new`),
    ...['open current', 'read current', 'lock lock', 'syncDirectory', 'list', 'mkdir'],
  ],
});

/** Regression fault points, each with the mechanism that it exercises. */
const REGRESSIONS: readonly (readonly [lacked: string, point: FaultPoint])[] = [
  // Corruption in a log that a checkpoint copies must not be mistaken for a torn tail.
  ['a claim', { seed: 401, callIndex: 178, fault: 'bit rot' }],
  ['a claim', { seed: 401, callIndex: 183, fault: 'bit rot' }],
  // `verify` must accept the new manifest during a manifest rewrite.
  ['the number of the next manifest', { seed: 6, callIndex: 466, fault: 'disk stays full' }],
];

it.each(REGRESSIONS)('the fault point that needs %s passes at %o', async (_lacked, point) => {
  await injectFault(engine, point);
});
