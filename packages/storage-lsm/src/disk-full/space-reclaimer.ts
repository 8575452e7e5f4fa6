/**
 * Recovery from a full disk:
 *
 * 1. The store releases its reserve (space-reserve.ts). Puts wait, and deletions continue.
 * 2. The memtables are flushed, and each table is rewritten without its deleted entries
 *    (trim-table.ts).
 * 3. The background loop allocates the reserve again. If that fails, it rejects the waiting puts.
 */

import type { StorageError } from '@ds/storage';
import { isFull, isResourceExhausted } from '@ds/storage/internal';
import { type Compaction, compactionOf } from '../compaction/leveled.ts';
import { LEVELS } from '../levels/version.ts';
import type { TableFile } from '../table/table-file.ts';
import type { BackgroundOptions } from '../write/background.ts';
import { canTrimInLevelZero, tablesAbove, trimTable } from './trim-table.ts';

/** The background loop, which runs a reclamation as one of its tasks. */
interface Loop {
  isStopped(): boolean;
  flushOldest(): Promise<boolean>;
  compact(compaction: Compaction): Promise<void>;
  onTrim(): void;
  onCompactionFailed(): void;
}

export class SpaceReclaimer {
  readonly #context: BackgroundOptions;
  readonly #loop: Loop;
  /** Set when a write hits a full disk; cleared when the loop handles it. */
  diskFullError: StorageError | undefined;
  /** The last sequence at the time of the most recent space reclamation. */
  #reclaimedSequence = 0;

  constructor(context: BackgroundOptions, loop: Loop) {
    this.#context = context;
    this.#loop = loop;
  }

  /**
   * Rewrites tables without their deleted entries. Returns `false` if there has been no write since
   * the last time.
   */
  async reclaim(): Promise<boolean> {
    const { immutables, rotate, lastSequence } = this.#context;
    const sequence = lastSequence();
    if (this.#reclaimedSequence === sequence) return false;
    rotate();
    // A flush adds the tombstones that trimming needs, and trimming makes room for the next flush.
    for (let isTrimmed = false; ; isTrimmed = true) {
      const waiting = immutables.length;
      const exhaustion = await unlessFull(async () => {
        while (await this.#loop.flushOldest());
      });
      if (exhaustion !== undefined && isTrimmed && immutables.length >= waiting) {
        this.#reclaimedSequence = sequence;
        throw exhaustion;
      }
      if (!(await this.#trimAll())) return false;
      if (exhaustion === undefined) break;
    }
    await this.#reclaimLevelZero();
    this.#reclaimedSequence = sequence;
    // A write that hit the full disk meanwhile has had its reclamation too.
    if (lastSequence() === sequence) this.diskFullError = undefined;
    return true;
  }

  /** Trims each table for which there is room, oldest first; returns `false` if stopped. */
  async #trimAll(): Promise<boolean> {
    const { versions } = this.#context;
    for (let level = LEVELS - 1; level >= 0; level -= 1) {
      const tables = versions.current.levels[level]!;
      for (const table of level === 0 ? tables.toReversed() : tables) {
        await unlessFull(() => this.trim(level, table));
        if (this.#loop.isStopped()) return false;
        await versions.removeObsoleteTables();
      }
    }
    return true;
  }

  /**
   * Compacts level 0 if it may hold deleted entries and there is room. Not all of its tables can be
   * trimmed, and no put arrives to trigger their compaction.
   */
  async #reclaimLevelZero(): Promise<void> {
    const { versions } = this.#context;
    const newer = versions.current.levels[0]!.slice(0, -1);
    if (!newer.some(({ facts }) => facts.tombstones + facts.rangeTombstones > 0)) return;
    try {
      await this.#loop.compact(compactionOf(versions.current, 0, undefined));
    } catch (cause) {
      // The space that trimming has freed may still be enough for the reserve.
      if (!isFull(cause)) throw cause;
      this.#loop.onCompactionFailed();
    }
    await versions.removeObsoleteTables();
  }

  /** Rewrites one table without its deleted entries; returns `false` if stopped. */
  async trim(level: number, table: TableFile): Promise<boolean> {
    const { options, tables, versions, snapshots, onProgress } = this.#context;
    const above = tablesAbove(versions.current, level, table);
    if (above.length === 0) return true;
    if (level === 0 && !canTrimInLevelZero(table, snapshots.sequences())) return true;
    this.#loop.onTrim();
    const trimmed = await trimTable(table, above, {
      options,
      tables,
      snapshots: snapshots.sequences(),
      newFileNumber: () => versions.newFileNumber(),
      onSlice: async () => {
        onProgress();
        return !this.#loop.isStopped();
      },
    });
    if (trimmed === undefined) return false;
    await versions.applyNew(trimmed, {
      removed: [{ level, number: table.facts.number }],
      added: trimmed.map((facts) => ({ level, facts })),
    });
    return true;
  }
}

/** Runs a step, and returns the error if the disk was too full for it. */
async function unlessFull(step: () => Promise<unknown>): Promise<StorageError | undefined> {
  try {
    await step();
    return undefined;
  } catch (cause) {
    if (isResourceExhausted(cause) && isFull(cause)) return cause;
    throw cause;
  }
}
