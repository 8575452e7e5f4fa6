import { expect, it } from 'vitest';
import { huntSagaBug, PLANTS } from '../planted.ts';
import { sweep } from '../soak.ts';
import { runCrashes } from './crashes.ts';
import { runHandOver, runTogether } from './failover.ts';

const { DS_SEED, DS_SEEDS = '1', DS_FIRST_SEED = '1' } = process.env;
const SEEDS = 3;
const PAIRS = 40;

it('whenever a program is cut off, its sagas end as if nothing had been', async () => {
  const first = Number(DS_SEED ?? DS_FIRST_SEED);
  const count = DS_SEED === undefined ? Math.ceil(SEEDS * Number(DS_SEEDS)) : 1;
  for (let seed = first; seed < first + count; seed += 1) {
    const fault = await sweep(seed).then(
      () => undefined,
      (error: Error) => `DS_SEED=${seed}: ${error.message}`,
    );
    expect(fault).toBe(undefined);
  }
}, 600_000);

it('of two programs one works on a saga, and the other when that one is silent', async () => {
  const first = Number(DS_SEED ?? DS_FIRST_SEED);
  const count = DS_SEED === undefined ? Math.ceil(PAIRS * Number(DS_SEEDS)) : 1;
  for (let seed = first; seed < first + count; seed += 1) {
    for (const run of [runHandOver, runTogether]) {
      expect([seed, run.name, (await run(seed)).faults]).toEqual([seed, run.name, []]);
    }
  }
}, 600_000);

it('lives that have failed once go well', async () => {
  const crashes = [
    // A sleeper was due in the moment in which somebody started it again.
    { seed: 10_021, crashAt: 25 },
    { seed: 10_032, crashAt: 68 },
    // A retry was noted with a part of a millisecond, and never woken.
    { seed: 14, crashAt: 1 },
    // A signal came too late for a saga that slept, and it never woke up.
    { seed: 3_889_808_187, crashAt: 19 },
  ];
  for (const crash of crashes) expect((await runCrashes(crash)).faults).toEqual([]);
  // 114: a signal came as the saga ended. The others: a program showed what it had in memory.
  for (const seed of [114, 10_028, 10_043, 10_168]) {
    expect((await runHandOver(seed)).faults).toEqual([]);
  }
});

it.each(Object.keys(PLANTS))(
  'the judge notices that %s',
  async (name) => {
    const options = { firstSeed: 1, seeds: 40, signal: new AbortController().signal };
    const { caught } = await huntSagaBug(name, { ...options, progress: () => {} });
    expect(caught).toBe(true);
  },
  600_000,
);
