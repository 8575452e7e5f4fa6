/** Runs a copy of `.ci/run` with stand-ins for the commands that it calls. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';

const NPM = `echo "npm $* extended=$DS_EXTENDED"
if [ "$2" = test:release ]; then echo "$OUTPUT"; exit "$CODE"; fi
echo '3 passed, 0 failed'`;

/** @param output what the release tier prints */
function runCi(args: string[], output: string, code: number) {
  const root = mkdtempSync(join(tmpdir(), 'ds-ci-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const ci = join(root, '.ci');
  mkdirSync(ci);
  copyFileSync(join(import.meta.dirname, '../../.ci/run'), join(ci, 'run'));
  for (const [name, body] of Object.entries({ 'install-programs': '', node: '', npm: NPM })) {
    writeFileSync(join(ci, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  }

  const env = { PATH: ci + delimiter + process.env.PATH, OUTPUT: output, CODE: `${code}` };
  const { stdout, status } = spawnSync('bash', [join(ci, 'run'), ...args], {
    env,
    encoding: 'utf8',
  });
  return { lines: stdout.trimEnd().split('\n'), status };
}

describe.skipIf(process.platform === 'win32')('.ci/run', () => {
  it.each([
    ['2 passed, 0 failed, 1 skipped', 0, '5 passed, 0 failed', 0],
    ['2 passed, 4 failed', 1, '5 passed, 4 failed', 1],
    ['0 passed, 0 failed', 1, '3 passed, 1 failed', 1],
    ['no count', 1, '3 passed, 1 failed', 1],
    ['no count', 0, '3 passed, 1 failed', 1],
  ])("a tier that prints '%s' and exits with %i makes '%s'", (lastLine, code, total, expected) => {
    const { lines, status } = runCi([], lastLine, code);
    expect([lines.at(-1), status]).toEqual([total, expected]);
  });

  it('names the flaky files in its last lines', () => {
    const { lines, status } = runCi([], 'FLAKY: a.slow.test.ts\n2 passed, 0 failed', 0);
    expect([lines.slice(-2), status]).toEqual([['FLAKY: a.slow.test.ts', '5 passed, 0 failed'], 0]);
  });

  it.each([
    [[], ['test --silent -- extended=', 'test:release --silent -- --core extended=']],
    [
      ['--all', '--shard', '2/6'],
      [
        'test --silent -- --shard 2/6 extended=1',
        'test:release --silent -- --shard 2/6 extended=1',
      ],
    ],
  ])('with %j selects its lane', (args, calls) => {
    const { lines } = runCi(args, '2 passed, 0 failed', 0);
    const called = lines.filter((line) => line.includes('extended='));
    expect(called).toEqual(calls.map((call) => `npm run ${call}`));
  });
});
