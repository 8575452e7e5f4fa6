import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { ACCEPTED_BREAKS } from './accepted-breaks.ts';
import { compile, type Findings, releasesWithPrograms } from './program.ts';
import { RECORDED_CHECKOUT, RECORDED_RELEASE } from './releases.ts';
import { extractReports, type Report, recordReport, reportedReleases } from './report.ts';
import { wholeUpgradeGuide } from './upgrade-guide.ts';

if (RECORDED_RELEASE !== undefined) await recordReport(RECORDED_RELEASE, RECORDED_CHECKOUT);

let reports: Report[];
let breaks: Findings['breaks'];
let errorsOf: Findings['errorsOf'];

beforeAll(() => {
  const work = realpathSync(mkdtempSync(join(tmpdir(), 'ds-api-')));
  reports = extractReports(work);
  ({ breaks, errorsOf } = compile(reports));
  return () => rmSync(work, { recursive: true, force: true });
});

describe.each(reportedReleases())('the API of %s', (release) => {
  const accepted = ACCEPTED_BREAKS[release] ?? {};

  test('has no breaks other than the accepted ones', () => {
    const unexpected = breaks.get(release)!.filter(({ at }) => !Object.hasOwn(accepted, at));
    expect(unexpected.map(({ at, why }) => `${at}: ${why}`)).toEqual([]);
  });
});

const reportOf = (release: string) => reports.find((report) => report.release === release)!;

describe.each(releasesWithPrograms())('the programs of %s', (release) => {
  test('compile against that release', () => {
    expect(errorsOf(release, reportOf(release))).toEqual([]);
  });

  test('compile against the current sources', () => {
    expect(errorsOf(release)).toEqual([]);
  });
});

test.for([
  ['0.6.0', '0.7.0', ['collection-types.ts']],
  ['0.7.0', '0.8.0', ['limiter-switches.ts', 'opener-choice.ts']],
] as const)('the programs of %s notice the types that %s broke', ([release, next, broken]) => {
  const files = errorsOf(release, reportOf(next)).map((error) => error.split(':')[0]);
  expect(new Set(files)).toEqual(new Set(broken));
});

describe.each(Object.entries(ACCEPTED_BREAKS))('the accepted breaks of %s', (release, accepted) => {
  test('all still occur', () => {
    const found = new Set(breaks.get(release)!.map(({ at }) => at));
    expect(Object.keys(accepted).filter((at) => !found.has(at))).toEqual([]);
  });

  test('are all named in the upgrade guide', () => {
    const guide = wholeUpgradeGuide();
    expect([...new Set(Object.values(accepted))].filter((name) => !guide.includes(name))).toEqual(
      [],
    );
  });
});
