import { expect, it } from 'vitest';
import { huntBug, PLANTS } from '../planted.ts';

/** Where the search for each bug starts, so that this test is short. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'copies in one zone are enough': 35,
  'one copy is enough': 8,
  'repair drops copies before their replacements exist': 157,
  'the chunks of an open upload count as orphans': 40,
  'an expired upload can be published': 79,
  'concurrent repairs overwrite each other': 40,
  'an uncertain write counts as failed': 15,
};

it.each(Object.entries(PLANTS))('the simulation detects that %s', async (name, plant) => {
  const firstSeed = FIRST_SEEDS[name] ?? 1;
  const options = { firstSeed, seeds: 300, signal: new AbortController().signal, progress() {} };
  expect((await huntBug(name, plant, options)).caught).toBe(true);
});
