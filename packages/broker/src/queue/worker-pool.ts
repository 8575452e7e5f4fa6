/**
 * The workers of one queue in one process. Before each append to the queue's log, the pool adds the
 * outcomes of their jobs to the pending changes (a `Decision`), and counts how many more jobs they
 * can take. After the append, it hands them the newly leased jobs. It also reports their errors.
 */
import type { Clock } from '@ds/clock';
import { messageOf } from '@ds/internal';
import { emit } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';
import type { Backlog, Instant } from './backlog.ts';
import { BATCH_JOBS, type Decision, type Grant, type Policy } from './job-transitions.ts';
import { LeaseUpdates } from './lease-updates.ts';
import { announce, type Run, type Worker } from './worker.ts';

const REPEAT_ERROR_MS = 10_000;
const TIMEOUT = { type: 'timeout' } as const;

/** What the workers have put into a decision. */
export interface Turn {
  readonly settled: readonly (readonly [run: Run, isAccepted: boolean])[];
  readonly timedOut: readonly Grant[];
  /** One item for each job that a worker can take. */
  readonly slots: readonly Worker[];
  readonly runsSuspect: boolean;
  readonly confirmUpdates: () => void;
}

export class WorkerPool {
  readonly workers: Set<Worker> = new Set();
  readonly timedOut: Set<Grant> = new Set();
  readonly updates: LeaseUpdates = new LeaseUpdates();
  readonly totals = { acknowledged: 0, rejected: 0, conflicts: 0 };
  lastError: string | undefined;
  readonly #name: string;
  readonly #clock: Clock;
  readonly #policy: Policy;
  #reportedAtMs = 0;

  constructor(name: string, clock: Clock, policy: Policy) {
    this.#name = name;
    this.#clock = clock;
    this.#policy = policy;
  }

  get isWorking(): boolean {
    return [...this.workers].some((each) => each.takesJobs || each.runs.size > 0);
  }

  get hasFreeSlots(): boolean {
    return [...this.workers].some((each) => each.takesJobs && each.runs.size < each.concurrency);
  }

  get concurrency(): number {
    return [...this.workers].reduce((sum, worker) => sum + worker.concurrency, 0);
  }

  /** Whether no job is running or waits for a commit. */
  get isIdle(): boolean {
    return !this.hasOutcomes && [...this.workers].every(({ runs }) => runs.size === 0);
  }

  /**
   * The longest duration of the handlers whose jobs the workers currently hold. It is infinite if
   * there are none, or if one has failed or is still running.
   */
  get jobsMs(): number {
    let longestMs = -1;
    for (const { runs } of this.workers) {
      for (const run of runs) longestMs = Math.max(longestMs, run.succeededInMs);
    }
    return longestMs < 0 ? Number.POSITIVE_INFINITY : longestMs;
  }

  /** Whether an outcome, a timeout or a lease update waits for a commit. */
  get hasOutcomes(): boolean {
    if (this.timedOut.size + this.updates.size > 0) return true;
    for (const { runs } of this.workers) for (const run of runs) if (run.outcome) return true;
    return false;
  }

  /** The recent duration of the slowest worker's handler; undefined until each has run. */
  get handlerMs(): number | undefined {
    let longestMs = 0;
    for (const { handlerMs } of this.workers) {
      if (handlerMs === undefined) return undefined;
      longestMs = Math.max(longestMs, handlerMs);
    }
    return longestMs;
  }

  /**
   * Whether the next commit must not be postponed until `atMs`: a worker has stopped, a lease waits
   * to be extended, or a finished job's lease would have less than a quarter of its time left.
   */
  cannotWaitUntil(atMs: number): boolean {
    const limitMs = atMs + this.#policy.leaseMs / 4;
    for (const { takesJobs, runs } of this.workers) {
      if (!takesJobs) return true;
      for (const run of runs) if (run.outcome && run.deadlineMs < limitMs) return true;
    }
    return Number.isFinite(this.updates.deadlineMs);
  }

