import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { parse as parseDocs } from '../commands/docs.mjs';
import { passed as plantedPassed } from '../commands/planted.mjs';
import { passed as soakPassed } from '../commands/soak.mjs';
import { parse } from '../commands/test.mjs';
import { handOver } from '../setup/child.mjs';
import { members } from '../setup/workspace.mjs';
import { countResults, summaryLine, taskLine } from '../testing/report.mjs';
import { skipLines } from '../testing/skips.mjs';

describe('the selection of tasks', () => {
  const all = [...members('packages'), ...members('apps')];

  it('covers the checks and every workspace member by default', () => {
    const tests = all.map(({ manifest }) => `${manifest.name}#test`);
    const checks = ['//#lint', '//#typecheck', '//#boundaries', '//#test:scripts'];
    expect(parse([]).selection).toEqual([...checks, ...tests]);
    const release = tests.map((task) => `${task}:release`);
    expect(parse(['--release']).selection).toEqual(['//#test:installs', ...release]);
  });

  it('can be narrowed by name, and rejects an unknown name', () => {
    expect(parse(['lint', 'raft']).selection).toEqual(['//#lint', '@ds/raft#test']);
    const builds = parse(['build:packages']).selection;
    expect(builds).toContain('@ds/raft#build');
    expect(builds).not.toContain('@ds/bank#build');
    expect(() => parse(['biuld'])).toThrow("Unknown check or package 'biuld'");
  });

  it.each(all)('finds both test tasks in $name', ({ manifest }) => {
    expect(manifest.scripts).toMatchObject({
      test: 'vitest run --config ../../vitest.config.ts --mode quick',
      'test:release': expect.stringMatching(/^vitest run --config \S+ --mode release/),
    });
  });
});

describe('the final count', () => {
  const file = (status: string, tests: string[]) => ({
    name: 'log.test.ts',
    status,
    assertionResults: tests.map((each) => ({ status: each, fullName: `is ${each}` })),
  });
  const count = (ok: boolean, files?: ReturnType<typeof file>[], isCi = false) =>
    summaryLine(countResults([{ task: 'task', ok, ...(files && { files }) }], isCi));

  it('counts a task without a report as one check', () => {
    expect(count(true)).toBe('1 passed, 0 failed');
    expect(count(false)).toBe('0 passed, 1 failed');
  });

  it('counts each test once', () => {
    const tests = ['passed', 'failed', 'pending', 'todo', 'passed'];
    expect(count(false, [file('failed', tests)])).toBe('2 passed, 1 failed, 2 skipped');
  });

  it('counts a skipped test as a failure with CI=true', () => {
    expect(count(true, [file('passed', ['skipped'])], true)).toBe('0 passed, 1 failed');
  });

  it('lets only the tests of outside data skip with CI=true, and only with DS_DATA=none', () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    const skipped = file('passed', ['skipped']);
    const files = [skipped, { ...skipped, name: 'packages/raft/test/known/quorum.test.ts' }];
    vi.stubEnv('DS_DATA', 'none');
    expect(count(true, files, true)).toBe('0 passed, 1 failed, 1 skipped');
    vi.stubEnv('DS_DATA', 'data');
    expect(count(true, files, true)).toBe('0 passed, 2 failed');
  });

  it('is preceded by one line for each reason to skip', () => {
    const twice = file('passed', ['skipped', 'skipped']);
    const files = [
      { ...twice, name: 'packages/raft/test/known/quorum.test.ts' },
      { ...twice, name: 'packages/clock/test/known/hybrid-timestamp.test.ts' },
      {
        ...twice,
        assertionResults: [{ status: 'skipped', fullName: 'draws', note: 'no Firefox' }],
      },
      twice,
    ];
    expect(skipLines(countResults([{ task: 'task', ok: true, files }], false).skipped)).toEqual([
      'skipped 4: no data set in DS_DATA (see docs/evidence.md#known-answers)',
      'skipped 1: no Firefox',
      expect.stringMatching(/^skipped 2: a program/),
    ]);
  });

  it('counts a file that did not load, and an error outside every test', () => {
    expect(count(false, [file('failed', [])])).toBe('0 passed, 1 failed');
    expect(count(false, [file('passed', ['passed'])])).toBe('1 passed, 1 failed');
  });

  it('is preceded by one line for each package and check', () => {
    const files = [file('passed', ['passed', 'passed'])];
    const lines = [
      { task: 'raft', ok: true, files },
      { task: 'raft', ok: false, files },
      { task: 'scripts', ok: true, files },
      { task: 'lint', ok: false },
    ].map((result) => taskLine(result, false).replace(/ +/g, ' '));
    expect(lines).toEqual([
      '✓ raft 2 passed, 0 failed',
      '✗ raft 2 passed, 1 failed',
      '✓ scripts 2 passed, 0 failed',
      '✗ lint',
    ]);
  });

  it('lists each failure with the start of its message', () => {
    const failed = (fullName: string, message: string) => ({
      status: 'failed',
      fullName,
      failureMessages: [message],
    });
    const assertionResults = [
      failed(
        'differs',
        `\u001b[31mError: 1 is not 2\u001b[39m\n\n${'x'.repeat(999)}\n  at a\n  at b`,
      ),
    ];
    const files = [
      { name: 'a.test.ts', status: 'failed', assertionResults },
      { ...file('failed', []), message: 'Cannot find module' },
    ];
    expect(countResults([{ task: 'task', ok: false, files }], false).failed).toEqual([
      `a.test.ts: differs\n    Error: 1 is not 2\n    ${'x'.repeat(300)}\n    at a`,
      'log.test.ts\n    Cannot find module',
    ]);
  });
});

it('a soak passes only when seeds ran and none failed', () => {
  expect(soakPassed({ seeds: 5, failed: [] })).toBe(true);
  expect(soakPassed({ seeds: 0, failed: [] })).toBe(false);
  expect(soakPassed({ seeds: 5, failed: [{ seed: 3, message: '' }] })).toBe(false);
});

it('planted bugs pass only when there are some and all are caught', () => {
  expect(plantedPassed({ bugs: [{ caught: true }] })).toBe(true);
  expect(plantedPassed({ bugs: [] })).toBe(false);
  expect(plantedPassed({ bugs: [{ caught: true }, { caught: false }] })).toBe(false);
});

it('a program that is handed the terminal gives its exit code', async () => {
  expect(await handOver(process.execPath, ['-e', 'process.exit(3)'])).toBe(3);
});

it('npm run docs rejects an invalid port and an unknown flag', () => {
  expect(parseDocs([])).toEqual({ port: '4000', build: false });
  expect(() => parseDocs(['--port', '70000'])).toThrow("from 0 to 65535, got '70000'");
  expect(() => parseDocs(['--biuld'])).toThrow('usage: npm run docs');
});

it('runs each task in exactly one shard', () => {
  const shards = ['1/3', '2/3', '3/3'].map((shard) => parse(['--shard', shard]).selection);
  expect(shards.flat().sort()).toEqual(parse([]).selection.sort());
  for (const shard of ['0/3', '4/3', 'half']) {
    expect(() => parse(['--shard', shard])).toThrow(`got '${shard}'`);
  }
});
