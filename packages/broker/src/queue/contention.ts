/**
 * Paces the processes that share a queue, so that a job costs about the same number of journal calls
 * however many there are.
 *
 * Every commit is a compare-and-set on one log. If all processes followed the log and retried
 * immediately, each commit would cost a read and a failed append in each of them. Instead:
 *
 * 1. A conflict multiplies a window by 8, and a commit halves it. The next attempt waits for a
 *    random part of the window, so about one attempt in four conflicts at any number of processes.
 * 2. A process that reads the others' records without getting work stops following the log and
 *    polls it, at a growing interval. It follows again when the log is quiet, or when it gets work.
 * 3. While the others lease jobs as fast as the log can commit, a process takes none: it could only
 *    displace their commits. It reports its outcomes and then polls, until the log has room again.
 *
 * All delays are multiples of the journal's latency. A process that is alone never waits. Where the
 * journal has an advisory lock, commit-lock.ts replaces step 1.
 */
import type { Clock } from '@ds/clock';
import { backoffMs } from '@ds/internal';

/**
 * The limit of the backoff window: a second, or `MAX_WINDOW_LATENCIES` commits if that is longer.
 * On a slow journal, the window must still be long enough for every process to commit once.
 */
const MAX_WINDOW_MS = 1_000;
const MAX_WINDOW_LATENCIES = 128;
const WINDOW_GROWTH = 8;
const WINDOW_DECAY = 0.5;
/** Bounds how long a job waits for an idle worker while another process is busy. */
const MAX_IDLE_POLL_MS = 250;
/** For a process without free slots, which has only cancellations to learn of. */
const BUSY_POLL_MS = 1_000;
/** How long a record of another process marks the queue as shared. */
const SHARED_MS = 1_000;
/** Bounds the waits that callers notice, unless the journal is slow or congested. */
const MAX_PAUSE_MS = 50;
const CONFLICTS_BEFORE_YIELD = 3;
const RETRIES_AFTER_REQUEST = 2;
/** Commits per latency from which most attempts conflict, and the latencies that a sample spans. */
const SATURATED_LOAD = 0.15;
const SAMPLE_LATENCIES = 8;
/** With handlers this short, one or two processes keep the log busy. */
const SHORT_HANDLER_LATENCIES = 4;
const MAX_COMMIT_ROUND_TRIPS = 4;
const STANDBY_POLL_LATENCIES = 512;
/**
 * A process that leaves the jobs to busier ones starts taking jobs again after this many samples of
 * their load, in case they are only busy because they fail every job.
 */
const MAX_STANDBY_SAMPLES = 16;

/** What other processes have committed. */
export interface Others {
  readonly replayed: number;
  readonly replayedLeases: number;
  readonly isMonopolized: boolean;
}

export class Contention {
  /** The monotonic time before which workers do not attempt a commit. */
  notBeforeMs: number = Number.NEGATIVE_INFINITY;
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #maxWaitMs: number;
  #latencyMs = 0;
  /** The fastest read. It bounds `#latencyMs`, which stays high after a slow start without commits. */
  #roundTripMs = Number.POSITIVE_INFINITY;
  #windowMs = 0;
  #idlePollMs = 0;
  #isQuiet = true;
  #sharedUntilMs = Number.NEGATIVE_INFINITY;
  /** Consecutive conflicts, and consecutive commits without another process's in between. */
  #conflicts = 0;
  #streak = 0;
  #mustYield = false;
  /**
   * After this process has asked the others to pause, it retries without a backoff until its count
   * of conflicts exceeds this number.
   */
  #retryUntil = 0;
  #sample = { atMs: Number.NEGATIVE_INFINITY, replayed: 0, replayedLeases: 0 };
  /** Consecutive samples in which the others have saturated the log. */
  #saturatedSamples = 0;
  #isOrdered = false;