  /** Puts the pending outcomes into a decision, and counts the slots that it leaves free. */
  settle(decision: Decision, now: Instant): Turn {
    const settled: [Run, boolean][] = [];
    const slots: Worker[] = [];
    let runsSuspect = false;
    // The worker that goes first rotates, so that a short backlog is shared.
    const workers = [...this.workers];
    workers.push(...workers.splice(0, decision.counters.token % workers.length));
    for (const worker of workers) {
      // Signals abort before this decision can redeliver their jobs.
      worker.expire(now.monotonicMs);
      let free = worker.concurrency - worker.runs.size;
      for (const run of worker.runs) {
        if (run.outcome && decision.hasRoom) {
          settled.push([run, decision.settle(run.grant.sequence, run.grant.token, run.outcome)]);
          free += 1;
        } else if (run.grant.isSuspect) runsSuspect = true;
      }
      if (!worker.takesJobs) continue;
      for (; free > 0 && slots.length < BATCH_JOBS; free -= 1) slots.push(worker);
    }
    const timedOut: Grant[] = [];
    for (const grant of this.timedOut) {
      if (!decision.hasRoom) break;
      decision.settle(grant.sequence, grant.token, TIMEOUT);
      timedOut.push(grant);
    }
    const confirmUpdates = this.updates.settle(decision, now);
    return { settled, timedOut, slots, runsSuspect, confirmUpdates };
  }

  /** Frees the slots of a committed turn, and starts the jobs that it has leased. */
  committed(turn: Turn, grants: readonly Grant[], now: Instant): void {
    turn.confirmUpdates();
    for (const [run, isAccepted] of turn.settled) this.#finish(run, isAccepted);
    for (const grant of turn.timedOut) this.timedOut.delete(grant);
    for (const [i, grant] of grants.entries()) {
      const worker = turn.slots[i] as Worker;
      if (this.workers.has(worker)) worker.deliver(grant, now.monotonicMs + this.#policy.leaseMs);
    }
    if (grants.length > 0) this.#checkLatency(this.#clock.monotonic() - now.monotonicMs);
  }

  /** Aborts the signals of the running jobs that were cancelled, or deleted with their queue. */
  signalCancellations(backlog: Backlog): void {
    if (!backlog.hasCancellations) return;
    backlog.hasCancellations = false;
    for (const worker of this.workers) {
      for (const run of worker.runs) {
        const entry = backlog.jobs.get(run.grant.sequence);
        if (run.outcome || (entry && !entry.state.isCancelled)) continue;
        const message = `job '${run.grant.job.id}' of queue '${this.#name}' was cancelled`;
        worker.cancel(run, new BrokerError('BROKER_CANCELLED', message));
      }
    }
  }

  removeClosed(): void {
    for (const worker of this.workers) {
      if (!worker.isClosing || worker.runs.size > 0) continue;
      this.workers.delete(worker);
      worker.stop();
    }
    if (!this.isWorking) this.updates.clear();
  }

  /**
   * Handles a failure of the journal. A permanent failure stops all workers. Any other failure
   * stops only the workers that are closing and whose leases have all expired.
   */
  fail(error: unknown, isPermanent: boolean): void {
    const nowMs = this.#clock.monotonic();
    this.updates.clear({ error });
    for (const worker of this.workers) {
      const hasGivenUp =
        worker.isClosing && [...worker.runs].every((run) => run.deadlineMs <= nowMs);
      if (!isPermanent && !hasGivenUp) continue;
      this.workers.delete(worker);
      worker.stop(worker.isClosing && worker.runs.size === 0 ? undefined : { error });
    }
  }

  readonly report = (error: unknown): void => {
    const message = messageOf(error);
    const nowMs = this.#clock.monotonic();
    // An outage fails several retries per second.
    if (message !== this.lastError || nowMs >= this.#reportedAtMs + REPEAT_ERROR_MS) {
      this.#reportedAtMs = nowMs;
      for (const worker of this.workers) worker.report(error);
    }
    this.lastError = message;
    emit('error', { queue: this.#name, error });
  };

  /**
   * Reports an error if committing the leases took longer than they last. Such jobs are released
   * without starting, so the queue would otherwise run no job and report nothing.
   */
  #checkLatency(elapsedMs: number): void {
    const { leaseMs } = this.#policy;
    if (elapsedMs < leaseMs) return;
    const message = `leases of ${leaseMs} ms in queue '${this.#name}' expired before their jobs could start, because committing them took ${Math.ceil(elapsedMs)} ms; raise leaseMs`;
    this.report(new BrokerError('BROKER_LEASE_EXPIRED', message));
  }

  #finish(run: Run, isAccepted: boolean): void {
    if (!run.worker.runs.delete(run)) return;
    if (run.outcome?.type === 'complete') {
      this.totals[isAccepted ? 'acknowledged' : 'rejected'] += 1;
      announce(isAccepted ? 'completed' : 'rejected', this.#name, run.grant);
    } else if (run.outcome?.type === 'fail' && isAccepted) {
      announce('failed', this.#name, run.grant);
    }
  }
}
