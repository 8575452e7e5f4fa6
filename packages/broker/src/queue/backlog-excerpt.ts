/**
 * Lets a process without workers serve calls on a large backlog without replaying the whole log. It
 * builds an *excerpt*: a `Backlog` that holds only the jobs that its calls concern.
 *
 * 1. The process replays only the end of the log, which the stored index (log-index.ts) does not
 *    cover yet. If a record changes a job that the excerpt lacks, the change is remembered.
 * 2. Before a call is served, its jobs are looked up in the index by their *terms* (job id,
 *    deduplication id or sequence number), and inserted with the remembered changes applied. For a
 *    listing, so are the jobs of the page and the one job after it.
 *
 * Invariant: for every loaded term, the excerpt has the job that the whole backlog would have, in
 * the same state. Decisions and commits are therefore the ordinary ones. If an excerpt cannot
 * answer a call, it throws {@link ExcerptMiss}, and the dispatcher replays the whole log instead.
 */
import type { Clock } from '@ds/clock';
import { codeOf } from '../session.ts';
import type { Place } from './backlog.ts';
import {
  hasLocalOrder,
  listsBlockedLast,
  type PageRequest,
  PLACES,
  partsOf,
} from './inspection.ts';
import { tallyOf } from './job-counts.ts';
import type { QueueLog } from './log.ts';
import { LogIndex, type Run, sequenceTerm, termsOf } from './log-index.ts';
import {
  type Changes,
  readChanges,
  type StoredJob,
  sizeOf,
  stateSizeOf,
  type Tally,
} from './records.ts';
import {
  type IndexEntry,
  type Scan,
  StateIndexBuilder,
  type StateRun,
  scanSection,
} from './state-index.ts';

/** The term that stands for all schedules. */
export const SCHEDULES = 'p';

/** Bounds the memory of an excerpt while the index does not change. */
const MAX_LOADED_TERMS = 10_000;
/**
 * If a process reads more than `BUSY_BUCKETS` index buckets, plus an allowance per job, within this
 * period, it stops using an excerpt. Replaying the whole log once is then cheaper.
 */
const BUSY_PERIOD_MS = 10_000;
const BUSY_BUCKETS = 500;
const BUSY_BUCKETS_PER_JOB = 0.05;
/**
 * How many log records a lookup caches. Reading a page alternates between the records that hold the
 * jobs and those that hold their latest states, so it needs several at a time.
 */
const CACHED_RECORDS = 8;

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

/** The entries of the index that are in a place at a wall-clock time. */
function scanOf(place: Place, wallMs: number): Scan {
  const isDue = (dueAt: number): boolean => dueAt <= wallMs;
  if (place === 'ready') return { section: 'queued', wantsDueAt: isDue };
  if (place === 'suspects') return { section: place, wantsDueAt: isDue };
  if (place === 'delayed') return { section: place, wantsDueAt: (dueAt) => !isDue(dueAt) };
  return { section: place as 'leased' | 'dead' | 'completed' };
}

