// The thread that runs test files again and again, each time with another mutant switched on.
//
// vitest starts a new worker for every run, and loading the sources and warming them up costs far
// more than the tests that a mutant needs. So this file calls vitest's runner itself, and evaluates
// only the setup file and the test files again. It provides the part of the state of a vitest worker
// that `expect`, `vi` and the runner read, which must be checked when vitest is upgraded.
import '../testing/register-typescript.mjs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parentPort } from 'node:worker_threads';
import { startTests } from 'vitest/internal/browser';
import { VitestSnapshotEnvironment } from 'vitest/runtime';

const config = {
  root: process.cwd(),
  setupFiles: [fileURLToPath(new URL('../testing/setup.ts', import.meta.url))],
  sequence: { setupFiles: 'list', hooks: 'stack' },
  // test-thread.mjs ends a test that hangs.
  testTimeout: 0,
  hookTimeout: 0,
  maxConcurrency: 1,
  expect: {},
  experimental: { importDurations: { limit: 0 } },
  snapshotOptions: { updateSnapshot: 'none', snapshotEnvironment: new VitestSnapshotEnvironment() },
};
const state = {
  config,
  ctx: { pool: 'threads' },
  durations: { fetch: 0 },
  environment: { name: 'node' },
  metaEnv: process.env,
  onCleanup() {},
  rpc: {
    snapshotSaved() {},
    resolveSnapshotPath: (file) => join(dirname(file), '__snapshots__', `${basename(file)}.snap`),
  },
};
globalThis.__vitest_worker__ = state;
/** The instrumented sources read the active mutant here, and record their coverage. */
const stryker = (globalThis.__stryker__ = {});
const { TestRunner } = await import('vitest');
const fc = await import('fast-check');

const pathOf = (file) => relative(config.root, file).replaceAll(sep, '/');
const idOf = (test) => `${pathOf(test.file.filepath)}#${test.id}`;
let importCount = 0;

/** Runs the tests with the given ids, or all, in one file, and stops at the first failure. */
class Runner extends TestRunner {
  trace = undefined;
  #ids;

  constructor(ids) {
    super(config);
    this.#ids = ids;
  }

  async importFile(file) {
    stryker.currentTestId = undefined;
    importCount += 1;
    await import(`${pathToFileURL(file)}?run=${importCount}`);
    // No counterexample is shown, so none is shrunk.
    fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });
  }

  onCollected([file]) {
    if (this.#ids) select(file, new Map(this.#ids.map((id, rank) => [id, rank])));
  }

  onBeforeRunSuite(suite) {
    stryker.currentTestId = undefined;
    return super.onBeforeRunSuite(suite);
  }

  async onBeforeRunTask(test) {
    await super.onBeforeRunTask(test);
    if (test.mode !== 'run') return;
    // The sources look it up at every branch, which is fastest with a string that is a key already.
    if (!this.#ids) [stryker.currentTestId] = Object.keys({ [idOf(test)]: 0 });
    parentPort.postMessage({ type: 'running', id: idOf(test) });
  }

  onAfterRunTask(test) {
    super.onAfterRunTask(test);
    parentPort.postMessage({ type: 'running', id: undefined });
    if (test.result.state === 'fail') this.cancelRun = true;
  }
}

/** Skips the tests without a rank, and sorts the others. Returns the lowest rank within `task`. */
function select(task, ranks) {
  let rank = ranks.get(idOf(task)) ?? Number.MAX_VALUE;
  if (task.tasks) {
    const inner = new Map(task.tasks.map((each) => [each, select(each, ranks)]));
    task.tasks.sort((a, b) => inner.get(a) - inner.get(b));
    rank = Math.min(rank, ...inner.values());
  }
  if (rank === Number.MAX_VALUE) task.mode = 'skip';
  return rank;
}

const testsOf = (task) => task.tasks?.flatMap(testsOf) ?? [task];

const errorsOf = (task) => [
  ...(task.result?.errors ?? []),
  ...(task.tasks ?? []).flatMap(errorsOf),
];

async function run({ file, ids, mutantId, hitLimit }) {
  Object.assign(stryker, { activeMutant: mutantId, hitLimit, hitCount: 0 });
  state.filepath = resolve(file);
  const [task] = await startTests([state.filepath], new Runner(ids));
  // An unhandled rejection must end the thread now, and not under the next mutant.
  await setImmediate();
  const ran = testsOf(task).filter(({ result }) => ['pass', 'fail'].includes(result?.state));
  const tests = ran.map((test) => ({
    id: idOf(test),
    name: test.fullTestName,
    fileName: state.filepath,
    timeSpentMs: test.result.duration,
  }));
  if (task.result.state !== 'fail') return { tests, coverage: ids ? null : stryker.mutantCoverage };
  const failed = ran.find(({ result }) => result.state === 'fail');
  const reason = String(errorsOf(task)[0]?.message);
  return { failure: { id: failed && idOf(failed), reason, isHang: stryker.hitCount > hitLimit } };
}

parentPort.on('message', async (request) => {
  parentPort.postMessage({ type: 'ended', result: await run(request) });
});
