// `npm run mutate -- FILE... [--tests FILE]...`: plants small bugs in source files with Stryker, one
// at a time, and lists those that the nearest tests miss.
//
// Stryker is installed here and only here, into scripts/mutate/node_modules. It works on a copy of
// the package in .ds/mutate, so an interrupted run leaves the sources as they are.
import { mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { parseArgs } from 'node:util';
import { memberOf, nearestTests } from '../mutate/nearest-tests.mjs';
import { handOver } from '../setup/child.mjs';
import { install } from '../setup/install.mjs';
import { Stop } from '../setup/stop.mjs';
import { ROOT } from '../setup/workspace.mjs';

const TOOLS = join(ROOT, 'scripts/mutate');
const OUTPUT = '.ds/mutate';
const LINES = /:\d+-\d+$/;
const USAGE =
  'usage: npm run mutate -- FILE_OR_FOLDER[:FIRST_LINE-LAST_LINE]... [--tests FILE_OR_FOLDER]... [--incremental] [--workers N]';

/** @param {string[]} args */
export async function run(args) {
  const { positionals, values } = parse(args);
  const targets = positionals.flatMap((given) => {
    const [lines = ''] = LINES.exec(given) ?? [];
    return filesOf(given.replace(LINES, ''), 'src', '.ts').map((file) => file + lines);
  });
  const files = targets.map((target) => target.replace(LINES, ''));
  if (files.length === 0) throw new Stop(USAGE);
  if (!/^[1-9]\d*$/.test(values.workers ?? '1')) {
    throw new Stop(`--workers must be a positive integer, got '${values.workers}'.`);
  }
  const given = values.tests?.flatMap((path) => filesOf(path, 'test', '.test.ts'));
  const tests = [...new Set(given ?? files.flatMap((file) => nearestTests(ROOT, file)))];
  if (tests.length === 0) throw new Stop('No test uses these files: name some with --tests.');
  const members = new Set([...files, ...tests].map(memberOf));
  // The tests of another package would import the original, in which nothing is planted.
  if (members.size > 1) {
    throw new Stop(`The files and tests must be of one package, got ${[...members].join(', ')}.`);
  }

  await install({
    dir: TOOLS,
    manifests: [join(TOOLS, 'package.json')],
    args: ['--ignore-workspace'],
  });
  console.error(`Running against each mutant:\n${tests.map((test) => `  ${test}\n`).join('')}`);
  const settings = join(ROOT, OUTPUT, 'stryker.json');
  mkdirSync(join(ROOT, OUTPUT), { recursive: true });
  writeFileSync(settings, JSON.stringify(settingsOf(targets, values)));
  const stryker = join(TOOLS, 'node_modules/@stryker-mutator/core/bin/stryker.js');
  const env = { DS_MUTATE_TESTS: JSON.stringify(tests) };
  return handOver(process.execPath, [stryker, 'run', settings], { cwd: ROOT, env });
}

function parse(args) {
  try {
    const options = {
      tests: { type: 'string', multiple: true },
      incremental: { type: 'boolean' },
      workers: { type: 'string' },
    };
    return parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    throw new Stop(`${error.message}\n${USAGE}`);
  }
}

/** The file, or those in the folder that end in `suffix`, relative to the root. */
function filesOf(given, part, suffix) {
  const path = resolve(process.env.INIT_CWD ?? '', given);
  const fromRoot = (each) => relative(ROOT, each).replaceAll(sep, '/');
  const stat = statSync(path, { throwIfNoEntry: false });
  if (!stat || !new RegExp(`^(packages|apps)/[^/]+/${part}(/|$)`).test(fromRoot(path))) {
    throw new Stop(`'${given}' is no file or folder in the ${part} of a package.\n${USAGE}`);
  }
  const names = stat.isDirectory() ? readdirSync(path, { recursive: true }) : [''];
  return names.map((name) => fromRoot(join(path, name))).filter((file) => file.endsWith(suffix));
}

function settingsOf(targets, { incremental = false, workers }) {
  const member = memberOf(targets[0]);
  const copied = ['package.json', 'scripts/testing/**'];
  copied.push(...['package.json', 'src/**', 'test/**'].map((path) => `${member}/${path}`));
  return {
    mutate: targets,
    ignorePatterns: ['**', ...copied.map((pattern) => `!/${pattern}`)],
    // typescript-hooks.mjs knows this path, and imports the originals of the files that a copy lacks.
    tempDirName: `${OUTPUT}/copies`,
    cleanTempDir: 'always',
    plugins: [join(TOOLS, 'runner.mjs')],
    testRunner: 'kept-thread',
    concurrency: workers && Number(workers),
    incremental,
    incrementalFile: `${OUTPUT}/results/${member}.json`,
    // The tests only remove the types.
    disableTypeChecks: false,
    // The runner detects hangs itself, in a way that the machine's load does not affect.
    timeoutMS: 3_600_000,
    dryRunTimeoutMinutes: 30,
    reporters: ['clear-text', 'progress', 'html', 'json'],
    clearTextReporter: { logTests: false, reportTests: false },
    htmlReporter: { fileName: `${OUTPUT}/report.html` },
    jsonReporter: { fileName: `${OUTPUT}/report.json` },
  };
}
