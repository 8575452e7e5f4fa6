/**
 * The local index of a queue's live jobs, built by applying log records in order.
 *
 * Invariants: a job is in exactly one {@link Place}. Of the unfinished jobs with one key, all but
 * the oldest are blocked. A deduplication id is derived from its job, so it cannot outlive it.
 *
 * An excerpt (backlog-excerpt.ts) has only some of the jobs, so its sizes and orders are not the
 * queue's.
 */
import { LeaseWindow } from './rate-limit.ts';
import {
  type Changes,
  type Counters,
  dueAtOf,
  holdsDeduplicationId,
  isFinished,
  isKeyedAndDelayed,
  type JobState,
  priorityRank,
  type StoredJob,
  type Submission,
  sizeOf,
  stateSizeOf,
  type Tally,
} from './records.ts';
import { type SpillArea, SpillMap, SpillSet } from './spill.ts';

export interface Instant {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

export type Place =
  'ready' | 'suspects' | 'blocked' | 'delayed' | 'leased' | 'dead' | 'completed' | 'scheduled';

export interface Entry {
  readonly sequence: number;
  readonly job: Submission;
  state: JobState;
  place: Place;
  rank: number;
  /**
   * The version of the log record that holds the job's latest copy, and the size that the log had
   * before that copy.
   */
  version: number;
  offset: number;
}

/** The jobs with one key. `group` is their rank in `blocked`. */
interface KeyGroup {
  readonly group: number;
  oldest: number;
}

/**
 * A process times another's lease from the moment that it reads the lease, so clocks need not
 * agree. A new process would then wait a full lease even for one that ended long ago. During its
 * first replay, it therefore treats a lease as over if that ended more than this long ago by the
 * wall clock.
 */
const MAX_SKEW_MS = 60_000;
const RECORD_OVERHEAD = 200;
const CHANGE_SIZE = 40;
const MIN_COMPACTION_SIZE = 2 ** 16;
/** How many entries a scan of all jobs loads between two flushes. */
const SCAN_JOBS = 64;
/**
 * A backlog counts as large once it reaches this size, or a quarter of its memory cache if that is
 * less.
 */
const LARGE_SIZE = 2 ** 19;

export class Backlog {
  version = 0;
  format = 1;
  counters: Counters = { sequence: 0, token: 0, admitted: 0, completed: 0, live: 0 };
  /** Of the last record. */
  replayFrom: number | undefined;
  tally: Tally | undefined;
  /** The approximate sizes of the applied records, and of the live jobs. */
  logSize = 0;
  liveSize = 0;
  /** The live size from which the log gets an index and tallies. */
  readonly largeSize: number;
  /** The number of blocked jobs that were added with a delay. */
  blockedWithDelay = 0;
  /** True until the backlog has first reached the end of the log. */
  isReplaying = true;
  /** An inbox version up to which no job is waiting for admission. */
  scanned = 0;
  /** Set when a leased job is cancelled, until the local workers have been told. */
  hasCancellations = true;
  readonly window: LeaseWindow = new LeaseWindow();
  /** Sequence numbers by schedule name. */
  readonly schedules: Map<string, number> = new Map();
  readonly jobs: SpillMap<number, Entry>;
  /** Sequence numbers by deduplication id, and those of dead letters by job id. */
  readonly duplicates: SpillMap<string, number>;
  readonly deadIds: SpillMap<string, number>;
  /** Ranked by negated priority. */
  readonly ready: SpillSet;
  readonly suspects: SpillSet;
  readonly blockedByPriority: SpillSet;
  /** The jobs of `blockedByPriority`, ranked by the group of their key. */
  readonly blocked: SpillSet;
  /** Ranked by the wall-clock time of delivery, of the next occurrence, and of removal. */
  readonly delayed: SpillSet;
  readonly scheduled: SpillSet;
  readonly completed: SpillSet;
  /** Ranked by monotonic expiry time. */
  readonly leased: SpillSet;
  readonly dead: SpillSet;
  /** All jobs, ranked by the version of their latest copy. */
  readonly copies: SpillSet;
  readonly #keys: SpillMap<string, KeyGroup>;
  readonly #area: SpillArea;
  /** Sequence numbers by job id. Built on first use, so that workers do not pay for it. */
  #ids: SpillMap<string, number> | undefined;
  /** What `endPreview` restores. */
  #beforePreview: Pick<Backlog, 'counters' | 'format' | 'replayFrom' | 'tally'> | undefined;
  /** The jobs that the preview has completed, as they were before. */
  readonly #completedInPreview = new Map<
    number,
    { entry: Entry; changed: JobState | null | undefined }
  >();
  /** The ids of the previewed jobs that are dropped, each with that of the job that it duplicates. */
  readonly previewedDuplicates: Map<string, string> = new Map();
  #groups = 0;
  /** The highest sequence number inserted. Saves a lookup in the store for each new job. */
  #newest = 0;
  /**
   * The latest state of every job that a log record has changed, or null if the job was removed.
   * Kept only if this backlog is an excerpt, which holds just some of the queue's jobs.
   */
  #changed: Map<number, JobState | null> | undefined;

