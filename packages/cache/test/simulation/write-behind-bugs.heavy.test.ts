/** The simulation must detect every planted bug, or it proves nothing. */
import { describe, expect, it } from 'vitest';
import { huntWriteBehindBug, WRITE_BEHIND_BUGS } from '../write-behind-bugs.ts';

const OPTIONS = {
  firstSeed: 1,
  seeds: 40,
  signal: new AbortController().signal,
  progress: (): void => {},
};

describe('the simulation notices when', () => {
  it.each(WRITE_BEHIND_BUGS)('$name', async (bug) => {
    const { caught, message } = await huntWriteBehindBug(bug, OPTIONS);
    expect(message).toMatch(/lost|order|acknowledged/);
    expect(caught).toBe(true);
  });
});
