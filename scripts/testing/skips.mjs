// Sums up the skipped tests of a run in one line per reason.
import { readsData } from './data-tests.mjs';

/** @typedef {{ file: string, title: string, note?: string | undefined }} Skip */

const NO_DATA = 'no data set in DS_DATA (see docs/evidence.md#known-answers)';
/** vitest's `skipIf` takes no reason, and the tests use it only for these. */
const NO_PREREQUISITE = 'a program, an earlier release or a feature of the platform is missing';

/**
 * @param {Skip[]} skips
 * @returns {string[]}
 */
export function skipLines(skips) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const { file, note } of skips) {
    const reason =
      note ?? (readsData(file) ? NO_DATA : `${NO_PREREQUISITE} (--verbose lists them)`);
    counts.set(reason, (counts.get(reason) ?? 0) + 1);
  }
  return Array.from(counts, ([reason, count]) => `skipped ${count}: ${reason}`);
}
