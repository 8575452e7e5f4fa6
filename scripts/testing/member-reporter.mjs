// A vitest reporter for a run over many workspace members. It prints each failure as soon as it
// happens and one line for each member that has finished, and writes the members' reports.
import { basename, relative, sep } from 'node:path';
import { ROOT } from '../setup/workspace.mjs';
import { taskLine, writeReport } from './report.mjs';

/**
 * @typedef {import('vitest/node').TestModule} TestModule
 * @typedef {import('./report.mjs').FileResult} FileResult
 * @typedef {{ dir: string, unfinished: number, files: FileResult[] }} Member
 */

/** Collects the results of each member from all the vitest runs of a tier. */
export class MemberResults {
  /** @type {Member[]} */
  #members;
  #tier;
  #unstartedRuns;
  #isReusable = true;

  /**
   * @param {string[]} dirs the members' absolute directories
   * @param {string} tier
   * @param {number} runs how many vitest runs contribute
   */
  constructor(dirs, tier, runs) {
    this.#members = dirs.map((dir) => ({ dir, unfinished: 0, files: [] }));
    this.#tier = tier;
    this.#unstartedRuns = runs;
  }

  /** @param {string[]} files the absolute paths of all the files of one run */
  expect(files) {
    this.#unstartedRuns -= 1;
    for (const file of files) {
      const member = this.#memberOf(file);
      if (member) member.unfinished += 1;
    }
  }

  /**
   * @param {string} file
   * @param {FileResult} result
   * @returns {string | undefined} the member's line, if this was its last file
   */
  add(file, result) {
    const member = this.#memberOf(file);
    if (member === undefined) return undefined;
    member.files.push(result);
    member.unfinished -= 1;
    if (member.unfinished > 0) return undefined;
    const task = { task: nameOf(member.dir), ok: true, files: member.files };
    return taskLine(task, process.env.CI === 'true');
  }

  /**
   * Records an error outside every test as a failure of the file that caused it.
   * @param {string} file
   * @param {string} message
   */
  blame(file, message) {
    const result = this.resultOf(file);
    if (result) Object.assign(result, { status: 'failed', message: result.message ?? message });
  }

  /**
   * @param {string} file
   * @returns {FileResult | undefined}
   */
  resultOf(file) {
    return this.#memberOf(file)?.files.find(({ name }) => name === relative(ROOT, file));
  }

  /** Keeps the next run from reusing any member's result. */
  distrust() {
    this.#isReusable = false;
  }

  /** Whether every file has ended and passed, with no error outside the tests. */
  hasPassed() {
    const isWhole = this.#isReusable && this.#unstartedRuns === 0;
    return (
      isWhole &&
      this.#members.every(
        ({ unfinished, files }) =>
          unfinished === 0 && files.every(({ status }) => status !== 'failed'),
      )
    );
  }

  write() {
    for (const { dir, unfinished, files } of this.#members) {
      // A worker that dies leaves its file unfinished.
      const ok = unfinished === 0 && this.#unstartedRuns === 0;
      writeReport(dir, this.#tier, { ok, isReusable: this.#isReusable, files });
    }
  }

  /** @param {string} file */
  #memberOf(file) {
    return this.#members.find(({ dir }) => !relative(dir, file).startsWith(`..${sep}`));
  }
}

export class MemberReporter {
  #results;
  /** @type {import('vitest/node').Vitest} */
  #vitest;
  /** @type {Map<string, string[]>} the console output of each running file that is not yet shown */
  #logs = new Map();

  /** @param {MemberResults} results */
  constructor(results) {
    this.#results = results;
  }

  /** @param {import('vitest/node').Vitest} vitest */
  onInit(vitest) {
    this.#vitest = vitest;
  }

  /** @param {readonly import('vitest/node').TestSpecification[]} specifications */
  onTestRunStart(specifications) {
    this.#results.expect(specifications.map(({ moduleId }) => moduleId));
  }

  /** @param {import('vitest').UserConsoleLog} log */
  onUserConsoleLog({ taskId, content }) {
    const file = this.#vitest.state.idMap.get(taskId ?? '')?.file.filepath;
    if (file === undefined) return;
    const logs = this.#logs.get(file) ?? [];
    logs.push(content);
    this.#logs.set(file, logs);
  }

  /** @param {import('vitest/node').TestCase} test */
  onTestCaseResult(test) {
    const { state, errors } = test.result();
    if (state === 'failed') this.#printFailure(test.module, ` > ${test.fullName}`, errors);
  }

  /** @param {TestModule} module */
  onTestModuleEnd(module) {
    // A file that does not load, and hooks, fail outside every test.
    const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
    if (errors.length > 0) this.#printFailure(module, '', errors);
    this.#logs.delete(module.moduleId);

    const line = this.#results.add(module.moduleId, resultOf(module, errors[0]?.message));
    if (line !== undefined) this.#vitest.logger.log(line);
  }

  /**
   * @param {readonly TestModule[]} modules
   * @param {readonly import('vitest').SerializedError[]} unhandledErrors
   */
  onTestRunEnd(modules, unhandledErrors) {
    if (unhandledErrors.length === 0) return;
    this.#vitest.logger.printUnhandledErrors(unhandledErrors);
    for (const { VITEST_TEST_PATH: file, message } of unhandledErrors) {
      const module = modules.find(({ moduleId }) => moduleId === file);
      // In a process that files share, the error may come from any of those that ran before.
      if (module?.project.config.isolate) this.#results.blame(file, message);
      else this.#results.distrust();
    }
  }

  /**
   * @param {TestModule} module
   * @param {string} title
   * @param {readonly unknown[]} errors
   */
  #printFailure(module, title, errors) {
    const { logger } = this.#vitest;
    logger.error(`\nFAIL ${relative(ROOT, module.moduleId)}${title}`);
    for (const log of this.#logs.get(module.moduleId)?.splice(0) ?? []) logger.error(log.trimEnd());
    for (const error of errors) logger.printError(error, { project: module.project });
  }
}

/** An app may have the name of a package, so it keeps its folder. */
export function nameOf(/** @type {string} */ dir) {
  const name = basename(dir);
  return relative(ROOT, dir).startsWith(`apps${sep}`) ? `apps/${name}` : name;
}

/**
 * @param {TestModule} module
 * @param {string | undefined} message of the first error outside every test
 * @returns {FileResult}
 */
function resultOf(module, message) {
  const assertionResults = Array.from(module.children.allTests(), (test) => {
    const { state, note, errors = [] } = test.result();
    return {
      status: state,
      fullName: test.fullName,
      note,
      failureMessages: errors.map((error) => `${error.name}: ${error.message}`),
    };
  });
  const name = relative(ROOT, module.moduleId);
  const durationMs = Math.round(module.diagnostic().duration);
  const { cpuMs } = /** @type {{ cpuMs?: number }} */ (module.meta());
  return { name, status: module.state(), message, durationMs, cpuMs, assertionResults };
}
