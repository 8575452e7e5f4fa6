/** Drives the build of one index, and reports its progress and the duplicates that it meets. */
import { type StoredIndex, showIndex } from './layout.ts';
import type { BuildResult } from './steps.ts';
import type { TaskParts } from './upkeep.ts';

const PROGRESS_INTERVAL_MS = 10_000;
/** A field that is empty in a million records must not flood the log. */
const MAX_REPORTED_DUPLICATES = 100;

export async function buildIndex(
  parts: TaskParts,
  table: string,
  index: StoredIndex,
): Promise<void> {
  const { run, clock, report, mayContinue } = parts;
  const shownIndex = showIndex(table, index);
  const startMs = clock.monotonic();
  let reportedAtMs = startMs;
  let duplicates = 0;

  for (let isComplete = false; !isComplete && (await mayContinue());) {
    const step = (await run(['build', table, index.number])) as BuildResult | null;
    if (step === null) return;
    isComplete = step.isComplete;

    const pairs = step.duplicates
      .slice(0, Math.max(0, MAX_REPORTED_DUPLICATES - duplicates))
      .map((keys) => keys.map((key) => JSON.stringify(key)).join(' and '));
    duplicates += step.duplicates.length;
    if (pairs.length > 0) {
      report(
        `${shownIndex} has met duplicates; change or delete one record of each of these pairs: ${pairs.join('; ')}`,
      );
    }
    if (isComplete && duplicates > MAX_REPORTED_DUPLICATES) {
      report(`${shownIndex} has met ${duplicates} duplicates; find lists them side by side`);
    }

    const isProgressDue = clock.monotonic() - reportedAtMs >= PROGRESS_INTERVAL_MS;
    if (isComplete ? reportedAtMs > startMs : isProgressDue) {
      reportedAtMs = clock.monotonic();
      report(
        `${shownIndex} is ${isComplete ? 'complete' : 'being built'}, and has ${step.records} records`,
      );
    }
  }
}
