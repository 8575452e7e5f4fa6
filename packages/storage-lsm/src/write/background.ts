/**
 * The work behind the writes: turning full memtables into tables, merging tables, removing files
 * that nothing needs. One loop, so that one edit of the version follows another. A full memtable
 * goes first, also between the slices of a merge and while a compactor merges elsewhere.
 *
 * A shortage of space, or of files that may be open, stops the loop until somebody needs it.
 * Nothing has changed then, and the loop starts that piece of work again. A full disk ends it only
 * once the reserve is used up and deleted entries have given back what they took. After any other
 * error the store takes no more writes. The data is on the disk or in the log, and reopening
 * recovers it. A mistake of a compactor is not an error: the merge is then done here.
 */

import { isResourceExhausted, type StorageError } from '@ds/storage';
import {
  isFull,
  type LogSegment,
  type Memtable,
  type SpaceReserve,
  type WriteAheadLog,
} from '@ds/storage/engine';
import { AbandonedJobs } from '../compaction/abandoned-jobs.ts';
import {
  type Compaction,
  compactionEdit,
  isMove,
  jobOf,
  pickCompaction,
} from '../compaction/compaction.ts';
import { type CompactionJob, jobEntries, runCompactionJob } from '../compaction/compaction-job.ts';
import type { Compactor } from '../compaction/compactor.ts';
import type { ManualCompactions } from '../compaction/manual-compaction.ts';
import { type JobOutcome, RemoteJob } from '../compaction/remote-job.ts';
import { tablesAbove, trimTable } from '../compaction/space-reclaim.ts';
import { LEVELS } from '../levels/version.ts';
import type { VersionSet } from '../levels/version-set.ts';
import type { ResolvedOptions } from '../options.ts';
import type { Snapshots } from '../read/snapshots.ts';
import type { CompactionStatus, LsmStatus } from '../status.ts';
import type { TableFacts, TableFile } from '../table/table-file.ts';
import type { TableSet } from '../table/table-set.ts';
import { TableScratch } from '../table/table-writer.ts';
import { flushMemtable } from './flush.ts';
import type { MemtablePool } from './memtable-pool.ts';

/** A memtable that takes no more writes, and the log that has them. */
export interface ImmutableMemtable {
  readonly memtable: Memtable;
  readonly segment: LogSegment;
}

export interface BackgroundOptions {
  readonly options: ResolvedOptions;
  readonly versions: VersionSet;
  readonly tables: TableSet;
  readonly log: WriteAheadLog;
  readonly snapshots: Snapshots;
  readonly manual: ManualCompactions;
  /** The oldest first; flushed ones are taken from its front. */
  readonly immutables: ImmutableMemtable[];
  readonly memtables: MemtablePool;
  readonly reserve: SpaceReserve;
  /** Whether a batch is held. */
  isWaitedFor(): boolean;
  /** Makes a full memtable of what was written, unless there is nothing. */
  rotate(): void;
  lastSequence(): number;
  /** Called after each slice and each finished piece of work. */
  onProgress(): void;
  /** The work has stopped because of a shortage. Those who wait for it have to be told. */
  onShortage(error: StorageError): void;
  onFailure(cause: unknown): void;
}

type BackgroundField =
  | 'task'
  | 'merge'
  | 'flushes'
  | 'merges'
  | 'moves'
  | 'failedJobs'
  | 'lastJobFailure';

export class Background {
  readonly #context: BackgroundOptions;
  /** For flushes: a merge on this thread may be in the middle of a table. */
  #scratch = new TableScratch();
  #running: Promise<void> | undefined;
  #stopped = false;
  #task: 'idle' | 'flush' | 'merge' = 'idle';
  #merge: CompactionStatus | undefined;
  #handOver: RemoteJob | undefined;
  readonly #abandoned: AbandonedJobs;
  /** Ends the wait for something to do while a compactor works. */
  #rouse: (() => void) | undefined;
  /** Set when a writer has found the disk full, until the loop has seen it. */
  #shortage: StorageError | undefined;
  /** The newest operation at the time when the space of deleted entries was last freed. */
  #reclaimedSequence = 0;
  #flushes = 0;
  #merges = 0;
  #moves = 0;
  #failedJobs = 0;
  #lastFailure: string | undefined;

