// The `test` and `test:release` task of every workspace member: runs the member's tests of one tier
// with the root vitest.config.ts, and writes the report that `npm test` counts.
//
// usage: node vitest-task.mjs quick|release [FOLDER]   (default: the working directory)
import { rmSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { startVitest } from 'vitest/node';
import { ROOT } from '../setup/workspace.mjs';
import { reportPath } from './report.mjs';

const [tier, folder = '.'] = process.argv.slice(2);
const dir = resolve(folder);

rmSync(reportPath(dir, tier), { force: true });
// Tests resolve paths such as DS_DATA against the repository root.
process.chdir(ROOT);
process.env.DS_TIER = tier;
process.env.DS_TEST_FOLDER = relative(ROOT, dir).replaceAll(sep, '/');
// Without the trailing separator, packages/storage would also match packages/storage-lsm.
await startVitest('test', [join(relative(ROOT, dir), '/')], {
  run: true,
  passWithNoTests: true,
  reporters: ['default', ['json', { outputFile: reportPath(dir, tier) }]],
});
