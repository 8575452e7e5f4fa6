/** An outage does not multiply a guarantee by the number of processes: by default, none decides alone. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { ENTRANCES, TESTED_ELSEWHERE } from './entrances.ts';

it.each(Object.entries(ENTRANCES))('%s refuses calls in an outage', async (_, entrance) => {
  const clock = new ManualClock();
  const call = entrance.open(clock);
  // The first call discovers the outage, and the second finds it known.
  for (let calls = 0; calls < 2; calls += 1) {
    const outcome = Promise.try(call).catch((error) => `${error.code}: ${error.message}`);
    await clock.run(10_000);
    expect(await outcome).toMatch(entrance.refusal);
  }
});

const PACKAGES = join(ROOT, 'packages');
const read = (file: string): string => readFileSync(join(PACKAGES, file), 'utf8');

/** A default for `whenUnavailable`, or a value that one of our packages passes in its user's place. */
const CHOICE = /^(?!\s*(?:\/?\*|\/\/)).*\bwhenUnavailable(?: = '|: ['{])/m;

it('the table has a row for each choice of a fallback', () => {
  const choosing = globSync('*/src/**/*.ts', { cwd: PACKAGES })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => CHOICE.test(read(file)));
  const rows = Object.values(ENTRANCES).flatMap(({ decidedIn }) => decidedIn ?? []);
  expect([...rows, ...Object.keys(TESTED_ELSEWHERE)].sort()).toEqual(choosing.sort());
});

it.each(Object.entries(TESTED_ELSEWHERE))('%s has a test in its package', (_, [file, title]) => {
  expect(read(file)).toContain(title);
});
