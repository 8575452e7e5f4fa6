/**
 * The rules of the queue. A decision collects the changes of one append. It only reads the backlog,
 * so it can be dropped when the append conflicts.
 */
import type { Backlog, Entry, Instant } from './backlog.ts';
import {
  type Changes,
  type Counters,
  chunk,
  FORMAT,
  type JobState,
  maxBytesOf,
  type StoredJob,
  type Submission,
  sizeOf,
} from './records.ts';

export interface Policy {
  readonly leaseMs: number;
  readonly maxAttempts: number;
  readonly whenRemoved: 'fail' | 'skip';
  backoffMs(attempt: number): number;
}

/** What the holder of a lease reports. `release` returns the job without using an attempt. */
export type Outcome =
  | { readonly type: 'complete' | 'release' | 'extend' }
  | { readonly type: 'fail'; readonly error: string };

export interface Grant {
  readonly sequence: number;
  readonly job: Submission;
  readonly attempt: number;
  readonly token: number;
}

/** Soft limits of one append: the size of its jobs, and the length of each list of changes. */
export const BATCH_SIZE: number = 128 * 1024;
export const BATCH_JOBS = 512;

/**
 * A cluster's journal takes 1,000,000 bytes per append, and a remote one 1 MiB. Outcomes, one batch
 * of jobs, expiries and leases stay below this limit together; compaction gets the remainder.
 */
const MAX_APPEND_BYTES = 950_000;
const MAX_OUTCOME_BYTES = 150_000;

const NEW: JobState = { attempts: 0 };

/** An upper bound of the stored bytes of a state. An escaped character takes up to 6. */
const maxStateBytes = ({ error = '' }: JobState): number => 120 + 6 * error.length;

export class Decision {
  readonly counters: Counters;
  /** The jobs that this decision turns into dead letters. */
  readonly buried: Grant[] = [];
  readonly #backlog: Backlog;
  readonly #policy: Policy;
  readonly #now: Instant;
  readonly #remove = new Set<number>();
  readonly #put: StoredJob[] = [];
  readonly #update = new Map<number, JobState>();
  /** Job ids by deduplication id, for the jobs added here. */
  readonly #claimed = new Map<string, string>();
  /** An upper bound of the size of the records. */
  #bytes = 0;

  constructor(backlog: Backlog, policy: Policy, now: Instant) {
    this.#backlog = backlog;
    this.#policy = policy;
    this.#now = now;
    this.counters = { ...backlog.counters };
  }

  /** Whether another outcome fits. Outcomes must be settled before all other changes. */
  get hasRoom(): boolean {
    return this.#bytes < MAX_OUTCOME_BYTES && this.#remove.size + this.#update.size < BATCH_JOBS;
  }

  /** Returns false, and changes nothing, unless `token` is the job's current lease. */
  settle(sequence: number, token: number, outcome: Outcome): boolean {
    const entry = this.#backlog.jobs.get(sequence);
    if (entry?.state.lease?.token !== token) return false;
    const { attempts } = entry.state;
    if (outcome.type === 'fail') {
      this.#fail(entry, outcome.error, this.#policy.backoffMs(attempts));
    } else if (outcome.type === 'release') {
      this.#set(sequence, { attempts: attempts - 1 });
    } else if (outcome.type === 'extend') {
      this.#lease(sequence, attempts, token);
    } else {
      this.#remove.add(sequence);
      this.counters.completed += 1;
    }
    return true;
  }

  /** Returns the id of the job, or of the live job that it duplicates. */
  add(job: Submission): string {
    const { deduplicationId } = job;
    if (deduplicationId !== undefined) {
      const existing = this.#claimed.get(deduplicationId) ?? this.#holderOf(deduplicationId);
      if (existing !== undefined) return existing;
      this.#claimed.set(deduplicationId, job.id);
    }
    this.counters.sequence += 1;
    this.#put.push({ sequence: this.counters.sequence, job, state: NEW });
    this.#bytes += maxBytesOf(job);
    return job.id;
  }

