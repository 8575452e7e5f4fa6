import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ACCEPTED_BREAKS } from './accepted-breaks.ts';
import { breaksSince } from './program.ts';
import { PREVIOUS_RELEASE, RECORDED_CHECKOUT, RECORDED_RELEASE } from './releases.ts';
import { extractReport, recordReport } from './report.ts';
import { missingFromUpgradeGuide } from './upgrade-guide.ts';

if (RECORDED_RELEASE !== undefined) await recordReport(RECORDED_RELEASE, RECORDED_CHECKOUT);

test(`the API of ${PREVIOUS_RELEASE} holds, apart from the accepted breaks`, () => {
  const work = realpathSync(mkdtempSync(join(tmpdir(), 'ds-api-')));
  onTestFinished(() => rmSync(work, { recursive: true, force: true }));
  const breaks = breaksSince(extractReport(PREVIOUS_RELEASE, work));

  const unlisted = breaks.filter(({ at }) => !ACCEPTED_BREAKS.some((each) => each.at.test(at)));
  const remedy = 'undo each change, or list it in UPGRADING.md and accepted-breaks.ts';
  expect(
    unlisted.map(({ at, why }) => `${at}: ${why}`),
    remedy,
  ).toEqual([]);

  const gone = ACCEPTED_BREAKS.filter((each) => !breaks.some(({ at }) => each.at.test(at)));
  expect(gone, 'accepted breaks that do not occur').toEqual([]);
});

test('the upgrade guide lists every accepted break', () => {
  expect(missingFromUpgradeGuide(ACCEPTED_BREAKS.map(({ listedAs }) => listedAs))).toEqual([]);
});