function missIfTrimmed(error: unknown): never {
  throw codeOf(error) === 'JOURNAL_REMOVED' ? new ExcerptMiss(true) : error;
}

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

  /**
   * Step 1: starts a new excerpt at the end of the stored index, unless the current one is still
   * usable. Does nothing if this process already has the whole backlog.
   */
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
    // Without it, the last record does not say where a replay must start.
    if (replayFrom === undefined) throw new ExcerptMiss();
    const missing = [...new Set(terms)].filter((term) => !this.#loaded.has(term));
    if (missing.length === 0) return;
    if (this.#isBusy()) throw new ExcerptMiss();
    const jobs = await this.#findJobs(missing, replayFrom).catch(missIfTrimmed);
    await this.#log.change(async () => {
      for (const [version, job] of jobs) backlog.include(version, job, this.#log.now());
      await backlog.flush();
    });
    for (const term of missing) this.#loaded.add(term);
  }

  /**
   * Step 2 for a listing: loads the jobs of the requested page. The excerpt may already hold other
   * jobs in that state. They do no harm, because they sort into their correct places.
   */
  async loadPage(request: PageRequest): Promise<void> {
    const { backlog } = this.#log;
    const { state } = request;
    const isEmpty = tallyOf(backlog, this.#clock.now())?.[state] === 0;
    if (isEmpty || partsOf(backlog, request).length === 0) return;
    if (hasLocalOrder(request)) throw new ExcerptMiss();
    // If the last record has no counts by state (no tally), a job with a delay may be blocked by an
    // earlier job with its key. Only the whole backlog can tell whether it is waiting or delayed.
    if (!backlog.tally && (state === 'waiting' || state === 'delayed')) throw new ExcerptMiss();
    await this.#includePage(request).catch(missIfTrimmed);
  }

  /**
   * Updates the excerpt's counts by state (its tally) for the jobs whose delay has ended since the
   * last log record: they now count as waiting instead of delayed.
   */
  async updateTally(): Promise<void> {
    const log = this.#log;
    const { backlog } = log;
    const { wallMs } = log.now();
    const hasExpired = (): boolean => (backlog.tally?.nextDueAt ?? Infinity) <= wallMs;
    if (!backlog.isExcerpt || !hasExpired()) return;
    await log.endPreview();
    if (hasExpired())
      backlog.tally = await this.#tallyAt(backlog.tally!, wallMs).catch(missIfTrimmed);
  }

  async #tallyAt(tally: Tally, wallMs: number): Promise<Tally> {
    const scan: Scan = { section: 'delayed', after: [tally.nextDueAt!, 0] };
    let { waiting, delayed } = tally;
    for await (const [dueAt] of this.#scan(await this.#stateRuns(), scan)) {
      if (delayed === 0) break;
      if (dueAt > wallMs) return { ...tally, waiting, delayed, nextDueAt: dueAt };
      waiting += 1;
      delayed -= 1;
    }
    return { ...tally, waiting, delayed, nextDueAt: undefined };
  }

  async #includePage(request: PageRequest): Promise<void> {
    const log = this.#log;
    const { backlog } = log;
    const { state, limit, cursor, maxSize } = request;
    const runs = await this.#stateRuns();
    const recordAt = this.#recordReader();
    const now = log.now();
    let [count, size] = [0, 0];
    // Only the whole backlog knows which of the jobs with a key are blocked.
    const mayMeetBlocked = listsBlockedLast(request) && !backlog.tally?.isNoneBlocked;
    for (const [at, place] of partsOf(backlog, request)) {
      if (place === 'blocked') {
        // Without a cursor, the scan has seen all waiting jobs, and none had a key.
        if (mayMeetBlocked && cursor) throw new ExcerptMiss();
        return;
      }
      // Load all leased jobs, because the index does not order them by expiry. There cannot be more
      // of them than the workers' total concurrency.
      const needsAll = place === 'leased';
      const after = cursor?.[0] === at && !needsAll ? ([cursor[1], cursor[2]] as const) : undefined;
      for await (const indexed of this.#scan(runs, { ...scanOf(place, now.wallMs), after })) {
        const [, sequence, , copyVersion] = indexed;
        if (!backlog.jobs.get(sequence)) {
          const job = await this.#readJob(indexed, recordAt);
          await log.change(async () => {
            backlog.include(copyVersion, job, now);
            await backlog.flush();
          });
          this.#loaded.add(sequenceTerm(sequence));
        }
        // If the excerpt already had this job, it may count it as delayed where the index scan
        // counts it as waiting, or the reverse. Count the job only if it is in the listed state
        // here.
        const entry = backlog.entry(sequence);
        if (needsAll || !PLACES[state].includes(entry.place)) continue;
        if (mayMeetBlocked && entry.job.key !== undefined) throw new ExcerptMiss();
        if (count === limit || size >= maxSize) return;
        count += 1;
        size += sizeOf(entry.job) + stateSizeOf(entry.state);
      }
    }
  }

  async #readJob(
    [, sequence, , copyVersion, stateVersion]: IndexEntry,
    recordAt: (version: number) => Promise<Changes>,
  ): Promise<StoredJob> {
    const copy = (await recordAt(copyVersion)).put.find((each) => each.sequence === sequence);
    if (!copy) throw new ExcerptMiss();
    if (stateVersion === copyVersion) return copy;
    const update = (await recordAt(stateVersion)).update.find(([each]) => each === sequence);
    if (!update) throw new ExcerptMiss();
    return { ...copy, state: update[1] };
  }

  /** Copies before `replayFrom` are those of a deleted queue. */
  async *#scan(runs: readonly StateRun[], scan: Scan): AsyncIterable<IndexEntry> {
    const { replayFrom = 0 } = this.#log.backlog;
    for await (const entry of scanSection(runs, scan)) {
      const [, , , copyVersion] = entry;
      if (copyVersion >= replayFrom) yield entry;
    }
  }

  /** Returns the stored runs, and one for the records that the excerpt has applied since. */
  async #stateRuns(): Promise<StateRun[]> {
    const log = this.#log;
    const { replayFrom, version } = log.backlog;
    if (replayFrom === undefined) throw new ExcerptMiss();
    const runs = await this.#index.statesOf(this.#runsFrom(replayFrom));
    const recent = new StateIndexBuilder();
    const after = this.#runs.at(-1)!.through;
    for await (const page of after < version ? log.read(log.stream, after) : []) {
      for (const record of page) {
        if (record.version <= version) recent.add(record.version, readChanges(record));
      }
    }
    await recent.placeBareUpdates(runs, replayFrom, this.#recordReader());
    const { changed, blocks, contents } = recent.build();
    runs.push({ changed, blocks, read: async (block) => contents[block]! });
    for await (const _ of this.#scan(runs, { section: 'unknown' })) throw new ExcerptMiss();
    return runs;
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

  /**
   * Returns a function that reads one record of the queue's log by its version. It caches the last
   * few, because neighbouring jobs are often in the same record.
   */
  #recordReader(): (version: number) => Promise<Changes> {
    const log = this.#log;
    const cache = new Map<number, Changes>();
    return async (version) => {
      const changes = cache.get(version) ?? (await log.changesAt(version));
      if (!changes) throw new ExcerptMiss();
      cache.delete(version);
      cache.set(version, changes);
      if (cache.size > CACHED_RECORDS) cache.delete(cache.keys().next().value!);
      return changes;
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