  constructor(clock: Clock, random: () => number, leaseMs: number) {
    this.#clock = clock;
    this.#random = random;
    this.#maxWaitMs = leaseMs / 2;
  }

  /** Whether a recent attempt has conflicted. */
  get isContended(): boolean {
    return this.#windowMs > 0;
  }

  /** The recent duration of a commit. */
  get latencyMs(): number {
    return this.#latencyMs;
  }

  /** Whether this process leaves new jobs to the others. */
  get isOnStandby(): boolean {
    return this.#saturatedSamples > 0 && this.#saturatedSamples <= MAX_STANDBY_SAMPLES;
  }

  /**
   * Measures the load of the others, after catching up with the log.
   * @param slots how many jobs this process could take. It competes with those that take far fewer
   *   per commit, such as producers.
   * @param handlerMs how long its handlers take. Long ones need the slots of many processes.
   * @param isOrdered whether commits wait for a lock, so that competing displaces none
   */
  observe(others: Others, slots: number, handlerMs: number | undefined, isOrdered: boolean): void {
    const { replayed, replayedLeases } = others;
    const atMs = this.#clock.monotonic();
    const commitMs = isOrdered ? this.#commitMs : this.#latencyMs;
    const latencies = (atMs - this.#sample.atMs) / commitMs;
    if (commitMs === 0 || latencies < SAMPLE_LATENCIES) return;
    const commits = replayed - this.#sample.replayed;
    const leases = replayedLeases - this.#sample.replayedLeases;
    // Are the handlers short compared with a commit? If none has run here yet, assume so only if
    // one other process has written all recent records, which means that it keeps up alone.
    const isShort =
      handlerMs === undefined
        ? others.isMonopolized && !isOrdered
        : handlerMs < (isOrdered ? 1 : SHORT_HANDLER_LATENCIES) * this.#commitMs;
    const isSaturated =
      commits > SATURATED_LOAD * latencies && 4 * leases >= slots * commits && isShort;
    this.#saturatedSamples = isSaturated ? this.#saturatedSamples + 1 : 0;
    this.#sample = { atMs, replayed, replayedLeases };
    this.#isOrdered = isOrdered;
  }

  /** Records the duration of a read of the log. */
  measuredRead(elapsedMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, elapsedMs);
  }

  /** Records the duration of a commit. */
  measured(elapsedMs: number): void {
    this.#latencyMs += (elapsedMs - this.#latencyMs) / (this.#latencyMs === 0 ? 1 : 4);
  }

