/**
 * The rules of the queue. A decision collects the changes of one append. It only reads the backlog,
 * so it can be dropped when the append conflicts.
 */

import type { QueueBackoff } from './api.ts';
import type { Backlog, Entry, Instant } from './backlog.ts';
import { countIn, countOut, tallyOf } from './job-counts.ts';
import type { Rate } from './rate-limit.ts';
import type { Completion, Duplicate } from './records.ts';
import {
  type Changes,
  type Counters,
  chunk,
  dueAtOf,
  formatOf,
  holdsDeduplicationId,
  isFinished,
  isKeyedAndDelayed,
  type JobState,
  maxBytesOf,
  type Owner,
  type StoredJob,
  type Submission,
  sizeOf,
  startedAtOf,
  stateSizeOf,
  storeOfJob,
  type Tally,
  type Update,
} from './records.ts';

export interface Policy {
  readonly leaseMs: number;
  readonly maxLeaseMs: number;
  readonly maxAttempts: number;
  readonly singleAttemptBatch: number;
  readonly retentionMs: number;
  readonly rateLimit: Rate | undefined;
  readonly timeoutMs: number;
  readonly whenRemoved: 'fail' | 'skip';
  backoffMs(attempt: number, override: QueueBackoff | undefined): number;
}

/**
 * What the holder of a lease reports. `release` returns the job without using an attempt, and
 * `timeout` means that the handler outlived its lease.
 */
export type Outcome =
  | { readonly type: 'release' | 'extend' | 'timeout' }
  | { readonly type: 'complete'; readonly result?: string }
  | { readonly type: 'progress'; readonly progress: string }
  | ({ readonly type: 'fail' } & Failure);

interface Failure {
  readonly error: string;
  readonly stack?: string | undefined;
  /** Forgoes the remaining attempts. */
  readonly isFinal?: boolean;
}

export interface Grant {
  readonly sequence: number;
  readonly job: Submission;
  readonly attempt: number;
  /** Identifies the lease in the log. */
  readonly token: number;
  /** What its fencing token has beyond that; see fencing-tokens.ts. */
  readonly step?: number | undefined;
  readonly isSuspect?: true | undefined;
}

/** Soft limits of one append: the size of its jobs, and the length of each list of changes. */
export const BATCH_SIZE: number = 128 * 1024;
export const BATCH_JOBS = 512;

/**
 * A cluster's journal takes 1,000,000 bytes per append, and a remote one 1 MiB. Outcomes, one batch
 * of jobs, expiries and leases stay below this limit together; archiving and compaction get
 * the remainder.
 */
const MAX_APPEND_BYTES = 950_000;
const MAX_OUTCOME_BYTES = 150_000;
const ARCHIVE_RECORD_BYTES = 200;
/** How long the id of a transaction's job leads to the job that it duplicated. */
export const DUPLICATE_KEPT_MS = 600_000;

const NEW: JobState = { attempts: 0 };

const encoder = /* @__PURE__ */ new TextEncoder();

/**
 * Returns an upper bound of the bytes that a job's state takes when stored. It allows 6 bytes per
 * character, for JSON escapes. A stack trace is measured exactly instead, because with that
 * allowance only a few failed jobs would fit in one append.
 */
function maxStateBytes(state: JobState): number {
  const { stack = '' } = state;
  const stackBytes = stack === '' ? 0 : encoder.encode(JSON.stringify(stack)).length;
  return 200 + 6 * (stateSizeOf(state) - stack.length) + stackBytes;
}

export class Decision {
  readonly counters: Counters;
  /** The jobs that this decision turns into dead letters. */
  readonly buried: Grant[] = [];
  /** The completed jobs that this decision moves from the log to the archive. */
  readonly archived: StoredJob[] = [];
  /** The jobs of transactions that this decision drops. */
  readonly duplicates: Duplicate[] = [];
  /** The size of the jobs added here. */
  addedSize = 0;
  readonly #backlog: Backlog;
  readonly #policy: Policy;
  readonly #now: Instant;
  readonly #remove = new Set<number>();
  readonly #put: StoredJob[] = [];
  readonly #update = new Map<number, JobState>();
  /** Job ids by deduplication id, for the jobs added here. */
  readonly #claimed = new Map<string, string>();
  #added = 0;
  #isClaim = false;
  #format: number;
  /** An upper bound of the size of the records. */
  #bytes = 0;

