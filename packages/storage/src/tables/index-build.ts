/** Drives the build of one index, and reports its progress and the duplicates that it meets. */
import { type StoredIndex, showIndex } from './layout.ts';
import type { BuildResult } from './steps.ts';
import type { UpkeepParts } from './upkeep.ts';

const PROGRESS_INTERVAL_MS = 10_000;
/** A field that was empty in a million records must not flood the log. */
const MAX_REPORTED_DUPLICATES = 100;

export class IndexBuild {
  readonly #parts: UpkeepParts;
  readonly #table: string;
  readonly #index: StoredIndex;
  #reportAtMs: number;
  #isLong = false;
  #duplicates = 0;

  constructor(parts: UpkeepParts, table: string, index: StoredIndex) {
    this.#parts = parts;
    this.#table = table;
    this.#index = index;
    this.#reportAtMs = parts.clock.monotonic() + PROGRESS_INTERVAL_MS;
  }

  /** Runs one step. */
  async advance(): Promise<void> {
    const { run, clock, report } = this.#parts;
    const result = (await run(['build', this.#table, this.#index.number])) as BuildResult | null;
    if (result === null) return;
    const { records, isComplete, duplicates } = result;
    const index = showIndex(this.#table, this.#index);

    const shown = duplicates.slice(0, Math.max(0, MAX_REPORTED_DUPLICATES - this.#duplicates));
    this.#duplicates += duplicates.length;
    if (shown.length > 0) {
      const pairs = shown.map((keys) => keys.map((key) => JSON.stringify(key)).join(' and '));
      report(
        `${index} has met records with the same values, between which get will not choose; change or delete one of each pair of keys: ${pairs.join('; ')}`,
      );
    }
    if (isComplete && this.#duplicates > MAX_REPORTED_DUPLICATES) {
      report(
        `${index} has met ${this.#duplicates} duplicates in all; find lists them next to each other, in the order of that index`,
      );
    }

    if (isComplete && this.#isLong) report(`${index} is complete, with ${records} records`);
    else if (!isComplete && clock.monotonic() >= this.#reportAtMs) {
      this.#isLong = true;
      this.#reportAtMs = clock.monotonic() + PROGRESS_INTERVAL_MS;
      report(`${index} is being built, and has ${records} records so far`);
    }
  }
}
