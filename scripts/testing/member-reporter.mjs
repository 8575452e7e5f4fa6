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

export class MemberReporter {
  /** @type {Member[]} */
  #members;
  #tier;
  /** @type {import('vitest/node').Vitest} */
  #vitest;
  /** @type {Map<string, string[]>} the console output of each running file that is not yet shown */
  #logs = new Map();

  /**
   * @param {string[]} dirs the members' absolute directories
   * @param {string} tier
   */
  constructor(dirs, tier) {
    this.#members = dirs.map((dir) => ({ dir, unfinished: 0, files: [] }));
    this.#tier = tier;
  }

  /** @param {import('vitest/node').Vitest} vitest */
  onInit(vitest) {
    this.#vitest = vitest;
  }

  /** @param {readonly import('vitest/node').TestSpecification[]} specifications */
  onTestRunStart(specifications) {
    for (const { moduleId } of specifications) {
      const member = this.#memberOf(moduleId);
      if (member) member.unfinished += 1;
    }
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

    const member = this.#memberOf(module.moduleId);
    if (member === undefined) return;
    member.files.push(resultOf(module, errors[0]?.message));
    member.unfinished -= 1;
    if (member.unfinished > 0) return;
    const result = { task: nameOf(member.dir), ok: true, files: member.files };
    this.#vitest.logger.log(taskLine(result, process.env.CI === 'true'));
  }

  /**
   * @param {readonly TestModule[]} _modules
   * @param {readonly unknown[]} unhandledErrors
   */
  onTestRunEnd(_modules, unhandledErrors) {
    if (unhandledErrors.length > 0) this.#vitest.logger.printUnhandledErrors(unhandledErrors);
    for (const { dir, unfinished, files } of this.#members) {
      // A worker that dies leaves its file unfinished. An unhandled error may come from any file
      // that its worker ran before, so no member's result can be trusted on the next run.
      const report = { ok: unfinished === 0, isReusable: unhandledErrors.length === 0, files };
      writeReport(dir, this.#tier, report);
    }
  }

  /** @param {string} file */
  #memberOf(file) {
    return this.#members.find(({ dir }) => !relative(dir, file).startsWith(`..${sep}`));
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
    const { state, errors = [] } = test.result();
    return {
      status: state,
      fullName: test.fullName,
      failureMessages: errors.map((error) => `${error.name}: ${error.message}`),
    };
  });
  const name = relative(ROOT, module.moduleId);
  const durationMs = Math.round(module.diagnostic().duration);
  return { name, status: module.state(), message, durationMs, assertionResults };
}
