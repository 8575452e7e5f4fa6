// Runs one tier of the tests of some workspace members with the root vitest.config.ts, and writes
// the reports that `npm test` counts. All members run together, so that the modules which they
// have in common are loaded and optimized once per worker.
//
// A release test that waits in real time can fail because the others took the processor. So such
// a file runs once more, alone. If it then passes, it is reported as flaky, and fails nothing.
//
// usage: node vitest-task.mjs quick|release [--quiet] FOLDER...
import { availableParallelism } from 'node:os';
import { relative, resolve, sep } from 'node:path';
import { parseArgs } from 'node:util';
import { startVitest } from 'vitest/node';
import { ROOT } from '../setup/workspace.mjs';
import { coreLaneIn } from './core-lane.mjs';
import { MemberReporter, MemberResults } from './member-reporter.mjs';

const cores = availableParallelism();

/** The project of vitest.config.ts whose release tests wait in real time. */
const REAL_TIME = 'isolated';

/**
 * The groups of projects that run side by side, each in its own vitest. Most isolated release tests
 * wait for servers, downloads and real timeouts. In one queue, they would at times hold every worker
 * while the cores idle. So the tests that only compute have their own workers, at a lower priority.
 */
const GROUPS = {
  quick: [{ maxWorkers: cores + 1 }],
  release: [
    { project: [REAL_TIME], maxWorkers: cores + 2 },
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
const results = new MemberResults(dirs, tier, GROUPS[tier].length);
// Without the trailing slash, packages/storage would also match packages/storage-lsm.
const paths = dirs.map((dir) => `${relative(ROOT, dir).replaceAll(sep, '/')}/`);
const filters = process.env.DS_LANE === 'core' ? paths.flatMap(coreLaneIn) : paths;
const runs = await Promise.all(GROUPS[tier].map((group) => run(filters, group, results)));

if (tier === 'release') {
  const modules = runs.flatMap((vitest) => vitest.state.getTestModules());
  for (const { moduleId, project } of modules) {
    if (project.name === REAL_TIME) await repeatIfFailed(moduleId);
  }
}
results.write();
process.exitCode = results.hasPassed() ? 0 : 1;

/**
 * @param {string[]} filters
 * @param {import('vitest/node').CliOptions} options
 * @param {MemberResults} results
 */
function run(filters, options, results) {
  const reporter = new MemberReporter(results);
  return startVitest('test', filters, {
    ...options,
    mode: tier,
    run: true,
    passWithNoTests: true,
    reporters: values.quiet ? [reporter] : ['default', reporter],
  });
}

/** @param {string} file */
async function repeatIfFailed(file) {
  const first = results.resultOf(file);
  if (first?.status !== 'failed') return;

  console.log(`\nrunning ${first.name} once more, alone`);
  const alone = new MemberResults(dirs, tier, 1);
  await run([first.name], { project: [REAL_TIME] }, alone);
  const second = alone.resultOf(file);
  if (alone.hasPassed() && second?.status === 'passed') {
    Object.assign(first, second, { isFlaky: true });
  }
}
