import { simulation } from '@ds/sim/vitest';
import { expect, it } from 'vitest';
import { huntInDeploys, plantedInDeploys } from '../planted.ts';
import { type DeployRun, runDeploy } from './deploy-scenario.ts';

const total = (runs: readonly DeployRun[], name: keyof DeployRun): number =>
  runs.reduce((sum, run) => sum + run[name], 0);

simulation(
  'a clean deploy keeps every count exactly, and delays no call by over a second',
  {
    seeds: 60,
    evidence(runs: readonly DeployRun[]) {
      expect(total(runs, 'decisions')).toBeGreaterThan(40 * runs.length);
      expect(total(runs, 'deletions')).toBeGreaterThan(40 * runs.length);
    },
  },
  (seed) => runDeploy(seed, 'clean'),
);

simulation(
  'no deleted value is served in a deploy with cut links, pauses and kills',
  {
    seeds: 60,
    evidence(runs: readonly DeployRun[]) {
      expect(total(runs, 'stops')).toBeGreaterThan(runs.length);
      expect(total(runs, 'hits')).toBeGreaterThan(100 * runs.length);
    },
  },
  (seed) => runDeploy(seed, 'faulty'),
);

it.each(Object.keys(plantedInDeploys))('the simulation notices: %s', async (name) => {
  const options = { firstSeed: 1, seeds: 100, signal: new AbortController().signal, progress() {} };
  expect((await huntInDeploys(name, options)).caught).toBe(true);
});
