// @boundaries-ignore one suite for all engines of the repository
import { describeFaults } from '../../../sim/test/engine-suites/faults.ts';
import { seedsFrom } from '../seeds.ts';
import { hashEngine } from './hash-engine.ts';

describeFaults({
  engine: hashEngine(),
  seedsFrom,
  calls: [
    ...['open', 'preallocate', 'write', 'datasync', 'read', 'remove'].map((name) => `${name} data`),
    ...['open', 'write', 'read', 'remove'].map((name) => `${name} hint`),
    ...['open', 'write', 'datasync', 'read'].map((name) => `${name} manifest`),
    ...['rename manifest-new', 'preallocate reserve', 'lock lock', 'syncDirectory'],
  ],
});
