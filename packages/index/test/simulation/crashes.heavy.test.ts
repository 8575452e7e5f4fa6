import { expect, it } from 'vitest';
import { runCrashes, SOURCE_NAMES } from './crashes.ts';
import { SUBJECTS } from './subjects.ts';

const FIRST_SEED = Number(process.env.DS_SEED || process.env.DS_FIRST_SEED || 0);
const SEEDS = process.env.DS_SEED ? 1 : Math.ceil(10 * Number(process.env.DS_SEEDS ?? 1));
const CASES = Object.keys(SUBJECTS).flatMap((kind) =>
  SOURCE_NAMES.map((source) => ({ kind, source })),
);

it.each(CASES)('after crashes, $kind from $source equals a rebuild', async (options) => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1) {
    const replay = `replay with DS_SEED=${seed}`;
    await expect(runCrashes(seed, options), replay).resolves.toHaveProperty('crashes');
  }
});
