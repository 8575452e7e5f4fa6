import { expect, it } from 'vitest';
import { findBackupBug, plantedBackups } from './planted-backups.ts';

/** A seed that exposes each bug. `npm run planted` searches from 1. */
const KNOWN: Readonly<Record<string, number>> = {
  'a backup trusts the hold, and ignores its second read': 12,
  'a group is read again before the others have their snapshots': 7,
};

/** Further seeds to try, in case a change to the protocol has shifted the runs. */
const BUDGET = 100;

it.each(plantedBackups)('the scenario of a busy service detects that $name', async (bug) => {
  const { signal } = new AbortController();
  const options = { firstSeed: KNOWN[bug.name]!, seeds: BUDGET, signal, progress() {} };
  expect(await findBackupBug(bug, options)).toMatchObject({
    caught: true,
    message: expect.stringContaining('of no one instant'),
  });
});
