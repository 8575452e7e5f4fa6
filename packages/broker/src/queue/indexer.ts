/**
 * Keeps the stored index (log-index.ts) close to the end of the log, in the background.
 *
 * A process extends it after writing a step's worth of records itself, so the work is shared. A
 * small backlog is cheap to replay, and has no index: a queue whose workers keep up pays nothing.
 */
import type { Clock } from '@ds/clock';
import { TimeSlice } from '@ds/internal';
import { codeOf } from '../session.ts';
import type { Backlog } from './backlog.ts';
import type { QueueLog } from './log.ts';
import { LogIndex, RunBuilder } from './log-index.ts';
import { readChanges } from './records.ts';

/** The steps in the smallest backlog that gets an index. A reader replays about one. */
const STEPS = 8;
/** How long `close` lets a build continue. The next writer resumes it. */
const CLOSE_MS = 2_000;
/** Short, because the step that ends a slice can take several times as long. */
const SLICE_MS = 5;

export class Indexer {
  readonly #log: QueueLog;
  readonly #index: LogIndex;
  readonly #clock: Clock;
  readonly #report: (error: unknown) => void;
  #task: Promise<void> | undefined;
  /** The backlog of the last commit, and the size of the records since the last extension. */
  #backlog: Backlog | undefined;
  #unindexedSize = 0;
  #hasIndexed = false;
  #stopAtMs = Number.POSITIVE_INFINITY;

  constructor(log: QueueLog, clock: Clock, report: (error: unknown) => void) {
    this.#log = log;
    this.#index = new LogIndex(log);
    this.#clock = clock;
    this.#report = report;
  }

  /**
   * Counts a commit of this process towards the next extension of the index. After a replay, the
   * first commit counts the whole replayed log, because the index may not cover that yet.
   */
  committed(size: number): void {
    const { backlog } = this.#log;
    this.#unindexedSize += backlog === this.#backlog ? size : backlog.logSize;
    this.#backlog = backlog;
    if (this.#isDue || this.#isObsolete) this.#task ??= this.#run();
  }

  async close(): Promise<void> {
    this.#stopAtMs = this.#clock.monotonic() + CLOSE_MS;
    await this.#task;
  }

  get #isDue(): boolean {
    const backlog = this.#backlog!;
    return backlog.isLarge && this.#unindexedSize >= backlog.largeSize / STEPS;
  }

  get #isObsolete(): boolean {
    const { isExcerpt, liveSize, largeSize } = this.#backlog!;
    return this.#hasIndexed && !isExcerpt && liveSize < largeSize / STEPS;
  }

  async #run(): Promise<void> {
    const slice = new TimeSlice(this.#clock, SLICE_MS);
    try {
      do await (this.#isDue ? this.#extend(slice) : this.#clear());
      while ((this.#isDue || this.#isObsolete) && this.#clock.monotonic() < this.#stopAtMs);
    } catch (error) {
      // Another process has extended the index, or trimmed what this one was reading.
      const isRace = ['JOURNAL_CONFLICT', 'JOURNAL_REMOVED'].includes(String(codeOf(error)));
      if (!isRace) this.#report(error);
    } finally {
      slice.end();
      this.#task = undefined;
    }
  }

  async #extend(slice: TimeSlice): Promise<void> {
    const log = this.#log;
    const { replayFrom } = this.#backlog!;
    this.#unindexedSize = 0;
    this.#hasIndexed = true;
    let manifest = await this.#index.manifest();
    if (replayFrom === undefined) return;
    const after = Math.max(manifest.runs.at(-1)?.through ?? 0, replayFrom - 1);
    let run = new RunBuilder();
    for await (const page of log.read(log.stream, after)) {
      for (const record of page) {
        run.add(record.version, readChanges(record));
        await slice.due();
        if (!run.isFull) continue;
        manifest = await this.#index.append(manifest, run, replayFrom, slice);
        run = new RunBuilder();
      }
      if (this.#clock.monotonic() >= this.#stopAtMs) break;
    }
    if (run.through > 0) await this.#index.append(manifest, run, replayFrom, slice);
  }

  #clear(): Promise<void> {
    this.#hasIndexed = false;
    return this.#index.clear();
  }
}
