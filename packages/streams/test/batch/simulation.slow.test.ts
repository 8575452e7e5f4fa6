import { expect, it } from 'vitest';
import { run } from '../soak.ts';
import { BATCH_MUTANTS, huntBatch } from './mutants.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '1' } = process.env;
const quiet = { signal: new AbortController().signal, progress: () => {} };

it('a batch job under faults publishes the exact result', async () => {
  const seeds = DS_SEED === undefined ? Math.ceil(100 * Number(DS_SEEDS)) : 1;
  const firstSeed = Number(DS_SEED ?? DS_FIRST_SEED);
  const { failed, coverage } = await run({ ...quiet, firstSeed, seeds }, 'batch');
  expect(failed.map(({ seed, message }) => `DS_SEED=${seed}: ${message}`)).toEqual([]);
  if (seeds < 100) return;
  expect(coverage.batchRecomputed).toBeGreaterThan(seeds);
  expect(coverage.batchesWithoutWorkers ?? 0).toBeLessThan(seeds / 10);
});

it.each(Object.keys(BATCH_MUTANTS))('the simulation detects that %s', async (name) => {
  expect((await huntBatch(name, { ...quiet, firstSeed: 1, seeds: 100 })).caught).toBe(true);
});
