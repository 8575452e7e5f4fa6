/** Runs the same probes against the previous release and this checkout, and compares the outcomes. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { missingFromUpgradeGuide } from '../api/upgrade-guide.ts';
import { bundle, extractRelease, hasRelease } from '../upgrade/bundle.ts';
import { ACCEPTED_DIFFERENCES, type Difference } from './accepted-differences.ts';
import type { Outcomes } from './observe.ts';

/** @param release undefined for this checkout */
async function outcomesOf(release: string | undefined): Promise<Outcomes> {
  const work = mkdtempSync(join(tmpdir(), 'ds-behaviour-'));
  onTestFinished(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
  const checkout = release === undefined ? ROOT : join(work, 'release');
  if (release !== undefined) extractRelease(release, checkout);
  const program = join(work, 'main.mjs');
  await bundle(join(import.meta.dirname, 'main.ts'), checkout, program);
  const cwd = `${program}.run`;
  mkdirSync(cwd);
  const child = fork(program, { cwd, execArgv: [] });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [[outcomes], [code]] = await Promise.all([
    Promise.race([once(child, 'message'), once(child, 'close')]),
    once(child, 'close'),
  ]);
  expect(code, `the exit code of the probes of ${release ?? 'this checkout'}`).toBe(0);
  return outcomes;
}

test.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  `this checkout behaves as ${PREVIOUS_RELEASE}, except where the upgrade guide says otherwise`,
  async () => {
    const [before, after] = await Promise.all([
      outcomesOf(PREVIOUS_RELEASE),
      outcomesOf(undefined),
    ]);
    expect(Object.keys(after).sort()).toEqual(Object.keys(before).sort());
    const covers = ({ probes, outcome }: Difference, name: string): boolean =>
      probes.test(name) && outcome.test(after[name]!);

    const changed = Object.keys(before).filter((name) => before[name] !== after[name]);
    const unlisted = changed
      .filter((name) => !ACCEPTED_DIFFERENCES.some((difference) => covers(difference, name)))
      .map((name) => `${name}: was ${before[name]}, is ${after[name]}`);
    const remedy = 'undo each change, or list it in UPGRADING.md and accepted-differences.ts';
    expect(unlisted.sort(), remedy).toEqual([]);

    const gone = ACCEPTED_DIFFERENCES.filter((each) => !changed.some((name) => covers(each, name)));
    expect(gone, 'accepted differences that no probe finds').toEqual([]);
  },
);

test('the upgrade guide lists every accepted difference', () => {
  expect(missingFromUpgradeGuide(ACCEPTED_DIFFERENCES.map(({ listedAs }) => listedAs))).toEqual([]);
});
