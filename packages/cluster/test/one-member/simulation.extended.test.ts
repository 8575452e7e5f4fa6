import { it } from 'vitest';
import { runOneMemberAvailability } from './availability-scenario.ts';
import { runOneMemberGrants } from './grants-scenario.ts';
import { CASES } from './site.ts';

const SEEDS = Array.from({ length: 2 * CASES.length }, (_, seed) => seed);
const OPTIONS = { timeout: 300_000 };

it.each(SEEDS)("one member's fault stays its own, seed %i", OPTIONS, async (seed) => {
  await runOneMemberAvailability(seed);
});

it.each(SEEDS)("grants hold during one member's fault, seed %i", OPTIONS, async (seed) => {
  await runOneMemberGrants(seed);
});