  constructor(area: SpillArea) {
    this.#area = area;
    this.largeSize = Math.min(LARGE_SIZE, area.cacheBytes / 4);
    this.jobs = new SpillMap(
      area,
      'j',
      (entry) => 200 + sizeOf(entry.job) + stateSizeOf(entry.state),
    );
    this.duplicates = new SpillMap(area, 'u');
    this.deadIds = new SpillMap(area, 'i');
    this.#keys = new SpillMap(area, 'k');
    this.ready = new SpillSet(area, 'r');
    this.delayed = new SpillSet(area, 't');
    this.leased = new SpillSet(area, 'l');
    this.dead = new SpillSet(area, 'd');
    this.copies = new SpillSet(area, 'c');
    this.blocked = new SpillSet(area, 'b');
    this.blockedByPriority = new SpillSet(area, 'w');
    this.suspects = new SpillSet(area, 's');
    this.scheduled = new SpillSet(area, 'p');
    this.completed = new SpillSet(area, 'f');
  }

  get isExcerpt(): boolean {
    return this.#changed !== undefined;
  }

  get isLarge(): boolean {
    return this.isExcerpt || this.liveSize >= this.largeSize;
  }

  /** Makes an empty backlog an excerpt that has skipped the records up to `version`. */
  skipTo(version: number): void {
    this.version = version;
    this.#changed = new Map();
  }

  /**
   * Adds a job to an excerpt. The job comes from a record that the excerpt has not replayed, so any
   * later change is applied to it here. It is not added if a later record has removed it.
   */
  include(version: number, { sequence, job, state: skipped }: StoredJob, now: Instant): void {
    const changed = this.#changed?.get(sequence);
    if (changed === null || this.jobs.get(sequence)) return;
    const state = changed ?? skipped;
    this.#insert({ sequence, job, state, place: 'ready', rank: 0, version, offset: 0 }, now);
    this.copies.add(version, sequence);
  }

  /** Returns a job that is known to be live. */
  entry(sequence: number): Entry {
    return this.jobs.get(sequence) as Entry;
  }

  /** Whether an unfinished job may have this key. An excerpt cannot rule it out. */
  mayHoldKey(key: string): boolean {
    return this.isExcerpt || this.#keys.get(key) !== undefined;
  }

  /** Requires `indexIds`. */
  find(id: string): Entry | undefined {
    const sequence = this.#ids?.get(id);
    return sequence === undefined ? undefined : this.entry(sequence);
  }

