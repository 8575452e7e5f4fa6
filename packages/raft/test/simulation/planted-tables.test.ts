import { expect, it } from 'vitest';
import { findTablesBug, plantedTables } from './planted-tables.ts';

/** A seed that exposes each bug that seed 1 misses. */
const KNOWN: Readonly<Record<string, number>> = { 'an unfinished index answers': 4 };

/** Further seeds to try, in case a change to the protocol has shifted the runs. */
const BUDGET = 30;

it.each(plantedTables)('the scenario of tables detects that $name', async (bug) => {
  const { signal } = new AbortController();
  const options = { firstSeed: KNOWN[bug.name] ?? 1, seeds: BUDGET, signal, progress() {} };
  expect(await findTablesBug(bug, options)).toMatchObject({
    caught: true,
    message: expect.stringMatching(
      /differs from a scan|was delivered|left over|overdue|has ended|its handler/,
    ),
  });
});
