// Runs one tier of the tests of some workspace members with the root vitest.config.ts, and writes
// the reports that `npm test` counts. All members run together, so that the modules which they
// have in common are loaded and optimized once per worker.
//
// usage: node vitest-task.mjs quick|release [--quiet] FOLDER...
import { availableParallelism } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { startVitest } from 'vitest/node';
import { ROOT } from '../setup/workspace.mjs';
import { MemberReporter, MemberResults } from './member-reporter.mjs';

const cores = availableParallelism();

/**
 * The groups of projects that run side by side, each in its own vitest. Most isolated release tests
 * wait for servers, downloads and real timeouts. In one queue, they would at times hold every worker
 * while the cores idle. So the tests that only compute have their own workers, at a lower priority.
 */
const LANES = {
  quick: [{ maxWorkers: cores + 1 }],
  release: [
    { project: ['isolated'], maxWorkers: cores + 2 },
    { project: ['computing', 'shared'], maxWorkers: cores },
  ],
};

const { values, positionals } = parseArgs({
  options: { quiet: { type: 'boolean', default: false } },
  allowPositionals: true,
});
const [tier, ...folders] = positionals;
const dirs = folders.map((folder) => resolve(folder));

// Tests resolve paths such as DS_DATA against the repository root.
process.chdir(ROOT);
// The tests start thousands of Node processes.
const results = new MemberResults(dirs, tier, LANES[tier].length);
// Without the trailing separator, packages/storage would also match packages/storage-lsm.
const filters = dirs.map((dir) => join(relative(ROOT, dir), '/'));
const runs = LANES[tier].map((lane) => {
  const reporter = new MemberReporter(results);
  return startVitest('test', filters, {
    ...lane,
    mode: tier,
    run: true,
    passWithNoTests: true,
    reporters: values.quiet ? [reporter] : ['default', reporter],
  });
});
await Promise.all(runs);
results.write();
