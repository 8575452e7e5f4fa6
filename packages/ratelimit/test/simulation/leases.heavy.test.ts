import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { huntLeases, plantedBugs } from '../planted.ts';
import { askAll } from './hot-key.ts';
import { type LeasesRun, runLeases } from './scenario.ts';

simulation(
  'the bound is never exceeded, and all nodes are served after the faults end',
  { seeds: 60, minSeeds: 16, evidence: metEnough },
  (seed) => runLeases(seed),
);

/** Checks that the runs exercised enough faults to be meaningful. */
function metEnough(runs: readonly LeasesRun[]): void {
  const sum = (count: (run: LeasesRun) => number): number =>
    runs.reduce((total, run) => total + count(run), 0);
  expect(sum(({ allowed }) => allowed)).toBeGreaterThan(runs.length * 200);
  expect(sum(({ refused }) => refused)).toBeGreaterThan(runs.length * 200);
  expect(sum(({ refunds }) => refunds)).toBeGreaterThan(runs.length * 20);
  expect(sum(({ owners }) => owners)).toBeGreaterThan(runs.length);
  expect(sum(({ crashes }) => crashes)).toBeGreaterThan(runs.length / 10);
  expect(sum(({ maxOnLease }) => maxOnLease)).toBeGreaterThan(runs.length * 5);
}

it('the same seed gives the same run', async () => {
  expect(await runLeases(3)).toEqual(await runLeases(3));
});

it('successive owners do not each round up a fractional token', async () => {
  for (const seed of [20208, 20218]) await runLeases(seed);
});

it('tokens in unsent messages count as leased', async () => {
  await runLeases(60322);
});

it.each([0.5, 2])(
  'a hot key at %d of its limit takes 1 message for 20 decisions',
  async (demand) => {
    const { decisions, allowed, messages, limit } = await askAll(demand);
    expect(messages / decisions).toBeLessThanOrEqual(0.05);
    expect(allowed).toBeGreaterThanOrEqual(Math.min(1, demand) * limit);
  },
);

/** Starting seeds for the bugs that seed 1 does not find. */
const KNOWN: Readonly<Record<string, number>> = {
  'tokens leased before a crash are leased again': 2,
  'buckets refill by the wall clock': 4,
  'a duplicated lease return is credited twice': 7,
  'a refund is credited twice': 2,
  'two owners lend in two epochs': 183,
};

describe('the simulation notices that', () => {
  it.each(Object.keys(plantedBugs))('%s', async (name) => {
    const { signal } = new AbortController();
    const firstSeed = KNOWN[name] ?? 1;
    const options = { firstSeed, seeds: 200, signal, progress: () => {} };
    expect(await huntLeases(name, options)).toMatchObject({ caught: true });
  });
});
