/** Asks vitest which files each lane of `.ci/run` has, and runs the task that repeats flaky ones. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from '../../commands/test.mjs';
import { capture } from '../../setup/child.mjs';
import { members, ROOT, tool } from '../../setup/workspace.mjs';
import { CORE_LANE, CORE_PACKAGES } from '../../testing/core-lane.mjs';
import { countResults, readReport } from '../../testing/report.mjs';
import { write } from './project.ts';

const MEMBERS = [...members('packages'), ...members('apps')];
/** This file may itself run in any lane. */
const NO_LANE = { DS_LANE: '', DS_EXTENDED: '' };

/** The folders that `npm test` with these arguments passes to vitest. */
function foldersOf(args: string[]): string[] {
  return parse(args).selection.flatMap((task: string) => {
    if (task.startsWith('//#test:')) return ['scripts/'];
    const member = MEMBERS.find(({ manifest }) => task.startsWith(`${manifest.name}#`));
    return member ? [`${member.kind}/${member.name}/`] : [];
  });
}

async function list(mode: string, filters: string[], env = {}): Promise<string[]> {
  const args = [
    tool('vitest', 'vitest.mjs'),
    'list',
    ...filters,
    '--mode',
    mode,
    '--filesOnly',
    '--json',
  ];
  const options = { cwd: ROOT, env: { ...NO_LANE, ...env } };
  const { code, output, stdout } = await capture(process.execPath, args, options);
  expect(code, output).toBe(0);
  return JSON.parse(stdout).map(({ file }: { file: string }) => relative(ROOT, file));
}

it('`.ci/run --all` runs every test file exactly once', async () => {
  const extended = { DS_EXTENDED: '1' };
  const quick = await list('quick', foldersOf([]), extended);
  const release = await list('release', foldersOf(['--release']), extended);
  const patterns = ['*.test.*', '*.spec.*'];
  const { stdout } = await capture('git', ['ls-files', '-co', '--exclude-standard', ...patterns], {
    cwd: ROOT,
  });
  expect([...quick, ...release].sort()).toEqual(stdout.trim().split('\n').sort());
});

it("each path of the core's lane has tests, and `--core` runs the members that they are in", async () => {
  const files = await list('release', CORE_LANE);
  const folders = foldersOf(['--release', '--core']);
  // `internal` has only quick tests.
  const empty = CORE_LANE.filter((path) => !files.some((file) => file.startsWith(path)));
  expect(empty.filter((path) => path !== 'packages/internal/')).toEqual([]);
  expect(files.filter((file) => !folders.some((folder) => file.startsWith(folder)))).toEqual([]);
  expect(members('packages').length - CORE_PACKAGES.length, 'the extras').toBe(19);
});

/** A test file that runs `body` in its first run, or in all. */
const failing = (body: string, when: 'once' | 'always'): string => `
import { existsSync, writeFileSync } from 'node:fs';
import { it } from 'vitest';
it('runs', async () => {
  const mark = import.meta.filename + '.ran';
  if (${when === 'once'} && existsSync(mark)) return;
  writeFileSync(mark, '');
  ${body}
});`;
const THROW = "throw new Error('too slow');";
const REJECT =
  "Promise.reject(new Error('too slow')); await new Promise((resolve) => setTimeout(resolve, 50));";

it.each([
  ['a.slow.test.ts', THROW, 'once', { code: 0, failed: 0, flaky: 1 }],
  ['a.slow.test.ts', REJECT, 'once', { code: 0, failed: 0, flaky: 1 }],
  ['a.slow.test.ts', THROW, 'always', { code: 1, failed: 1, flaky: 0 }],
  ['a.slow.test.ts', REJECT, 'always', { code: 1, failed: 1, flaky: 0 }],
  ['a.heavy.test.ts', THROW, 'once', { code: 1, failed: 1, flaky: 0 }],
] as const)('%s that does `%s` %s ends as %j', async (name, body, when, expected) => {
  const dir = mkdtempSync(join(ROOT, 'scripts/test/trial-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  write(dir, name, failing(body, when));

  const args = [join(ROOT, 'scripts/testing/vitest-task.mjs'), 'release', '--quiet', dir];
  const { code, output } = await capture(process.execPath, args, { cwd: ROOT, env: NO_LANE });
  const { failed, flaky } = countResults([{ task: name, ...readReport(dir, 'release')! }], false);
  expect({ code, failed: failed.length, flaky: flaky.length }, output).toEqual(expected);
});
