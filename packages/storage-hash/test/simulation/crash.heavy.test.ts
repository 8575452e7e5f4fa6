import { expect, it } from 'vitest';
// @boundaries-ignore one fault point, where the package exports only whole sweeps
import { FaultTrial } from '../../../sim/src/engines/fault-point.ts';
// @boundaries-ignore one suite for all engines of the repository
import { randomBatch, sweepClose } from '../../../sim/test/engine-suites/closing.ts';
// @boundaries-ignore one suite for all engines of the repository
import { describeFaults } from '../../../sim/test/engine-suites/faults.ts';
import { openHashStore } from '../../src/index.ts';
import { seedsFrom } from '../seeds.ts';
import { TINY } from '../tiny.ts';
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

it.each([
  [27394141, 182, 'disk full, then power cut'],
  [27394206, 357, 'short write'],
  [27395734, 294, 'I/O error, then power cut'],
] as const)('no put or merge follows a failed write (seed %i)', async (seed, callIndex, fault) => {
  const trial = new FaultTrial(hashEngine(), seed);
  expect((await trial.calls())[callIndex]).toMatchObject({ operation: 'write' });
  await expect(trial.inject({ callIndex, fault })).resolves.toBeUndefined();
});

it.each([
  ['a sealed file', 1024],
  ['the active file', 16_384],
])('no fault loses a write while a close merges %s', (_, fileBytes) =>
  sweepClose({
    open: (fileSystem, directory) =>
      openHashStore({ ...TINY, fileBytes, mergeSliceBytes: 4096, fileSystem, directory }),
    // A process that writes nothing starts no merge before its close.
    batchOf: (life) => (life % 2 === 1 ? [] : randomBatch(1, 0, life === 0 ? 20 : 12)),
    watch(store) {
      const { isMerging, mergedFiles } = store.status();
      return () => !isMerging && store.status().mergedFiles > mergedFiles;
    },
  }),
);
