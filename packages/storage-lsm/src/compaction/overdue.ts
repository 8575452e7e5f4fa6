/**
 * Chooses the compactions that a store runs while it closes.
 *
 * Closing cancels the running compaction, so a program that always closes soon after opening would
 * never finish one. Work that is already due at the open is therefore *overdue*, until no compaction
 * is due or the process has spent its budget of input bytes. The close spends the rest of that budget.
 *
 * The budget is a multiple of the memtable. That covers the write amplification of a process that
 * fills one memtable, and backpressure paces a process that fills more.
 *
 * Invariant: a process finishes at least one overdue compaction, and only that first one may exceed
 * the budget. It is then a leveled step, whose size does not depend on that of the store.
 */
import { totalBytes, type Version } from '../levels/version.ts';
import type { ResolvedOptions } from '../options.ts';
import { extentOf } from '../table/key-range.ts';
import type { TableFile } from '../table/table-file.ts';
import { type Compaction, isMove, pickCompaction, sourcesOf } from './leveled.ts';

const BUDGET_MEMTABLES = 16;
const MAX_BUDGET_BYTES = 256 * 2 ** 20;

export class OverdueCompactions {
  readonly #options: ResolvedOptions;
  readonly #budgetBytes: number;
  #spentBytes = 0;
  #hasCaughtUp = false;

  constructor(options: ResolvedOptions) {
    this.#options = options;
    this.#budgetBytes = Math.min(BUDGET_MEMTABLES * options.memtableBytes, MAX_BUDGET_BYTES);
  }

  /** Called whenever no compaction is due, including at the open. */
  onCaughtUp(): void {
    this.#hasCaughtUp = true;
  }

  /** Charges the input of a finished rewrite, whether it ran in the background or at the close. */
  spend(bytes: number): void {
    this.#spentBytes += bytes;
  }

  mayRewrite(bytes: number): boolean {
    return this.#spentBytes === 0 || this.#fits(bytes);
  }

  /** The next step of a close, given the compaction that a running store would start. */
  next(version: Version, due: Compaction | undefined): Compaction | undefined {
    if (this.#hasCaughtUp || due === undefined || !this.#fits(0)) return undefined;
    if (isMove(version, due)) return due;
    const step =
      this.#withinLevelZero(due) ??
      (this.#fits(inputBytes(due)) ? due : this.#leveledStep(version));
    return step && this.mayRewrite(inputBytes(step)) ? step : undefined;
  }

  /** The merge of all tables into the deepest level, if the budget has room for it. */
  mergeOfAll({ levels, bytes }: Version): Compaction | undefined {
    if (!this.#fits(bytes)) return undefined;
    const deepest = levels.findLastIndex((tables) => tables.length > 0);
    const outputLevel = Math.max(1, deepest);
    const between = levels.slice(1, outputLevel);
    return { level: 0, inputs: levels[0]!, between, outputLevel, below: levels[outputLevel]! };
  }

  #fits(bytes: number): boolean {
    return this.#spentBytes + bytes <= this.#budgetBytes;
  }

  /**
   * Each process leaves a table, however little it writes. Such tables are merged with each other,
   * so that a few keys do not make a close rewrite all of level 1. The result counts as the newest
   * table, which is right because it replaces the whole level, and no flush runs meanwhile.
   */
  #withinLevelZero(due: Compaction): Compaction | undefined {
    const { level, inputs } = due;
    const { tableBytes } = this.#options;
    const areTiny = level === 0 && inputs.length > 1 && totalBytes(inputs) <= tableBytes / 2;
    if (!areTiny || inputBytes(due) <= 2 * tableBytes) return undefined;
    return { level, inputs, between: [], outputLevel: 0, below: [] };
  }

  /** Level 0 goes last, because its step rewrites level 1, which must be within its size by then. */
  #leveledStep(version: Version): Compaction | undefined {
    const withoutLevelZero = { ...this.#options, levelZeroTrigger: Number.POSITIVE_INFINITY };
    const deeper = pickCompaction(version, withoutLevelZero);
    if (deeper !== undefined) return deeper;
    if (version.levels[0]!.length < this.#options.levelZeroTrigger) return undefined;

    // Only the oldest tables may move below the others.
    const inputs: TableFile[] = [];
    let bytes = 0;
    for (const table of version.levels[0]!.toReversed()) {
      bytes += table.facts.bytes;
      if (inputs.length > 0 && bytes > this.#budgetBytes / 2) break;
      inputs.unshift(table);
    }
    const below = version.overlapping(1, extentOf(inputs.map(({ facts }) => facts)));
    return { level: 0, inputs, between: [], outputLevel: 1, below };
  }
}

export function inputBytes(compaction: Compaction): number {
  return totalBytes([...sourcesOf(compaction), ...compaction.below]);
}
