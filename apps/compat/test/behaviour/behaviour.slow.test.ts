/**
 * Runs the same probes against the previous release and this checkout, and compares the outcomes.
 * `DS_FROM` and `DS_TO` name other releases to compare.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { minorOf, PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { upgradeGuideOf } from '../api/upgrade-guide.ts';
import { bundle, extractRelease, hasRelease } from '../upgrade/bundle.ts';
import { ACCEPTED_DIFFERENCES, type Difference } from './accepted-differences.ts';
import type { Outcomes } from './observe.ts';

const FROM = process.env.DS_FROM || PREVIOUS_RELEASE;
const TO = process.env.DS_TO || undefined;
const PROGRAMS = ['main.ts', ...(minorOf(FROM) >= 7 ? ['main-since-0.7.ts'] : [])];

/** @param release undefined for this checkout */
async function outcomesOf(release: string | undefined): Promise<Outcomes> {
  const work = mkdtempSync(join(tmpdir(), 'ds-behaviour-'));
  onTestFinished(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
  const checkout = release === undefined ? ROOT : join(work, 'release');
  if (release !== undefined) extractRelease(release, checkout);
  const outcomes: Outcomes = {};
  for (const name of PROGRAMS) {
    const program = join(work, `${name}.mjs`);
    await bundle(join(import.meta.dirname, name), checkout, program);
    Object.assign(outcomes, await run(program, release));
  }
  return outcomes;
}

async function run(program: string, release: string | undefined): Promise<Outcomes> {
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

test.skipIf(!hasRelease(FROM) && process.env.CI !== 'true')(
  `${TO ?? 'this checkout'} behaves as ${FROM}, except where the upgrade guide says otherwise`,
  async () => {
    const [before, after] = await Promise.all([outcomesOf(FROM), outcomesOf(TO)]);
    expect(Object.keys(after).sort()).toEqual(Object.keys(before).sort());
    const last = TO === undefined ? Number.POSITIVE_INFINITY : minorOf(TO);
    const accepted = Object.entries(ACCEPTED_DIFFERENCES)
      .filter(([release]) => minorOf(release) > minorOf(FROM) && minorOf(release) <= last)
      .flatMap(([, differences]) => differences);
    const covers = ({ probes, outcome }: Difference, name: string): boolean =>
      probes.test(name) && outcome.test(after[name]!);

    const changed = Object.keys(before).filter((name) => before[name] !== after[name]);
    const unlisted = changed
      .filter((name) => !accepted.some((difference) => covers(difference, name)))
      .map((name) => `${name}: was ${before[name]}, is ${after[name]}`);
    const remedy = 'undo each change, or list it in UPGRADING.md and accepted-differences.ts';
    expect(unlisted.sort(), remedy).toEqual([]);

    // Over several releases, a later change may undo an earlier one.
    if (FROM !== PREVIOUS_RELEASE) return;
    const gone = accepted.filter((difference) => !changed.some((name) => covers(difference, name)));
    expect(gone, 'accepted differences that no probe finds').toEqual([]);
  },
);

test.for(Object.entries(ACCEPTED_DIFFERENCES))(
  'the upgrade guide lists the accepted differences of %s',
  ([release, differences]) => {
    const section = upgradeGuideOf(release);
    expect(differences.filter(({ listedAs }) => !section.includes(listedAs))).toEqual([]);
  },
);