  /** Removes a dead letter and returns its job. */
  takeDead(id: string): Submission | undefined {
    const sequence = this.#backlog.deadIds.get(id);
    if (sequence === undefined || this.#remove.has(sequence)) return undefined;
    this.#remove.add(sequence);
    return this.#backlog.entry(sequence).job;
  }

  /** Ends the leases that have expired. Each counts as a failed attempt, without backoff. */
  expire(): void {
    const { leased } = this.#backlog;
    const { monotonicMs } = this.#now;
    if ((leased.first(1)[0]?.rank ?? Number.POSITIVE_INFINITY) > monotonicMs) return;
    for (const { rank, sequence } of leased.first(BATCH_JOBS)) {
      if (rank > monotonicMs) break;
      if (this.#remove.has(sequence) || this.#update.has(sequence)) continue;
      const entry = this.#backlog.entry(sequence);
      this.#fail(entry, `the lease of ${entry.state.lease?.ms} ms expired`, 0);
    }
  }

  /** Leases up to `count` ready jobs. */
  grant(count: number): Grant[] {
    return this.#backlog.ready.first(Math.min(count, BATCH_JOBS)).map(({ sequence }) => {
      const { job, state } = this.#backlog.entry(sequence);
      this.counters.token += 1;
      const grant = { sequence, job, attempt: state.attempts + 1, token: this.counters.token };
      this.#lease(sequence, grant.attempt, grant.token);
      return grant;
    });
  }

  /** Copies old jobs to the end of the log, so that the history behind them can be trimmed. */
  compact(): void {
    const backlog = this.#backlog;
    const [oldest] = backlog.copies.first(1);
    if (!oldest || !backlog.pinsHistory(backlog.entry(oldest.sequence))) return;
    let size = 0;
    for (const { sequence } of backlog.copies.first(BATCH_JOBS)) {
      const entry = backlog.entry(sequence);
      if (size >= BATCH_SIZE || !backlog.pinsHistory(entry)) break;
      if (this.#remove.has(sequence)) continue;
      const state = this.#update.get(sequence) ?? entry.state;
      const bytes = maxBytesOf(entry.job) + maxStateBytes(state);
      if (this.#bytes + bytes > MAX_APPEND_BYTES) break;
      this.#bytes += bytes;
      this.#put.push({ sequence, job: entry.job, state });
      size += sizeOf(entry.job) + (state.error?.length ?? 0);
    }
  }

  /** Returns the records to append: none if nothing has changed. */
  records(): Changes[] {
    const { counters } = this;
    const changes = this.#remove.size + this.#put.length + this.#update.size;
    const { jobs, counters: before } = this.#backlog;
    counters.live = jobs.size + (counters.sequence - before.sequence) - this.#remove.size;
    // A lower count records that removed jobs have been skipped.
    if (changes === 0 && counters.admitted === before.admitted && counters.live >= before.live) {
      return [];
    }
    const puts = chunk(this.#put, ({ job, state }) => sizeOf(job) + (state.error?.length ?? 0));
    // Removals and updates come first, since they free deduplication ids that new jobs may take.
    const first = {
      format: FORMAT,
      counters,
      remove: [...this.#remove],
      update: [...this.#update],
    };
    return puts.map((put, i) =>
      i === 0 ? { ...first, put } : { format: FORMAT, counters, remove: [], update: [], put },
    );
  }

  #holderOf(deduplicationId: string): string | undefined {
    const sequence = this.#backlog.duplicates.get(deduplicationId);
    if (sequence === undefined || this.#remove.has(sequence)) return undefined;
    if (this.#update.get(sequence)?.error !== undefined) return undefined;
    return this.#backlog.entry(sequence).job.id;
  }

  #set(sequence: number, state: JobState): void {
    this.#update.set(sequence, state);
    this.#bytes += maxStateBytes(state);
  }

  #lease(sequence: number, attempts: number, token: number): void {
    const lease = { token, at: this.#now.wallMs, ms: this.#policy.leaseMs };
    this.#set(sequence, { attempts, lease });
  }

  #fail({ sequence, job, state }: Entry, error: string, delayMs: number): void {
    const { attempts, lease } = state;
    if (attempts >= this.#policy.maxAttempts) {
      this.#set(sequence, { attempts, error });
      this.buried.push({ sequence, job, attempt: attempts, token: lease?.token ?? 0 });
    } else {
      const dueAt = delayMs > 0 ? this.#now.wallMs + delayMs : undefined;
      this.#set(sequence, dueAt === undefined ? { attempts } : { attempts, dueAt });
    }
  }
}
