// `npm run soak -- PACKAGE [--seeds N] [--minutes N] [--workers N] [--record]`: the long simulations.
// Unlike the tests, a soak starts at a random seed by default. The report names that seed.
import { randomInt } from 'node:crypto';
import { simulatedHours } from '../testing/soak-table.mjs';
import { evidence } from './evidence.mjs';

const DEFAULT_SEEDS = 10_000;

/** @param {string[]} args */
export function run(args) {
  const defaults = { defaultSeeds: DEFAULT_SEEDS, defaultFirstSeed: randomInt(2 ** 30) };
  return evidence({ name: 'soak', ...defaults, args, report, passed });
}

/** @param {{ seeds: number, failed: unknown[] }} result */
export function passed({ seeds, failed }) {
  return seeds > 0 && failed.length === 0;
}

/** @param {{ seeds: number, seconds: number, simulatedMs: number, failed: { seed: number, message: string }[] }} result */
function report({ seeds, firstSeed, seconds, simulatedMs, failed, ...rest }) {
  const simulated = simulatedMs > 0 ? `, ${simulatedHours(simulatedMs)} simulated hours` : '';
  console.log(
    `${seeds} seeds from ${firstSeed} in ${seconds.toFixed(0)} s${simulated}, ${failed.length} failed`,
  );
  for (const { seed, message } of failed) console.log(`  seed ${seed}: ${message}`);
  if (rest.coverage) console.log(JSON.stringify(rest.coverage, null, 2));
}
