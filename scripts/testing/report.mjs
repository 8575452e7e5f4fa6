// Adds up the vitest reports of one run into the final `N passed, N failed` line.
import { join } from 'node:path';

/**
 * @typedef {{ passed: number, failed: string[], skipped: string[] }} Totals
 * @typedef {{ status: string, fullName: string }} TestResult
 * @typedef {{ name: string, status: string, assertionResults: TestResult[] }} FileResult
 * @typedef {{ task: string, ok: boolean, files?: FileResult[] }} TaskResult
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
 * A task without a report (lint, build) counts as one check. A vitest task counts each test, plus
 * one failure for a file that did not load or an error outside every test.
 * @param {TaskResult[]} tasks
 * @param {boolean} isCi whether skipped tests count as failures
 * @returns {Totals}
 */
export function countResults(tasks, isCi) {
  /** @type {Totals} */
  const totals = { passed: 0, failed: [], skipped: [] };
  for (const { task, ok, files } of tasks) {
    const failedBefore = totals.failed.length;
    if (files === undefined && ok) totals.passed += 1;
    for (const { name, status, assertionResults } of files ?? []) {
      for (const test of assertionResults) {
        const title = `${name}: ${test.fullName}`;
        if (test.status === 'passed') totals.passed += 1;
        else if (test.status === 'failed') totals.failed.push(title);
        else if (isCi) totals.failed.push(`${title} (skipped, which CI=true does not allow)`);
        else totals.skipped.push(title);
      }
      const hasFailedTest = assertionResults.some((test) => test.status === 'failed');
      if (status === 'failed' && !hasFailedTest) totals.failed.push(name);
    }
    if (!ok && totals.failed.length === failedBefore) totals.failed.push(task);
  }
  return totals;
}

/**
 * @param {Totals} totals
 * @returns {string}
 */
export function summaryLine({ passed, failed, skipped }) {
  const suffix = skipped.length > 0 ? `, ${skipped.length} skipped` : '';
  return `${passed} passed, ${failed.length} failed${suffix}`;
}
