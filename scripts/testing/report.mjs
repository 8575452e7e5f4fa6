// Adds up the vitest reports of one run into a line per task and the final `N passed, N failed` line.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { lacksData } from './data-tests.mjs';

const MAX_CAUSE_LINES = 3;
const MAX_CAUSE_COLUMNS = 300;

/**
 * @typedef {{ passed: number, failed: string[], flaky: string[],
 *   skipped: import('./skips.mjs').Skip[] }} Totals
 * @typedef {{ status: string, fullName: string, note?: string,
 *   failureMessages?: string[] | null }} TestResult
 * @typedef {{ name: string, status: string, message?: string, durationMs?: number,
 *   cpuMs?: number, isFlaky?: boolean, assertionResults: TestResult[] }} FileResult
 * @typedef {{ task: string, ok: boolean, files?: FileResult[] }} TaskResult
 * @typedef {{ ok: boolean, isReusable: boolean, files: FileResult[], hash?: string }} Report
 *   One member's results of one tier. `hash` covers the inputs of a run that passed.
 */

/**
 * @param {string} dir a workspace member, or `scripts`
 * @param {string} tier
 * @returns {string}
 */
export function reportPath(dir, tier) {
  return join(dir, '.ds', `${tier}-tests.json`);
}

/**
 * @param {string} dir
 * @param {string} tier
 * @returns {Report | undefined}
 */
export function readReport(dir, tier) {
  const file = reportPath(dir, tier);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
}

/**
 * @param {string} dir
 * @param {string} tier
 * @param {Report} report
 */
export function writeReport(dir, tier, report) {
  const file = reportPath(dir, tier);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.partial`, JSON.stringify(report));
  renameSync(`${file}.partial`, file);
}

/**
 * A task without a report (lint, build) counts as one check. A vitest task counts each test, plus
 * one failure for a file that did not load or an error outside every test.
 * @param {TaskResult[]} tasks
 * @param {boolean} isCi whether skipped tests count as failures, unless they lack their data set
 * @returns {Totals}
 */
export function countResults(tasks, isCi) {
  /** @type {Totals} */
  const totals = { passed: 0, failed: [], flaky: [], skipped: [] };
  for (const { task, ok, files } of tasks) {
    const failedBefore = totals.failed.length;
    if (files === undefined && ok) totals.passed += 1;
    for (const { name, status, message, isFlaky, assertionResults } of files ?? []) {
      if (isFlaky) totals.flaky.push(name);
      for (const test of assertionResults) {
        const title = `${name}: ${test.fullName}`;
        if (test.status === 'passed') totals.passed += 1;
        else if (test.status === 'failed')
          totals.failed.push(withCause(title, test.failureMessages?.[0]));
        else if (isCi && !lacksData(name))
          totals.failed.push(`${title} (skipped, which CI=true does not allow)`);
        else totals.skipped.push({ file: name, title, note: test.note });
      }
      const hasFailedTest = assertionResults.some((test) => test.status === 'failed');
      if (status === 'failed' && !hasFailedTest) totals.failed.push(withCause(name, message));
    }
    if (!ok && totals.failed.length === failedBefore) totals.failed.push(task);
  }
  return totals;
}

/**
 * Appends the start of the failure message, because CI may keep only the end of the log.
 * @param {string} title
 * @param {string} [message]
 * @returns {string}
 */
function withCause(title, message = '') {
  const lines = stripVTControlCharacters(message)
    .split('\n')
    .map((line) => line.trim().slice(0, MAX_CAUSE_COLUMNS))
    .filter((line) => line !== '');
  return [title, ...lines.slice(0, MAX_CAUSE_LINES)].join('\n    ');
}

/**
 * @param {Totals} totals
 * @returns {string}
 */
export function summaryLine({ passed, failed, skipped }) {
  const suffix = skipped.length > 0 ? `, ${skipped.length} skipped` : '';
  return `${passed} passed, ${failed.length} failed${suffix}`;
}

/**
 * One line for a package or check. Only the final line may start with a count.
 * @param {TaskResult} result
 * @param {boolean} isCi
 * @returns {string}
 */
export function taskLine(result, isCi) {
  const totals = countResults([result], isCi);
  const mark = totals.failed.length === 0 ? '✓' : '✗';
  const { task, files } = result;
  return files ? `${mark} ${task.padEnd(16)} ${summaryLine(totals)}` : `${mark} ${task}`;
}
