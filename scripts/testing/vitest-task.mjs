// Runs one tier of the tests of some workspace members with the root vitest.config.ts, and writes
// the reports that `npm test` counts. All members share one vitest, so that the modules which they
// have in common are loaded and optimized once per worker.
//
// usage: node vitest-task.mjs quick|release [--quiet] [FOLDER...]   (default: the working directory)
import { join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { startVitest } from 'vitest/node';
import { ROOT } from '../setup/workspace.mjs';
import { MemberReporter } from './member-reporter.mjs';

const { values, positionals } = parseArgs({
  options: { quiet: { type: 'boolean', default: false } },
  allowPositionals: true,
});
const [tier, ...folders] = positionals;
const dirs = (folders.length > 0 ? folders : ['.']).map((folder) => resolve(folder));

// Tests resolve paths such as DS_DATA against the repository root.
process.chdir(ROOT);
process.env.DS_TIER = tier;
const reporter = new MemberReporter(dirs, tier);
// Without the trailing separator, packages/storage would also match packages/storage-lsm.
const filters = dirs.map((dir) => join(relative(ROOT, dir), '/'));
await startVitest('test', filters, {
  run: true,
  passWithNoTests: true,
  reporters: values.quiet ? [reporter] : ['default', reporter],
});
