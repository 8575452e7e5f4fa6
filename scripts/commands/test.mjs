// `npm test` and `npm run test:release`: runs the checks through turbo and the tests in one task,
// then counts the results of all of them. A member whose inputs have passed before is not run again.
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { build, turbo } from '../setup/build.mjs';
import { handOver } from '../setup/child.mjs';
import { Stop } from '../setup/stop.mjs';
import { members, publicPackages, ROOT, readJson } from '../setup/workspace.mjs';
import { coreLaneIn } from '../testing/core-lane.mjs';
import { environmentHash } from '../testing/environment.mjs';
import { nameOf } from '../testing/member-reporter.mjs';
import {
  countResults,
  readReport,
  reportPath,
  summaryLine,
  taskLine,
  writeReport,
} from '../testing/report.mjs';
import { skipLines } from '../testing/skips.mjs';

/**
 * @typedef {import('../testing/report.mjs').TaskResult} TaskResult
 * @typedef {{ force: boolean, verbose: boolean }} Flags
 */

const CHECKS = ['lint', 'typecheck', 'boundaries'];
const RUN_SUMMARIES = join(ROOT, '.turbo', 'runs');
const VITEST_TASK = join(ROOT, 'scripts/testing/vitest-task.mjs');
const IS_CI = process.env.CI === 'true';

/** The tier of each task that runs vitest. */
const TIERS = {
  test: 'quick',
  'test:scripts': 'quick',
  'test:release': 'release',
  'test:installs': 'release',
};

/**
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
export async function run(args) {
  const { selection, core, force, json, verbose } = parse(args);
  // The lane is one of the inputs that turbo hashes, so a pass of it is no pass of the whole tier.
  if (core) process.env.DS_LANE = 'core';
  // The install tests pack the built packages.
  if (selection.includes('//#test:installs')) await build([]);
  const tests = selection.filter((taskId) => tierOf(taskId) !== undefined);
  const checks = selection.filter((taskId) => tierOf(taskId) === undefined);
  const flags = { force, verbose };
  const results = await Promise.all([runChecks(checks, flags), runTests(tests, flags)]);

  const totals = countResults(results.flat(), IS_CI);
  if (verbose) {
    for (const { title } of totals.skipped) console.log(`skipped: ${title}`);
  }
  for (const line of skipLines(totals.skipped)) console.log(line);
  for (const file of totals.flaky) console.log(`FLAKY: ${file}`);
  for (const title of totals.failed) console.log(`FAILED: ${title}`);
  console.log(`\n${summaryLine(totals)}`);
  const [passed, failed, skipped] = [totals.passed, totals.failed.length, totals.skipped.length];
  if (json) console.log(JSON.stringify({ passed, failed, skipped }));
  return passed > 0 && failed === 0 ? 0 : 1;
}

/**
 * Translates the command line into turbo tasks.
 * @param {string[]} args
 * @returns {{ selection: string[], core: boolean, force: boolean, json: boolean, verbose: boolean }}
 */
export function parse(args) {
  const all = [...members('packages'), ...members('apps')];
  const usage =
    'usage: npm test|run test:release [-- NAME... --core --force --json --verbose --shard 2/6]\n' +
    `Names: ${[...CHECKS, 'scripts', ...new Set(all.map(({ name }) => name))].join(', ')}.`;
  const flag = /** @type {const} */ ({ type: 'boolean', default: false });
  const text = /** @type {const} */ ({ type: 'string', default: '1/1' });
  const options = {
    release: flag,
    core: flag,
    force: flag,
    json: flag,
    verbose: flag,
    help: flag,
    shard: text,
  };
  let parsed;
  try {
    parsed = parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    throw new Stop(`${error.message.split('. ')[0]}.\n${usage}`);
  }
  const { release, core, force, json, verbose, help, shard } = parsed.values;
  if (help) throw new Stop(usage);
  if (core && (!release || parsed.positionals.length > 0)) {
    throw new Stop('--core selects a part of `npm run test:release`, and takes no names.');
  }

  const tests = release ? 'test:release' : 'test';
  const scripts = release ? '//#test:installs' : '//#test:scripts';
  const selected = all.filter(
    ({ kind, name }) => !core || coreLaneIn(`${kind}/${name}/`).length > 0,
  );
  const everyTest = [scripts, ...selected.map(({ manifest }) => `${manifest.name}#${tests}`)];
  const tasksOf = (/** @type {string} */ name) => {
    // A package and its demo may share a name.
    const named = all.filter((candidate) => candidate.name === name);
    if (named.length > 0) return named.map(({ manifest }) => `${manifest.name}#${tests}`);
    if (CHECKS.includes(name)) return [`//#${name}`];
    if (name === 'scripts') return [scripts];
    if (name === 'build:packages') {
      return publicPackages().map(({ manifest }) => `${manifest.name}#build`);
    }
    throw new Stop(`Unknown check or package '${name}'.\n${usage}`);
  };
  const defaults = release ? everyTest : [...CHECKS.flatMap(tasksOf), ...everyTest];
  const tasks = parsed.positionals.length > 0 ? parsed.positionals.flatMap(tasksOf) : defaults;
  return { selection: shardOf(tasks, shard), core, force, json, verbose };
}

