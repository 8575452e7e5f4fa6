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