  /** Records a completed round: whether it read other processes' records, and whether it wrote. */
  served(hasRead: boolean, hasCommitted: boolean): void {
    const nowMs = this.#clock.monotonic();
    this.#conflicts = 0;
    this.#retryUntil = 0;
    this.#isQuiet = !hasRead && !hasCommitted;
    if (hasRead) {
      this.#sharedUntilMs = nowMs + SHARED_MS;
      this.#streak = 0;
    }
    if (hasCommitted) {
      if (!this.isOnStandby) this.#saturatedSamples = 0;
      this.#streak += 1;
      this.#idlePollMs = 0;
      this.#windowMs = this.#windowMs > this.#latencyMs ? this.#windowMs * WINDOW_DECAY : 0;
      this.notBeforeMs = nowMs + this.#draw(this.#windowMs);
    } else if (hasRead) {
      const lastMs = Math.max(this.#idlePollMs, 2 * this.#latencyMs);
      this.#idlePollMs = backoffMs(1, lastMs, Math.min(MAX_IDLE_POLL_MS, this.#maxWaitMs));
    }
  }

  /**
   * Records a conflict. Returns whether to back off, ask for a turn, or retry immediately.
   * @param isMonopolized whether one process wrote all recent records. Among many writers, requests
   *   for a turn would only add to the congestion.
   */
  conflicted(isMonopolized: boolean): 'wait' | 'request' | 'retry' {
    const lastMs = Math.max(this.#windowMs, this.#latencyMs);
    this.#windowMs = backoffMs(1, lastMs, this.#maxWindowMs, WINDOW_GROWTH);
    this.notBeforeMs = this.#clock.monotonic() + this.#draw(this.#windowMs);
    this.#conflicts += 1;
    // This process has asked the winning one to pause, which that process does only after it has
    // read the request. Retry immediately, because a backoff would miss the pause.
    if (this.#conflicts <= this.#retryUntil) return 'retry';
    // The process that won the last append need not read before its next one, so it can win every
    // time. If one process keeps winning, ask it to pause after every few conflicts.
    if (!isMonopolized || this.#conflicts % CONFLICTS_BEFORE_YIELD !== 0) return 'wait';
    this.#retryUntil = this.#conflicts + RETRIES_AFTER_REQUEST;
    return 'request';
  }

  /**
   * Returns a shorter backoff after a conflict, for when a caller or an expiring lease cannot wait
   * for the whole backoff window.
   * @param deadlineMs the monotonic time by which a call or an extension should commit
   */
  retryMs(deadlineMs: number): number {
    const maxMs = Math.max(
      MAX_PAUSE_MS,
      backoffMs(this.#conflicts + 1, this.#latencyMs, this.#windowMs),
    );
    // Leaves time for several attempts. The floor prevents a storm of retries near the deadline.
    const spareMs = Math.max((deadlineMs - this.#clock.monotonic()) / 4, 4 * this.#latencyMs);
    return this.#draw(Math.min(this.#windowMs, maxMs, spareMs));
  }

  /**
   * Records that another process, whose commits keep conflicting, has asked for a turn. This
   * process pauses for it only if it has itself committed several times in a row.
   */
  readonly askedToYield = (): void => {
    this.#mustYield ||= this.#streak > 1;
  };

  /**
   * Returns how long this process should pause because another one has asked for a turn, or 0. Each
   * request causes one pause, which is long enough for the other process to commit.
   */
  takeYieldMs(): number {
    if (!this.#mustYield) return 0;
    this.#mustYield = false;
    this.#streak = 0;
    return Math.min(this.#maxWaitMs / 4, 4 * this.#latencyMs);
  }

  /** The time until the next poll, or undefined if the process should follow the log. */
  pollMs(hasFreeSlots: boolean): number | undefined {
    if (this.isOnStandby) {
      // Processes that take turns may all go on standby together, so they check again soon.
      const standbyMs = this.#isOrdered
        ? backoffMs(this.#saturatedSamples, SAMPLE_LATENCIES * this.#commitMs, this.#maxWindowMs)
        : Math.min(this.#maxWindowMs, STANDBY_POLL_LATENCIES * this.#latencyMs);
      return standbyMs / 2 + this.#draw(standbyMs / 2);
    }
    if (this.#latencyMs === 0 || this.#clock.monotonic() >= this.#sharedUntilMs) return undefined;
    if (!hasFreeSlots) return BUSY_POLL_MS;
    const intervalMs = Math.max(this.#idlePollMs, this.#windowMs);
    if (this.#isQuiet || intervalMs === 0) return undefined;
    return intervalMs / 2 + this.#draw(intervalMs / 2);
  }

  /**
   * Returns a random delay before an idle process reacts to a new log record, so that the idle
   * processes do not all try to commit at once.
   */
  reactionMs(): number {
    return this.#draw(this.#idlePollMs);
  }

  get #commitMs(): number {
    return Math.min(this.#latencyMs, MAX_COMMIT_ROUND_TRIPS * this.#roundTripMs);
  }

  get #maxWindowMs(): number {
    const maxMs = Math.max(MAX_WINDOW_MS, MAX_WINDOW_LATENCIES * this.#latencyMs);
    return Math.min(this.#maxWaitMs, maxMs);
  }

  #draw(maxMs: number): number {
    return maxMs && maxMs * this.#random();
  }
}
