// Type-checks the sources. One program covers all packages and apps, and one all their pages, so
// that shared code is read as few times as possible.
//
// usage: node typecheck.mjs [PROJECT...]   (default: those of the repository)
import { spawnSync } from 'node:child_process';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { ROOT, tool } from '../setup/workspace.mjs';

// The checker keeps most of what it allocates, about 2 GB, so Go's collector would mostly mark the
// same objects again and again. With memory to spare, it runs only near a limit.
const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
const collector = memoryBytes > 7 * 2 ** 30 ? { GOGC: 'off', GOMEMLIMIT: '4GiB' } : {};
const env = { ...collector, ...process.env };

const named = process.argv.slice(2);
const all = [ROOT, join(ROOT, 'scripts'), join(ROOT, 'apps/tsconfig.pages.json')];

for (const project of named.length > 0 ? named : all) {
  // Each further checker would resolve the shared types again, while tests wait for the cores.
  const args = [tool('typescript-native', 'bin/tsc'), '-p', project, '--checkers', '1'];
  if (spawnSync(process.execPath, args, { env, stdio: 'inherit' }).status !== 0)
    process.exitCode = 1;
}
