/** A deadline also passes while the host is suspended, and while the process is busy with its own work. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { ENTRANCES } from './entrances.ts';
import { Host } from './host.ts';
import { TESTED_ELSEWHERE, WITHOUT_ROW } from './other-places.ts';

const NIGHT_MS = 8 * 3_600_000;

describe.each(['suspend', 'block'] as const)(
  'a night in which no timer fires (%s) ends',
  (pass) => {
    it.each(Object.entries(ENTRANCES))('%s', async (_, entrance) => {
      const host = new Host();
      const isInForce = await entrance.begin(host);
      expect(await isInForce()).toBe(true);
      host[pass](NIGHT_MS);
      expect(await isInForce()).toBe(false);
    });
  },
);

const PACKAGES = join(ROOT, 'packages');
const read = (file: string): string => readFileSync(join(PACKAGES, file), 'utf8');

/** An option that says how long something stays in force. */
const LIFETIME =
  /^ {2}readonly ((?:ttl|\w+Ttl|lease|deadline|lifetime|maxStale\w*|stale(?:If|While)\w+|sessionTimeout|cache|open|block|maxAge|retention|maxWait)Ms|maxDriftPpm)\?/gm;

it('the table has a row or a reason for each lifetime', () => {
  const declared = globSync('*/src/**/*.ts', { cwd: PACKAGES }).flatMap((file) =>
    [...read(file).matchAll(LIFETIME)].map(([, option]) => `${file.split(/[\\/]/)[0]} ${option}`),
  );
  const covered = Object.values(ENTRANCES).flatMap(({ covers }) => covers);
  const listed = [...covered, ...Object.keys(TESTED_ELSEWHERE), ...Object.keys(WITHOUT_ROW)];
  expect(listed.sort()).toEqual([...new Set(declared)].sort());
});

it.each(Object.entries(TESTED_ELSEWHERE))('%s has a test in its package', (_, [file, title]) => {
  expect(read(file)).toContain(title);
});
