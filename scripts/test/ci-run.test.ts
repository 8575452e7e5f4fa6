/** Runs a copy of `.ci/run` with stand-ins for the commands that it calls. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const NPM = `if [ "$2" = test:release ]; then echo "$LAST_LINE"; exit "$CODE"; fi
echo '3 passed, 0 failed'`;

it.skipIf(process.platform === 'win32').each([
  ['2 passed, 0 failed, 1 skipped', 0, '5 passed, 0 failed', 0],
  ['2 passed, 4 failed', 1, '5 passed, 4 failed', 1],
  ['0 passed, 0 failed', 1, '3 passed, 1 failed', 1],
  ['no count', 1, '3 passed, 1 failed', 1],
  ['no count', 0, '3 passed, 1 failed', 1],
])("a tier that prints '%s' and exits with %i makes '%s'", (lastLine, code, total, status) => {
  const root = mkdtempSync(join(tmpdir(), 'ds-ci-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const ci = join(root, '.ci');
  mkdirSync(ci);
  copyFileSync(join(import.meta.dirname, '../../.ci/run'), join(ci, 'run'));
  for (const [name, body] of Object.entries({ 'install-programs': '', node: '', npm: NPM })) {
    writeFileSync(join(ci, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  }

  const env = { PATH: ci + delimiter + process.env.PATH, LAST_LINE: lastLine, CODE: `${code}` };
  const run = spawnSync('bash', [join(ci, 'run')], { env, encoding: 'utf8' });
  expect([run.stdout.trimEnd().split('\n').at(-1), run.status]).toEqual([total, status]);
});