/**
 * Deals the tasks out to parallel jobs, so that each runs in exactly one.
 * @param {string[]} tasks
 * @param {string} shard the job's number and the number of jobs, such as `2/6`
 * @returns {string[]}
 */
function shardOf(tasks, shard) {
  const [, number, count] = (/^(\d+)\/(\d+)$/.exec(shard) ?? []).map(Number);
  if (!(number >= 1 && number <= count)) {
    throw new Stop(
      `--shard must be a job's number and the number of jobs, such as 2/6, got '${shard}'.`,
    );
  }
  return tasks.filter((_, index) => index % count === number - 1);
}

/**
 * @param {string} taskId
 * @returns {string | undefined}
 */
function tierOf(taskId) {
  return TIERS[taskId.split('#').at(-1)];
}

/**
 * Prints one line for each check, and the whole log of one that fails.
 * @param {string[]} checks
 * @param {Flags} flags
 * @returns {Promise<TaskResult[]>}
 */
async function runChecks([first, ...others], { force, verbose }) {
  if (first === undefined) return [];
  rmSync(RUN_SUMMARIES, { recursive: true, force: true });
  const flags = ['--continue=dependencies-successful', '--summarize'];
  flags.push(`--output-logs=${verbose ? 'full' : 'errors-only'}`, ...(force ? ['--force'] : []));
  const { code, output } = await turbo(first, [...others, ...flags]);
  if (code !== 0 || verbose) console.log(output);

  const [summary] = existsSync(RUN_SUMMARIES) ? readdirSync(RUN_SUMMARIES) : [];
  const results = (summary ? readJson(join(RUN_SUMMARIES, summary)).tasks : [])
    .filter(({ command }) => command !== '<NONEXISTENT>')
    .map(({ taskId, execution }) => ({
      task: taskId.replace('//#', ''),
      ok: execution?.exitCode === 0,
    }));
  if (code !== 0 && results.every(({ ok }) => ok)) results.push({ task: 'turbo', ok: false });
  for (const result of results) console.log(taskLine(result, IS_CI));
  return results;
}

/**
 * @param {string[]} taskIds of one tier
 * @param {Flags} flags
 * @returns {Promise<TaskResult[]>}
 */
async function runTests(taskIds, { force, verbose }) {
  if (taskIds.length === 0) return [];
  const tier = tierOf(taskIds[0]);
  /** @type {TaskResult[]} */
  const results = [];
  const outdated = [];
  for (const { dir, hash } of await hashInputs(taskIds)) {
    const report = force || hash === undefined ? undefined : readReport(dir, tier);
    if (report !== undefined && report.hash === hash) {
      const result = { task: nameOf(dir), ok: true, files: report.files };
      console.log(`${taskLine(result, IS_CI)} (cached)`);
      results.push(result);
    } else {
      rmSync(reportPath(dir, tier), { force: true });
      outdated.push({ dir, hash });
    }
  }
  if (outdated.length === 0) return results;

  const args = [tier, ...(verbose ? [] : ['--quiet']), ...outdated.map(({ dir }) => dir)];
  const code = await handOver(process.execPath, [VITEST_TASK, ...args], { cwd: ROOT });
  for (const { dir, hash } of outdated) {
    const report = readReport(dir, tier);
    const result = { task: nameOf(dir), ok: report?.ok ?? false, files: report?.files };
    const hasPassed = countResults([result], IS_CI).failed.length === 0;
    if (hasPassed && report.isReusable) writeReport(dir, tier, { ...report, hash });
    results.push(result);
  }
  const isExplained = code === 0 || countResults(results, false).failed.length > 0;
  return isExplained ? results : [...results, { task: 'an error outside every test', ok: false }];
}

/**
 * Asks turbo for the hash of each task's inputs, which turbo.json lists.
 * @param {string[]} taskIds
 * @returns {Promise<{ dir: string, hash: string | undefined }[]>} no hash if caching is off
 */
async function hashInputs(taskIds) {
  const [first, ...others] = taskIds;
  const { code, output, stdout } = await turbo(first, [...others, '--dry=json']);
  if (code !== 0) throw new Stop(`turbo could not hash the inputs of the tests:\n${output}`);
  const environment = environmentHash();
  return JSON.parse(stdout)
    .tasks.filter(({ taskId }) => taskIds.includes(taskId))
    .map(({ directory, hash, resolvedTaskDefinition }) => ({
      dir: join(ROOT, directory || 'scripts'),
      hash: resolvedTaskDefinition.cache ? `${hash} ${environment}` : undefined,
    }));
}