  async indexIds(): Promise<void> {
    if (this.#ids) return;
    this.#ids = new SpillMap(this.#area, 'n');
    for (let page = this.copies.first(SCAN_JOBS); page.length > 0;) {
      for (const { sequence } of page) this.#indexId(this.entry(sequence));
      await this.flush();
      const { rank, sequence } = page.at(-1)!;
      page = this.copies.after(rank, sequence, SCAN_JOBS);
    }
  }

  /** Adds jobs that are still in the inbox, so that a reader sees them without writing. */
  preview(changes: Changes, now: Instant): void {
    const { counters, format, replayFrom, tally } = this;
    this.#beforePreview ??= { counters, format, replayFrom, tally };
    for (const sequence of [...changes.remove, ...changes.update.map(([each]) => each)]) {
      const entry = this.jobs.get(sequence);
      if (entry === undefined || this.#completedInPreview.has(sequence)) continue;
      const changed = this.#changed?.get(sequence);
      this.#completedInPreview.set(sequence, { entry: { ...entry }, changed });
    }
    this.apply(this.version, changes, now);
  }

  /** Undoes the previewed jobs and completions. Must precede the next record or decision. */
  async endPreview(now: Instant): Promise<void> {
    if (!this.#beforePreview) return;
    const { counters } = this.#beforePreview;
    for (let sequence = this.counters.sequence; sequence > counters.sequence; sequence -= 1) {
      this.#remove(sequence, now);
      if (sequence % SCAN_JOBS === 0) await this.flush();
    }
    for (const [sequence, { entry, changed }] of this.#completedInPreview) {
      this.#remove(sequence, now);
      this.#insert(entry, now);
      this.copies.add(entry.version, sequence);
      if (changed === undefined) this.#changed?.delete(sequence);
      else this.#changed?.set(sequence, changed);
    }
    this.#completedInPreview.clear();
    this.previewedDuplicates.clear();
    Object.assign(this, this.#beforePreview);
    this.#beforePreview = undefined;
  }

  /** As of the last record of the log, without a preview. */
  get committed(): Pick<Backlog, 'counters' | 'replayFrom'> {
    return this.#beforePreview ?? this;
  }

  get isPreviewing(): boolean {
    return this.#beforePreview !== undefined;
  }

  /**
   * Applies one log record. A change to a job that this backlog does not have is skipped: the
   * record with that job's copy has been trimmed, so a later record either copies the job again or
   * removes it.
   */
  apply(version: number, changes: Changes, now: Instant): void {
    if (this.#changed) {
      for (const [sequence, state] of changes.update) this.#changed.set(sequence, state);
      // Last, since a record may both update and remove a job.
      for (const sequence of changes.remove) this.#changed.set(sequence, null);
    }
    for (const sequence of changes.remove) this.#remove(sequence, now);
    for (const [sequence, state] of changes.update) this.#update(sequence, state, now);
    for (const { sequence, job, state } of changes.put) {
      const known = sequence <= this.#newest ? this.jobs.get(sequence) : undefined;
      if (known) {
        this.copies.delete(known.version, sequence);
        known.version = version;
        known.offset = this.logSize;
      } else {
        const offset = this.logSize;
        this.#insert({ sequence, job, state, place: 'ready', rank: 0, version, offset }, now);
      }
      this.copies.add(version, sequence);
      this.logSize += sizeOf(job) + stateSizeOf(state);
    }
    this.logSize += RECORD_OVERHEAD + CHANGE_SIZE * (changes.remove.length + changes.update.length);
    if (changes.counters.recent)
      this.window.observe(changes.counters.recent, now, this.isReplaying);
    this.counters = changes.counters;
    this.format = changes.format;
    this.replayFrom = changes.replayFrom;
    this.tally = changes.tally;
    this.version = version;
  }

  /** Makes up to `limit` due jobs ready, and returns their number. Needs no record. */
  promote(now: Instant, limit: number): number {
    let promoted = 0;
    for (; promoted < limit; promoted += 1) {
      const [next] = this.delayed.first(1);
      if (!next || next.rank > now.wallMs) break;
      const entry = this.entry(next.sequence);
      this.#unplace(entry);
      this.#place(entry, now);
    }
    return promoted;
  }

  /** Whether the log since this job's copy is mostly finished history. */
  pinsHistory(entry: Entry): boolean {
    return this.logSize - entry.offset > 3 * this.liveSize + MIN_COMPACTION_SIZE;
  }

  /** Bounds the heap. Entries obtained before the call must not be used after it. */
  flush(): Promise<void> {
    for (const map of [this.jobs, this.duplicates, this.deadIds, this.#keys]) map.evict();
    this.#ids?.evict();
    return this.#area.flush();
  }

  #insert(entry: Entry, now: Instant): void {
    this.jobs.add(entry.sequence, entry);
    this.#newest = Math.max(this.#newest, entry.sequence);
    this.liveSize += sizeOf(entry.job) + stateSizeOf(entry.state);
    const { schedule } = entry.job;
    if (schedule) this.schedules.set(schedule.name, entry.sequence);
    else this.#claim(entry, now);
    this.#indexId(entry);
    this.#place(entry, now);
  }

  #indexId({ job, sequence }: Entry): void {
    if (!this.#ids || job.schedule) return;
    this.#ids.delete(job.id);
    this.#ids.add(job.id, sequence);
  }

  #update(sequence: number, state: JobState, now: Instant): void {
    const entry = this.jobs.get(sequence);
    if (!entry) return;
    this.#unplace(entry);
    if (!holdsDeduplicationId(state)) this.#releaseDeduplicationId(entry);
    if (isFinished(state)) this.#releaseKey(entry, now);
    if (state.isCancelled) this.hasCancellations = true;
    const growth = stateSizeOf(state) - stateSizeOf(entry.state);
    this.jobs.resize(growth);
    this.liveSize += growth;
    this.logSize += stateSizeOf(state);
    entry.state = state;
    this.#place(entry, now);
  }

  #remove(sequence: number, now: Instant): void {
    const entry = this.jobs.get(sequence);
    if (!entry) return;
    this.#unplace(entry);
    const { id, schedule } = entry.job;
    if (schedule) this.schedules.delete(schedule.name);
    else if (!isFinished(entry.state)) {
      this.#releaseDeduplicationId(entry);
      this.#releaseKey(entry, now);
    }
    if (this.#ids?.get(id) === sequence) this.#ids.delete(id);
    this.copies.delete(entry.version, sequence);
    this.jobs.delete(sequence);
    this.liveSize -= sizeOf(entry.job) + stateSizeOf(entry.state);
  }

  /** Takes the job's deduplication id and its place among the jobs with its key. */
  #claim({ sequence, job: { key, deduplicationId }, state }: Entry, now: Instant): void {
    if (deduplicationId !== undefined && holdsDeduplicationId(state))
      this.duplicates.add(deduplicationId, sequence);
    if (key === undefined || isFinished(state)) return;
    const jobs = this.#keys.get(key);
    if (!jobs) {
      this.#groups += 1;
      this.#keys.add(key, { group: this.#groups, oldest: sequence });
    } else if (sequence < jobs.oldest) {
      // Only in a replay: compaction has copied this job behind its successors.
      const successor = this.entry(jobs.oldest);
      jobs.oldest = sequence;
      this.#unplace(successor);
      this.#place(successor, now);
    }
  }

  /** @param entry has the job's state before the change */
  #releaseDeduplicationId({ job: { deduplicationId }, state }: Entry): void {
    if (deduplicationId !== undefined && holdsDeduplicationId(state))
      this.duplicates.delete(deduplicationId);
  }

  #releaseKey({ sequence, job: { key } }: Entry, now: Instant): void {
    const jobs = key === undefined ? undefined : this.#keys.get(key);
    if (key === undefined || jobs?.oldest !== sequence) return;
    const [next] = this.blocked.after(jobs.group, sequence, 1);
    if (next?.rank !== jobs.group) {
      this.#keys.delete(key);
      return;
    }
    jobs.oldest = next.sequence;
    const successor = this.entry(next.sequence);
    this.#unplace(successor);
    this.#place(successor, now);
  }

  #place(entry: Entry, now: Instant): void {
    const { sequence, job, state } = entry;
    const jobs = job.key === undefined ? undefined : this.#keys.get(job.key);
    const dueAt = dueAtOf(job, state);
    if (job.schedule) {
      this.#enter(entry, 'scheduled', dueAt ?? 0);
    } else if (state.keepUntil !== undefined) {
      this.#enter(entry, 'completed', state.keepUntil);
    } else if (state.error !== undefined) {
      this.deadIds.delete(job.id);
      this.deadIds.add(job.id, sequence);
      this.#enter(entry, 'dead', 0);
    } else if (jobs && jobs.oldest !== sequence) {
      if (isKeyedAndDelayed(job)) this.blockedWithDelay += 1;
      this.#enter(entry, 'blocked', jobs.group);
      this.blockedByPriority.add(priorityRank(job), sequence);
    } else if (state.lease) {
      const { at, ms } = state.lease;
      const leftMs = this.isReplaying ? Math.min(ms, at + ms + MAX_SKEW_MS - now.wallMs) : ms;
      this.#enter(entry, 'leased', now.monotonicMs + leftMs);
    } else if (dueAt !== undefined && dueAt > now.wallMs) {
      this.#enter(entry, 'delayed', dueAt);
    } else {
      this.#enter(entry, state.isSuspect ? 'suspects' : 'ready', priorityRank(job));
    }
  }

  #enter(entry: Entry, place: Place, rank: number): void {
    entry.place = place;
    entry.rank = rank;
    this[place].add(rank, entry.sequence);
  }

  #unplace({ place, rank, sequence, job }: Entry): void {
    this[place].delete(rank, sequence);
    if (place === 'blocked') this.blockedByPriority.delete(priorityRank(job), sequence);
    if (place === 'blocked' && isKeyedAndDelayed(job)) this.blockedWithDelay -= 1;
    if (place === 'dead') this.deadIds.delete(job.id);
  }
}
