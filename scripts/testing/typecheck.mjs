// Type-checks the sources. One program covers all packages and apps, so shared code is read once.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { members, ROOT, tool } from '../setup/workspace.mjs';

const pages = members('apps').map(({ dir }) => join(dir, 'web'));
for (const project of [ROOT, join(ROOT, 'scripts'), ...pages.filter((dir) => existsSync(dir))]) {
  // Each further checker would resolve the shared types again, while tests wait for the cores.
  const args = [tool('typescript-native', 'bin/tsc'), '-p', project, '--checkers', '1'];
  if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0) process.exitCode = 1;
}