  constructor(backlog: Backlog, policy: Policy, now: Instant) {
    this.#backlog = backlog;
    this.#policy = policy;
    this.#now = now;
    this.#format = backlog.format;
    this.counters = { ...backlog.counters };
  }

  /** Whether another outcome fits. Outcomes must be settled before all other changes. */
  get hasRoom(): boolean {
    return this.#bytes < MAX_OUTCOME_BYTES && this.#remove.size + this.#update.size < BATCH_JOBS;
  }

  /**
   * Returns false unless `token` is the job's current lease, and then changes nothing. Also returns
   * false for a cancelled job, which is removed by the outcome that ends its lease; until then its
   * lease can be extended.
   */
  settle(sequence: number, token: number, outcome: Outcome): boolean {
    const entry = this.#backlog.jobs.get(sequence);
    const state = entry && this.#stateOf(entry);
    // The job is gone, or its lease has ended or passed to another worker. In each case the outcome
    // comes from a former holder, and must not change the job.
    if (!entry || state?.lease?.token !== token) return false;
    const { job } = entry;
    const { attempts, crashes, isSuspect } = state;
    // A cancelled job keeps its lease while its handler runs, so that the next job with its key
    // waits. An outcome that ends the handler removes the job.
    if (state.isCancelled && outcome.type !== 'extend') {
      if (outcome.type !== 'progress') this.#remove.add(sequence);
      return false;
    }
    if (outcome.type === 'complete') {
      this.#complete(sequence, state, outcome.result);
    } else if (state.isCommitted && outcome.type !== 'extend' && outcome.type !== 'progress') {
      // The handler's transaction has stored its result, so the job must not run again, even if
      // the handler then failed, timed out or was interrupted.
      this.#complete(sequence, state, undefined);
    } else if (outcome.type === 'fail') {
      const delayMs = this.#policy.backoffMs(attempts, job.backoff);
      const dueAt = delayMs > 0 ? this.#now.wallMs + delayMs : undefined;
      this.#fail(entry, outcome, { attempts, crashes, dueAt });
    } else if (outcome.type === 'timeout') {
      this.#fail(entry, expiryOf(state), { attempts, crashes });
    } else if (outcome.type === 'release') {
      this.#set(sequence, { attempts: attempts - 1, crashes, isSuspect, dueAt: undelayed(job) });
    } else if (outcome.type === 'progress') {
      this.#set(sequence, { ...state, progress: outcome.progress });
    } else {
      const lease = { token, at: this.#now.wallMs, ms: this.#policy.leaseMs };
      this.#set(sequence, { ...state, lease, startedAt: startedAtOf(state) });
    }
    return true;
  }

  /** Returns the id of the job, or of the unfinished job that it duplicates. */
  add(job: Submission, state: JobState = NEW): string {
    const { deduplicationId } = job;
    if (deduplicationId !== undefined && !job.schedule) {
      const existing = this.#claimed.get(deduplicationId) ?? this.#holderOf(deduplicationId);
      if (existing !== undefined) return existing;
      this.#claimed.set(deduplicationId, job.id);
    }
    this.counters.sequence += 1;
    this.#added += 1;
    this.#put.push({ sequence: this.counters.sequence, job, state });
    this.#bytes += maxBytesOf(job);
    this.addedSize += sizeOf(job);
    this.#format = Math.max(this.#format, formatOf(job));
    return job.id;
  }

  /** Like `add`, for a job from the inbox, whose producer has its id already. */
  admit(job: Submission): void {
    const of = this.add(job);
    if (of === job.id || storeOfJob(job.id) === undefined) return;
    const { sequence } = this.counters;
    const keepUntil = this.#now.wallMs + DUPLICATE_KEPT_MS;
    this.duplicates.push({ id: job.id, of, sequence, keepUntil });
    this.#bytes += 2 * ARCHIVE_RECORD_BYTES;
    this.#countArchived(sequence);
  }

  /**
   * Completes a job whose handler has committed its result in a transaction. A leased job keeps its
   * lease, so that the next job with its key cannot overlap the rest of that handler. Its
   * deduplication id is free from now on.
   */
  noteCommitted({ id, sequence, retentionMs, result }: Completion): void {
    const entry = this.#backlog.jobs.get(sequence);
    const state = entry?.job.id === id ? this.#stateOf(entry) : undefined;
    // There is nothing to do if the job is gone, has completed and is only retained, or has been
    // noted before. So a repeated completion is counted once.
    if (state === undefined || state.keepUntil !== undefined || state.isCommitted) return;
    // The commit overrides a cancellation, and a failure of the handler after it, even one that has
    // made the job a dead letter.
    const committed = {
      ...state,
      isCommitted: true,
      isCancelled: undefined,
      retentionMs,
      result,
    } as const;
    if (state.lease) this.#set(sequence, committed);
    else this.#complete(sequence, committed, undefined);
  }

  /** Removes a dead letter and returns its job. */
  takeDead(id: string): Submission | undefined {
    const sequence = this.#backlog.deadIds.get(id);
    if (sequence === undefined || this.#remove.has(sequence)) return undefined;
    this.#remove.add(sequence);
    return this.#backlog.entry(sequence).job;
  }

  /**
   * Removes an unfinished job. A leased one stays until its lease ends, so that the next job with
   * its key cannot overlap it.
   */
  cancel(entry: Entry): boolean {
    const state = this.#stateOf(entry);
    if (!state || isFinished(state) || state.isCancelled || state.isCommitted) return false;
    if (state.lease) this.#setInFormat2(entry.sequence, { ...state, isCancelled: true });
    else this.#remove.add(entry.sequence);
    return true;
  }

  /** Ends the delay or backoff of a job. */
  promote(entry: Entry): boolean {
    const state = this.#stateOf(entry);
    // Only a job that is waiting has a delay to end.
    if (!state || isFinished(state) || state.lease) return false;
    if ((dueAtOf(entry.job, state) ?? 0) <= this.#now.wallMs) return false;
    this.#setInFormat2(entry.sequence, { ...state, dueAt: 0 });
    return true;
  }

  /**
   * Records which process owns the queue (see ownership.ts), and causes an append for that alone.
   * Other changes of the owner are written only along with a change to some job.
   */
  claim(owner: Owner): void {
    this.counters.owner = owner;
    this.#isClaim = true;
  }

  setPaused(isPaused: boolean): void {
    this.counters.isPaused = isPaused || undefined;
    if (isPaused) this.#format = 2;
  }

  /** Returns a schedule as this decision leaves it. */
  schedule(name: string): StoredJob | undefined {
    const added = this.#put.find(({ job }) => job.schedule?.name === name);
    const sequence = this.#backlog.schedules.get(name);
    if (added || sequence === undefined || this.#remove.has(sequence)) return added;
    return this.#backlog.entry(sequence);
  }

  unschedule(name: string): boolean {
    const schedule = this.schedule(name);
    if (!schedule) return false;
    const at = this.#put.indexOf(schedule);
    if (at < 0) {
      this.#remove.add(schedule.sequence);
    } else {
      this.#put.splice(at, 1);
      this.#added -= 1;
    }
    return true;
  }

  /** Moves a schedule to its next occurrence, or removes it if there is none. */
  advance(sequence: number, dueAt: number | undefined): void {
    if (dueAt === undefined) this.#remove.add(sequence);
    else this.#set(sequence, { attempts: 0, dueAt });
  }

  isChanged(sequence: number): boolean {
    return this.#remove.has(sequence) || this.#update.has(sequence);
  }

  /** Ends the leases that have expired, and removes the completed jobs kept until `wallMs`. */
  expire(wallMs: number): void {
    const { leased, completed } = this.#backlog;
    for (const { sequence } of leased.upTo(this.#now.monotonicMs, BATCH_JOBS)) {
      if (!this.isChanged(sequence)) this.#reclaim(this.#backlog.entry(sequence));
    }
    for (const { sequence } of completed.upTo(wallMs, 2 * BATCH_JOBS)) {
      this.#remove.add(sequence);
    }
  }

  /**
   * Leases up to `count` jobs, whose handlers will start in this order.
   *
   * A lease is the only durable sign that a job has started. A job that a crash would dead-letter
   * therefore comes first or waits for the next append, so that no other handler can end the
   * process between its lease and its start.
   * @param takesSuspect whether one of them may be a suspect
   */
  grant(count: number, takesSuspect: boolean): Grant[] {
    const { ready, suspects, window } = this.#backlog;
    const { rateLimit } = this.#policy;
    const allowed = rateLimit ? window.available(rateLimit, this.#now.monotonicMs) : count;
    const limit = this.counters.isPaused ? 0 : Math.min(count, allowed, BATCH_JOBS);
    let candidates = ready.first(limit);
    if (takesSuspect && suspects.size > 0) {
      candidates = [...suspects.first(1), ...candidates]
        .sort((a, b) => a.rank - b.rank || a.sequence - b.sequence)
        .slice(0, limit);
    }
    const grants: Grant[] = [];
    for (const { sequence } of candidates) {
      if (this.#remove.has(sequence)) continue;
      const entry = this.#backlog.entry(sequence);
      if (grants.length >= this.#placesFor(entry)) break;
      grants.push(this.#lease(entry));
    }
    if (grants.length > 0) {
      const { token } = this.counters;
      this.counters.recent = rateLimit && window.with(rateLimit, this.#now, token, grants.length);
    }
    return grants;
  }

  /** Moves completed jobs to the archive, as far as they fit. The others wait for a later append. */
  archive(): void {
    const candidates = this.#backlog.completed.first(BATCH_JOBS).map(({ sequence }) => sequence);
    for (const [sequence, { keepUntil }] of this.#update) {
      if (keepUntil !== undefined) candidates.push(sequence);
    }
    for (const sequence of candidates) {
      const entry = this.#backlog.entry(sequence);
      const state = this.#stateOf(entry);
      if (!state) continue;
      const { trace: _, ...job } = entry.job;
      const bytes = ARCHIVE_RECORD_BYTES + maxBytesOf(job) + maxStateBytes(state);
      if (this.#bytes + bytes > MAX_APPEND_BYTES) break;
      this.#bytes += bytes;
      this.#update.delete(sequence);
      this.#remove.add(sequence);
      this.archived.push({ sequence, job, state });
      this.#countArchived(sequence);
    }
  }

  #countArchived(sequence: number): void {
    const { from = sequence, count = 0 } = this.counters.archive ?? {};
    this.counters.archive = { from: Math.min(from, sequence), count: count + 1 };
  }

  /** Copies old jobs to the end of the log, so that the history behind them can be trimmed. */
  compact(): void {
    const backlog = this.#backlog;
    if (backlog.isExcerpt) return;
    const [oldest] = backlog.copies.first(1);
    if (!oldest || !backlog.pinsHistory(backlog.entry(oldest.sequence))) return;
    let size = 0;
    for (const { sequence } of backlog.copies.first(BATCH_JOBS)) {
      const entry = backlog.entry(sequence);
      if (size >= BATCH_SIZE || !backlog.pinsHistory(entry)) break;
      const state = this.#stateOf(entry);
      if (!state) continue;
      const bytes = maxBytesOf(entry.job) + maxStateBytes(state);
      if (this.#bytes + bytes > MAX_APPEND_BYTES) break;
      this.#bytes += bytes;
      this.#put.push({ sequence, job: entry.job, state });
      size += sizeOf(entry.job) + stateSizeOf(state);
    }
  }

  /** Returns the records to append: none if nothing has changed. */
  records(): Changes[] {
    const { counters } = this;
    const { jobs, counters: before, scanned, isExcerpt } = this.#backlog;
    counters.live = (isExcerpt ? before.live : jobs.size) + this.#added - this.#remove.size;
    const isUnchanged =
      this.#remove.size + this.#put.length + this.#update.size === 0 &&
      counters.admitted === before.admitted &&
      counters.isPaused === before.isPaused &&
      // A lower count records that removed jobs have been skipped.
      counters.live >= before.live;
    if (isUnchanged && !this.#isClaim) return [];
    counters.admitted = Math.max(counters.admitted, scanned);
    const format = this.#format;
    const puts = chunk(this.#put, ({ job, state }) => sizeOf(job) + stateSizeOf(state));
    // Removals and updates come first, since they free deduplication ids that new jobs may take.
    const first = { remove: [...this.#remove], update: this.#updates() };
    const later = { remove: [], update: [] };
    const replayFrom = isExcerpt ? this.#backlog.replayFrom : this.#replayFrom();
    const tally = this.#tally();
    return puts.map((put, i) => ({
      format,
      counters,
      ...(i === 0 ? first : later),
      put,
      replayFrom,
      tally,
    }));
  }

  #updates(): Update[] {
    const kept = [...this.#update].filter(([sequence]) => !this.#remove.has(sequence));
    return kept.map(([sequence, state]): Update => {
      const { job, version } = this.#backlog.entry(sequence);
      if (job.schedule) return [sequence, state, 0];
      return job.priority ? [sequence, state, version, job.priority] : [sequence, state, version];
    });
  }

  /**
   * Returns the queue's job counts as they will be after this decision. Undefined if they are not
   * known, or if the backlog is small both before and after.
   */
  #tally(): Tally | undefined {
    const backlog = this.#backlog;
    const { wallMs } = this.#now;
    const isLarge = backlog.isLarge || backlog.liveSize + this.addedSize >= backlog.largeSize;
    const tally = isLarge && backlog.blockedWithDelay === 0 && tallyOf(backlog, wallMs);
    if (!tally) return undefined;
    for (const sequence of this.#remove) countOut(tally, backlog.entry(sequence).place);
    for (const [sequence, state] of this.#update) {
      if (this.#remove.has(sequence)) continue;
      const { job, place } = backlog.entry(sequence);
      countOut(tally, place);
      countIn(tally, job, state, wallMs);
    }
    const addedKeys = new Set<string>();
    for (const { sequence, job, state } of this.#put) {
      const isCopy = sequence <= backlog.counters.sequence;
      if (isCopy) continue;
      if (isKeyedAndDelayed(job)) return undefined;
      countIn(tally, job, state, wallMs);
      if (job.key === undefined || !tally.isNoneBlocked) continue;
      if (addedKeys.has(job.key) || backlog.mayHoldKey(job.key)) tally.isNoneBlocked = undefined;
      addedKeys.add(job.key);
    }
    return tally;
  }

  /** The first record that holds the latest copy of a job after this decision. */
  #replayFrom(): number {
    const { copies, version } = this.#backlog;
    const copied = new Set(this.#put.map(({ sequence }) => sequence));
    const oldest = copies
      .first(this.#remove.size + copied.size - this.#added + 1)
      .find(({ sequence }) => !this.#remove.has(sequence) && !copied.has(sequence));
    return oldest?.rank ?? version + 1;
  }

  /** The state in which this decision leaves a job; undefined if it removes the job. */
  #stateOf({ sequence, state }: Entry): JobState | undefined {
    return this.#remove.has(sequence) ? undefined : (this.#update.get(sequence) ?? state);
  }

  #holderOf(deduplicationId: string): string | undefined {
    const sequence = this.#backlog.duplicates.get(deduplicationId);
    if (sequence === undefined) return undefined;
    const entry = this.#backlog.entry(sequence);
    const state = this.#stateOf(entry);
    return state && holdsDeduplicationId(state) ? entry.job.id : undefined;
  }

  #set(sequence: number, state: JobState): void {
    this.#update.set(sequence, state);
    this.#bytes += maxStateBytes(state);
  }

  #setInFormat2(sequence: number, state: JobState): void {
    this.#format = 2;
    this.#set(sequence, state);
  }

  /** How many of the first leases of an append may go to such a job. */
  #placesFor({ job, state }: Entry): number {
    const maxAttempts = job.maxAttempts ?? this.#policy.maxAttempts;
    if (maxAttempts === 1) return this.#policy.singleAttemptBatch;
    return state.isSuspect && state.attempts + 1 >= maxAttempts ? 1 : BATCH_JOBS;
  }

  #lease({ sequence, job, state }: Entry): Grant {
    const { crashes, isSuspect } = state;
    const attempt = state.attempts + 1;
    const token = ++this.counters.token;
    const lease = { token, at: this.#now.wallMs, ms: this.#policy.leaseMs };
    const leased = { attempts: attempt, lease };
    this.#set(sequence, crashes === undefined ? leased : { ...leased, crashes, isSuspect });
    return { sequence, job, attempt, token, isSuspect };
  }

  #complete(sequence: number, state: JobState, result: string | undefined): void {
    const { retentionMs = this.#policy.retentionMs } = state;
    this.counters.completed += 1;
    if (retentionMs === 0) {
      this.#remove.add(sequence);
      return;
    }
    const finishedAt = this.#now.wallMs;
    this.#setInFormat2(sequence, {
      attempts: state.attempts,
      startedAt: startedAtOf(state),
      finishedAt,
      keepUntil: finishedAt + retentionMs,
      result: result ?? state.result,
    });
  }

  /**
   * Takes back a job whose lease has expired without a word from its worker, which has presumably
   * crashed. Any job in that process may have caused the crash. A job is therefore dead-lettered
   * for a crash only after it has run as a *suspect*, apart from other suspects. A single crash is
   * usually no job's fault, so after one the jobs run concurrently again.
   */
  #reclaim(entry: Entry): void {
    const { sequence, job, state } = entry;
    const { attempts } = state;
    const maxAttempts = job.maxAttempts ?? this.#policy.maxAttempts;
    const crashes = (state.crashes ?? 0) + 1;
    if (state.isCancelled) {
      this.#remove.add(sequence);
    } else if (state.isCommitted) {
      this.#complete(sequence, state, undefined);
    } else if (attempts >= maxAttempts && maxAttempts > 1 && !state.isSuspect) {
      // The job would become a dead letter, but it has not run as a suspect, so another job may
      // have caused the crash. It gets its last attempt again. A job with a single attempt does
      // not, because it must never start twice.
      this.#set(sequence, { attempts: maxAttempts - 1, crashes, isSuspect: true });
    } else {
      const isSuspect = crashes > 1 || attempts + 1 === maxAttempts || undefined;
      this.#fail(entry, expiryOf(state), { attempts, crashes, isSuspect });
    }
  }

  /** Gives the job the state `retry`, or makes it a dead letter after its last attempt. */
  #fail({ sequence, job, state }: Entry, failure: Failure, retry: JobState): void {
    const { attempts, lease } = state;
    const { error, stack, isFinal } = failure;
    const startedAt = startedAtOf(state);
    // A job is retried unless its handler has ruled that out, or it has no attempt left.
    if (!isFinal && attempts < (job.maxAttempts ?? this.#policy.maxAttempts)) {
      this.#set(sequence, { ...retry, startedAt, lastError: error, stack });
    } else {
      this.#set(sequence, { attempts, startedAt, finishedAt: this.#now.wallMs, error, stack });
      this.buried.push({ sequence, job, attempt: attempts, token: lease?.token ?? 0 });
    }
  }
}

const expiryOf = ({ lease }: JobState): Failure => ({
  error: `the lease of ${lease?.ms} ms expired`,
});

/** The `dueAt` that keeps a released job from waiting for its initial delay again. */
const undelayed = ({ dueAt }: Submission): number | undefined =>
  dueAt === undefined ? undefined : 0;
