import type { DiskCall } from '@ds/sim';
import { injectFaultEverywhere, SEEDS_PER_WORKLOAD, sweep } from '@ds/sim/engines';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore one suite for all engines of the repository
import { describeFaults } from '../../../sim/test/engine-suites/faults.ts';
import { seedsFrom } from '../seeds.ts';
import { fileKind, KERNELS, lsmEngine } from './lsm-engine.ts';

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

describe.each(Object.entries(KERNELS))('with Snappy in %s', (_, kernel) => {
  const seeds = seedsFrom(1, 1).map((number) => number * (SEEDS_PER_WORKLOAD + 1));
  it.each(seeds)('every guarantee holds under every fault (seed %d)', async (seed) => {
    const { points } = await sweep(lsmEngine({ kernel }), seed);
    expect(points).toBeGreaterThan(100);
  });
});

it('corruption in a log that a checkpoint copies is not mistaken for a torn tail', async () => {
  const takes = ({ operation, path }: DiskCall): boolean =>
    operation === 'read' && fileKind(path) === 'log';
  const met = await injectFaultEverywhere(engine, { seed: 401, fault: 'bit rot', takes });
  expect(met).toBeGreaterThan(0);
});

it('verify accepts the new manifest while a full disk delays the switch to it', async () => {
  const takes = ({ operation, path }: DiskCall): boolean =>
    operation === 'write' && fileKind(path) === 'manifest';
  const met = await injectFaultEverywhere(engine, { seed: 6, fault: 'disk stays full', takes });
  expect(met).toBeGreaterThan(0);
});
