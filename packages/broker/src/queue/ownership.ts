/**
 * Lets one process, the *owner*, take all jobs of a queue while they are shorter than a commit.
 *
 * The log then limits the rate, so further processes would only add conflicts and replays.
 *
 * 1. A process names itself in `counters.owner` if all its handlers succeeded within half a commit
 *    and more jobs are ready than it can take. It withdraws in the first commit for which that is
 *    not true. After a long series of short jobs, one slow commit is taken for a pause and
 *    tolerated.
 * 2. The other processes take no jobs. They poll only the log's last record, at a growing interval.
 *    If the owner has already made many commits, they start at the longest interval.
 * 3. They compete again if the owner withdraws or commits too rarely, as after a crash or with a
 *    slow job. A process with a far higher concurrency than the owner always competes.
 * 4. A burst of jobs wakes all idle processes. Each waits a random time, except the log's last
 *    writer. The first to wake claims the queue with a small record, before it reads the jobs, and
 *    is the owner until its first jobs have run. The others find that record instead of racing for
 *    the jobs.
 *
 * Ownership is a hint. Safety never depends on it: every commit is still a compare-and-set.
 */
import type { Clock } from '@ds/clock';
import { backoffMs } from '@ds/internal';
import type { Owner } from './records.ts';

/** An owner that averages fewer than one commit in this many latencies has stalled. */
const STALL_LATENCIES = 8;
const SLOTS_TO_DISPLACE = 4;
const MIN_POLL_MS = 250;
const MAX_POLL_MS = 1_000;
const BURST_JOBS = 256;
const MAX_BURST_DELAY_MS = 250;
/** The latency in a claim, which leaves its process a second to admit the burst. */
const CLAIM_COMMIT_MS = 1_000 / STALL_LATENCIES;
/** After this many commits of short jobs in a row, one slow commit does not end the ownership. */
const STREAK_TO_TOLERATE = 8;

/** What a process knows about a commit that it is about to make. */
export interface Pace {
  readonly slots: number;
  readonly commitMs: number;
  /** How long its last jobs took; infinite if one has failed or is still running. */
  readonly jobsMs: number;
  readonly leavesJobs: boolean;
}

export class Ownership {
  /** Whether this process leaves new jobs to the owner. */
  isDeferring = false;
  /** Whether an idle process should read the last record before it replays any. */
  shouldPeek = false;
  /** Set from the news of a burst until the next attempt that commits or defers. */
  hasBurst = false;
  readonly #instance: string;
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #maxWaitMs: number;
  /** The owner at the start of the current sample. */
  #sample: { readonly owner: Owner; readonly atMs: number } | undefined;
  #polls = 0;
  #shortStreak = 0;
  /** Set from a claim until the first leases. */
  #isOnTrial = false;

  constructor(instance: string, clock: Clock, random: () => number, leaseMs: number) {
    this.#instance = instance;
    this.#clock = clock;
    this.#random = random;
    this.#maxWaitMs = leaseMs / 2;
  }

  /** Step 1. Returns the owner to record. */
  next(owner: Owner | undefined, { slots, commitMs, jobsMs, leavesJobs }: Pace): Owner | undefined {
    const isShort = jobsMs < commitMs / 2;
    const isPause = Number.isFinite(jobsMs) && this.#shortStreak >= STREAK_TO_TOLERATE;
    const mayOwn = isShort || isPause || this.#isOnTrial;
    this.#shortStreak = isShort ? this.#shortStreak + 1 : 0;
    this.#isOnTrial = false;
    if (this.isDeferring) return owner;
    if (!leavesJobs || !mayOwn) return undefined;
    const commits = (owner?.commits ?? 0) + 1;
    return { instance: this.#instance, slots, commitMs: Math.ceil(commitMs), commits };
  }

  /** Step 4. Returns the owner to record before admitting a burst. */
  claim(owner: Owner | undefined, slots: number): Owner {
    this.#isOnTrial = true;
    const commits = (owner?.commits ?? 0) + 1;
    return { instance: this.#instance, slots, commitMs: CLAIM_COMMIT_MS, commits };
  }

  /**
   * Decides whether this process leaves the jobs to the owner (steps 2 and 3). `owner` comes from
   * the log's last record, and `slots` is this process's total concurrency.
   */
  observe(owner: Owner | undefined, slots: number): void {
    const atMs = this.#clock.monotonic();
    const sample = this.#sample;
    if (!owner || owner.instance === this.#instance || slots > SLOTS_TO_DISPLACE * owner.slots) {
      this.isDeferring = false;
      this.#sample = undefined;
    } else if (sample?.owner.instance !== owner.instance || owner.commits < sample.owner.commits) {
      // An owner that has withdrawn in between counts its commits from 1 again.
      this.isDeferring = true;
      this.#sample = { owner, atMs };
    } else {
      // An owner may have crashed just after a stall of the journal raised its latency.
      const stallMs = Math.min(STALL_LATENCIES * owner.commitMs, this.#maxWaitMs);
      const expected = (atMs - sample.atMs) / stallMs;
      if (expected >= 1) {
        this.isDeferring = owner.commits - sample.owner.commits >= Math.floor(expected);
        this.#sample = { owner, atMs };
      }
    }
    this.shouldPeek = this.isDeferring;
    if (!this.isDeferring) this.#polls = 0;
  }

  /** The time until a deferring process looks again. */
  pollMs(): number {
    const maxMs = Math.min(MAX_POLL_MS, this.#maxWaitMs);
    const isEstablished = (this.#sample?.owner.commits ?? 0) > STREAK_TO_TOLERATE;
    const intervalMs = isEstablished ? maxMs : backoffMs(this.#polls, MIN_POLL_MS, maxMs);
    this.#polls += 1;
    return (intervalMs / 2) * (1 + this.#random());
  }

  /**
   * Returns how long an idle process waits before it reacts to `jobs` new jobs in the inbox. This
   * is step 4 at the top of this file.
   */
  burstDelayMs(jobs: number, isLastWriter: boolean): number {
    if (jobs < BURST_JOBS) return 0;
    this.hasBurst = true;
    if (isLastWriter) return 0;
    this.shouldPeek = true;
    return Math.min(MAX_BURST_DELAY_MS, this.#maxWaitMs) * this.#random();
  }
}