  constructor(context: BackgroundOptions) {
    this.#context = context;
    this.#abandoned = new AbandonedJobs(context.options);
    context.options.compactor?.listen((event) => {
      this.#handOver?.hear(event);
      this.#abandoned.hear(event);
      if (this.#abandoned.mayHaveTables) this.wake();
    });
  }

  status(): Pick<LsmStatus, BackgroundField> {
    return {
      task: this.#task,
      merge: this.#merge,
      flushes: this.#flushes,
      merges: this.#merges,
      moves: this.#moves,
      failedJobs: this.#failedJobs,
      lastJobFailure: this.#lastFailure,
    };
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Starts the loop if there is work. */
  wake(): void {
    this.#rouse?.();
    if (this.#stopped || this.#running !== undefined || !this.#hasWork()) return;
    this.#running = this.#run();
  }

  /** The log has found the disk full: frees the space of deleted entries, if there are any. */
  makeRoom(shortage: StorageError): void {
    this.#shortage = shortage;
    // Holds batches back until it could be made anew.
    this.#context.reserve.give();
  }

  /** Starts nothing more and gives up at the next slice. */
  halt(): void {
    this.#stopped = true;
    this.#handOver?.giveUp('the store stops');
    this.#rouse?.();
  }

  /** Halts; resolves when nothing runs. */
  async stop(): Promise<void> {
    this.halt();
    await this.#running;
  }

  /** For closing: removes tables that nobody needs. Nothing runs any more, nor the compactor. */
  async removeBestEffort(): Promise<void> {
    await this.#context.versions.removeObsoleteTables();
    await this.#abandoned.removeTables();
  }

  #hasWork(): boolean {
    const { immutables, versions, reserve, isWaitedFor } = this.#context;
    if (immutables.length > 0 || versions.hasObsoleteTables || this.#shortage) return true;
    if (this.#abandoned.mayHaveTables) return true;
    return this.#nextCompaction() !== undefined || (reserve.isMissing && isWaitedFor());
  }

  #nextCompaction(): Compaction | undefined {
    const { versions, options, manual } = this.#context;
    return pickCompaction(versions.current, options) ?? manual.next(versions.current);
  }

  async #run(): Promise<void> {
    const { onFailure, onProgress, onShortage } = this.#context;
    let shortage: StorageError | undefined;
    this.#task = 'flush';
    try {
      // The caller is in the middle of a write.
      await undefined;
      while (!this.#stopped) {
        try {
          if (!(await this.#step())) break;
        } catch (cause) {
          if (!isResourceExhausted(cause) || !(await this.#makeRoom(cause))) throw cause;
        }
      }
    } catch (cause) {
      if (isResourceExhausted(cause)) shortage = cause;
      else onFailure(cause);
    } finally {
      this.#task = 'idle';
      this.#running = undefined;
      onProgress();
      // Work that arrived after the last check saw the loop running, and did not start it.
      if (shortage === undefined) this.wake();
      else onShortage(shortage);
    }
  }

  /** Does the next piece of work; `false` when there was none. */
  async #step(): Promise<boolean> {
    const { versions, reserve, onProgress } = this.#context;
    const shortage = this.#shortage;
    this.#shortage = undefined;
    await versions.removeObsoleteTables();
    await this.#abandoned.removeTables();
    if (shortage !== undefined && !(await this.#reclaim())) throw shortage;
    // A store that has never filled a memtable needs no reserve.
    if (this.#flushes > 0 && !reserve.isMissing) await reserve.take();
    if (await this.#flushOldest()) return true;
    const compaction = this.#nextCompaction();
    if (compaction !== undefined) {
      await this.#compact(compaction);
      this.#task = 'flush';
      onProgress();
      return true;
    }
    if (reserve.isMissing) await reserve.take();
    return false;
  }

  /** Tries to end the shortage; returns whether there is more room, or more files, now. */
  async #makeRoom(shortage: StorageError): Promise<boolean> {
    const { log, reserve, tables } = this.#context;
    if (!isFull(shortage)) return tables.giveFiles();
    log.removeSpareSegments();
    return reserve.give() || (await this.#reclaim());
  }

  /**
   * Removes deleted entries from the tables; `false` when nothing was deleted since the last time.
   */
  async #reclaim(): Promise<boolean> {
    const { versions, rotate, lastSequence } = this.#context;
    const sequence = lastSequence();
    if (this.#reclaimedSequence === sequence) return false;
    rotate();
    while (await this.#flushOldest());
    for (let level = LEVELS - 1; level > 0; level -= 1) {
      for (const table of versions.current.levels[level]!) {
        if (!(await this.#trim(level, table))) return !this.#stopped;
        await versions.removeObsoleteTables();
      }
    }
    this.#reclaimedSequence = sequence;
    return true;
  }

  /** Removes deleted entries from a table; `false` when stopped. */
  async #trim(level: number, table: TableFile): Promise<boolean> {
    const { options, tables, versions, snapshots, onProgress } = this.#context;
    const above = tablesAbove(versions.current, level, table);
    if (above.length === 0) return true;
    this.#task = 'merge';
    const trimmed = await trimTable(table, above, {
      options,
      tables,
      snapshots: snapshots.sequences(),
      newFileNumber: () => versions.newFileNumber(),
      onSlice: async () => {
        onProgress();
        return !this.#stopped;
      },
    });
    if (trimmed === undefined) return false;
    await versions.applyNew(trimmed, {
      removed: [{ level, number: table.facts.number }],
      added: trimmed.map((facts) => ({ level, facts })),
    });
    return true;
  }

  /** Makes a table of the oldest full memtable; `false` when there is none. */
  async #flushOldest(): Promise<boolean> {
    const { options, versions, immutables, memtables, log, snapshots } = this.#context;
    const { reserve, onProgress } = this.#context;
    const oldest = immutables[0];
    if (oldest === undefined) return false;
    const task = this.#task;
    this.#task = 'flush';
    const { memtable, segment } = oldest;
    const facts = await flushMemtable(memtable, {
      options,
      snapshots: snapshots.sequences(),
      scratch: this.#scratch,
      newFileNumber: () => versions.newFileNumber(),
      onSlice: onProgress,
    });
    if (this.#scratch.isLarge) this.#scratch = new TableScratch();
    const nextSegment = log.segmentAfter(segment);
    await log.syncHeader(nextSegment);
    await versions.applyNew(facts === undefined ? [] : [facts], {
      added: facts === undefined ? [] : [{ level: 0, facts }],
      logNumber: nextSegment.number,
      flushedSequence: memtable.lastSequence,
    });
    log.advance(memtable.lastSequence);
    immutables.shift();
    memtables.retire(memtable);
    log.release(segment);
    if (reserve.isMissing) log.removeSpareSegments();
    this.#flushes += 1;
    this.#task = task;
    onProgress();
    return true;
  }

  async #compact(compaction: Compaction): Promise<void> {
    const { versions, manual } = this.#context;
    this.#task = 'merge';
    if (isMove(versions.current, compaction)) {
      const moved = compaction.inputs.map(({ facts }) => facts);
      await versions.apply(compactionEdit(compaction, moved));
      manual.done(versions.current, compaction);
      this.#moves += 1;
      return;
    }
    const added = (await this.#mergeElsewhere(compaction)) ?? (await this.#mergeHere(compaction));
    this.#merge = undefined;
    if (added === undefined) return;
    await versions.applyNew(added, compactionEdit(compaction, added));
    manual.done(versions.current, compaction);
    this.#merges += 1;
  }

  /** Merges on this thread; `undefined` when stopped. */
  async #mergeHere(compaction: Compaction): Promise<readonly TableFacts[] | undefined> {
    if (this.#stopped) return undefined;
    const { options, tables, onProgress } = this.#context;
    const job = this.#jobOf(compaction);
    const files = new Map<number, TableFile>();
    for (const file of [...compaction.inputs, ...compaction.below]) {
      files.set(file.facts.number, file);
    }
    const written = await runCompactionJob(job, {
      fileSystem: options.fileSystem,
      tables,
      decisions: options.decisions,
      sliceBytes: options.mergeSliceBytes,
      codecs: options.compression ? [options.compression] : [],
      fileOf: ({ number }) => files.get(number)!,
      onSlice: async (entriesRead) => {
        this.#merge = mergeStatus(job, entriesRead, false);
        onProgress();
        while (!this.#stopped && (await this.#flushOldest()));
        return !this.#stopped;
      },
    });
    return written?.tables;
  }

  /** Has the compactor merge; `undefined` without one, when it fails, and when stopped. */
  async #mergeElsewhere(compaction: Compaction): Promise<readonly TableFacts[] | undefined> {
    const { options, versions } = this.#context;
    if (options.compactor === undefined) return undefined;
    const job = this.#jobOf(compaction);
    // Nobody uses the job's numbers again, also after a crash.
    await versions.apply({});
    const added = await this.#resultOf(job, options.compactor);
    if (added !== undefined) return added;
    this.#abandoned.add(job);
    if (!this.#stopped) await this.#abandoned.removeTables();
    return undefined;
  }

  /**
   * The tables that a compactor has made for a job; `undefined` when it fails, and when stopped.
   */
  async #resultOf(
    job: CompactionJob,
    compactor: Compactor,
  ): Promise<readonly TableFacts[] | undefined> {
    const { options, tables } = this.#context;
    const { decisions, compactorTimeoutMs: timeoutMs } = options;
    const outcome = await this.#handedOver(job, (onSettled) => {
      const onProgress = (): void => {
        this.#merge = mergeStatus(job, handOver.entriesRead, true);
        this.#context.onProgress();
      };
      const on = { compactor, timeoutMs, decisions, onProgress, onSettled };
      const handOver = new RemoteJob(job, on);
      return handOver;
    });
    if (this.#stopped) return undefined;
    try {
      if (outcome.type === 'done') return await decisions.checkResult(job, outcome.written, tables);
      this.#lastFailure = outcome.reason;
    } catch (error) {
      // If an input is damaged, the error comes when the merge is done here.
      this.#lastFailure = error instanceof Error ? error.message : String(error);
    }
    this.#failedJobs += 1;
    return undefined;
  }

  /** Hands a job over and flushes full memtables until it is settled. */
  async #handedOver(
    job: CompactionJob,
    handOverFor: (onSettled: (outcome: JobOutcome) => void) => RemoteJob,
  ): Promise<JobOutcome> {
    let outcome: JobOutcome | undefined;
    const handOver = handOverFor((settled) => {
      outcome = settled;
      this.#rouse?.();
    });
    this.#merge = mergeStatus(job, 0, true);
    this.#handOver = handOver;
    if (this.#stopped) return { type: 'failed', reason: 'the store stops' };
    handOver.start();
    try {
      for (;;) {
        if (outcome !== undefined) return outcome;
        if (!this.#stopped && (await this.#flushOldest())) continue;
        if (outcome === undefined) await this.#somethingToDo();
      }
    } finally {
      handOver.giveUp('a flush failed');
      this.#handOver = undefined;
    }
  }

  #somethingToDo(): Promise<void> {
    return new Promise((resolve) => {
      this.#rouse = () => {
        this.#rouse = undefined;
        resolve();
      };
    });
  }

  #jobOf(compaction: Compaction): CompactionJob {
    const { options, versions, snapshots } = this.#context;
    const job = jobOf(versions.current, compaction, {
      id: versions.newFileNumber(),
      snapshots: snapshots.sequences(),
      options,
    });
    versions.skipFileNumbers(job.maxTables - 1);
    return job;
  }
}

function mergeStatus(
  job: CompactionJob,
  entriesRead: number,
  isElsewhere: boolean,
): CompactionStatus {
  return { level: job.level, entries: jobEntries(job), entriesRead, isElsewhere };
}
