/**
 * Serves the calls of a process without workers from an excerpt of a large backlog.
 *
 * 1. The process replays only the end of the log, which the stored index does not cover yet. The
 *    backlog remembers the changes to jobs that it does not have.
 * 2. Before a decision, the jobs that it concerns are looked up in the index, and inserted with
 *    those changes applied.
 *
 * Invariant: for every loaded term, the excerpt has the job that the whole backlog would have, in
 * the same state. Decisions and commits are therefore the ordinary ones. Whatever an excerpt cannot
 * answer throws {@link ExcerptMiss}, and the dispatcher replays the whole log instead.
 */
import type { Clock } from '@ds/clock';
import { codeOf } from '../session.ts';
import type { QueueLog } from './log.ts';
import { LogIndex, type Run, sequenceTerm, termsOf } from './log-index.ts';
import { type Changes, readChanges, type StoredJob } from './records.ts';

/** The term that stands for all schedules. */
export const SCHEDULES = 'p';

/** Bounds the memory of an excerpt while the index does not change. */
const MAX_LOADED_TERMS = 10_000;
/** A process that reads more buckets in a period is served faster by the whole backlog. */
const BUSY_PERIOD_MS = 10_000;
const BUSY_BUCKETS = 500;
const BUSY_BUCKETS_PER_JOB = 0.05;

export class ExcerptMiss extends Error {
  /** Whether trimming has overtaken the excerpt, so that a newer one may succeed. */
  readonly isOutdated: boolean;

  constructor(isOutdated = false) {
    super('the call needs more than an excerpt of the backlog');
    this.isOutdated = isOutdated;
  }
}

/** A copy of a job, and the version of its record. */
type Copy = readonly [version: number, job: StoredJob];

export class Excerpt {
  readonly #log: QueueLog;
  readonly #index: LogIndex;
  readonly #clock: Clock;
  #runs: readonly Run[] = [];
  readonly #loaded = new Set<string>();
  #period = { endMs: Number.NEGATIVE_INFINITY, bucketsRead: 0 };

  constructor(log: QueueLog, clock: Clock) {
    this.#log = log;
    this.#index = new LogIndex(log);
    this.#clock = clock;
  }

  /** Step 1: starts an excerpt, or moves it to the index's end, unless the whole backlog is built. */
  async open(): Promise<void> {
    const log = this.#log;
    if (log.isValid && !log.backlog.isExcerpt) return;
    const { runs } = await this.#index.manifest();
    const through = runs.at(-1)?.through;
    const isCurrent = log.isValid && runs.at(-1)?.first === this.#runs.at(-1)?.first;
    if (isCurrent && this.#loaded.size < MAX_LOADED_TERMS) return;
    this.#runs = runs;
    this.#loaded.clear();
    if (through === undefined) log.invalidate();
    // The last indexed record is replayed too, for its counters.
    else await log.startExcerpt(through - 1);
  }

  /** Step 2. Does nothing if the backlog is whole. */
  async load(terms: readonly string[]): Promise<void> {
    const { backlog } = this.#log;
    if (!backlog.isExcerpt) return;
    const { replayFrom } = backlog;
    // Without it, an earlier release has written the last record.
    if (replayFrom === undefined) throw new ExcerptMiss();
    const missing = [...new Set(terms)].filter((term) => !this.#loaded.has(term));
    if (missing.length === 0) return;
    if (this.#isBusy()) throw new ExcerptMiss();
    const jobs = await this.#findJobs(missing, replayFrom).catch((error: unknown) => {
      throw codeOf(error) === 'JOURNAL_REMOVED' ? new ExcerptMiss(true) : error;
    });
    await this.#log.change(async () => {
      for (const [version, job] of jobs) backlog.include(version, job, this.#log.now());
      await backlog.flush();
    });
    for (const term of missing) this.#loaded.add(term);
  }

  /** Returns the jobs with these terms, as they were at the index's end. */
  async #findJobs(terms: readonly string[], replayFrom: number): Promise<Copy[]> {
    const copies = await this.#findCopies(terms, replayFrom);
    const oldest = copies.reduce((min, [version]) => Math.min(min, version), Infinity);
    const sequenceTerms = copies.map(([, { sequence }]) => sequenceTerm(sequence));
    const changedAt = await this.#index.find(this.#runsFrom(oldest), sequenceTerms);
    const recordAt = this.#recordReader();
    const jobs: Copy[] = [];
    for (const [version, copy] of copies) {
      const changed = changedAt.get(sequenceTerm(copy.sequence)) ?? 0;
      if (changed <= version) {
        jobs.push([version, copy]);
        continue;
      }
      const { remove, update } = await recordAt(changed);
      if (remove.includes(copy.sequence)) continue;
      const state = update.find(([sequence]) => sequence === copy.sequence)?.[1];
      // Another term has the same hash.
      if (!state) throw new ExcerptMiss();
      jobs.push([version, { ...copy, state }]);
    }
    return jobs;
  }

  /** Copies before `replayFrom` are those of removed jobs, or have been superseded. */
  async #findCopies(terms: readonly string[], replayFrom: number): Promise<Copy[]> {
    const runs = this.#runsFrom(replayFrom);
    const recordAt = this.#recordReader();
    const copies: Copy[] = [];
    const jobTerms = terms.filter((term) => term !== SCHEDULES);
    const found = [...(await this.#index.find(runs, jobTerms))].sort((a, b) => a[1] - b[1]);
    for (const [term, version] of found) {
      if (version < replayFrom) continue;
      const copy = (await recordAt(version)).put.findLast((each) => termsOf(each).includes(term));
      if (!copy) throw new ExcerptMiss();
      copies.push([version, copy]);
    }
    if (!terms.includes(SCHEDULES)) return copies;
    for (const version of runs.flatMap(({ schedules }) => schedules)) {
      if (version < replayFrom) continue;
      const { put } = await recordAt(version);
      for (const copy of put) if (copy.job.schedule) copies.push([version, copy]);
    }
    return copies;
  }

  #runsFrom(version: number): Run[] {
    return this.#runs.filter(({ through }) => through >= version);
  }

  /** Reads single records of the log. Neighbouring jobs share one, so it keeps the last. */
  #recordReader(): (version: number) => Promise<Changes> {
    const log = this.#log;
    let last: { readonly version: number; readonly changes: Changes } | undefined;
    return async (version) => {
      if (last?.version === version) return last.changes;
      const record = await log.record({ stream: log.stream, after: version - 1 });
      if (record?.version !== version) throw new ExcerptMiss();
      last = { version, changes: readChanges(record) };
      return last.changes;
    };
  }

  #isBusy(): boolean {
    const nowMs = this.#clock.monotonic();
    const { bucketsRead } = this.#index;
    if (nowMs >= this.#period.endMs) this.#period = { endMs: nowMs + BUSY_PERIOD_MS, bucketsRead };
    const limit = BUSY_BUCKETS + BUSY_BUCKETS_PER_JOB * this.#log.backlog.counters.live;
    return bucketsRead - this.#period.bucketsRead > limit;
  }
}
