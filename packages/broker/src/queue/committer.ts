/**
 * One attempt to serve a batch of calls and the workers:
 *
 * 1. Catch up with the log, and admit the jobs in the inbox, if either may have grown.
 * 2. Decide on all acknowledgements, calls, expiries, schedules and new leases together.
 * 3. Append the decision with the expected version. A conflict ends the attempt.
 */

import type { Instant } from './backlog.ts';
import { type Excerpt, ExcerptMiss } from './backlog-excerpt.ts';
import type { Call, Calls } from './calls.ts';
import type { CommitLock } from './commit-lock.ts';
import type { Contention } from './contention.ts';
import { grantsAt } from './fencing-tokens.ts';
import type { Admission } from './inbox-admission.ts';
import type { Indexer } from './indexer.ts';
import { BATCH_JOBS, Decision, type Grant, type Policy } from './job-transitions.ts';
import type { QueueLog } from './log.ts';
import type { Ownership } from './ownership.ts';
import type { Scheduler } from './scheduler.ts';
import { announce } from './worker.ts';
import type { Turn, WorkerPool } from './worker-pool.ts';

export interface CommitterParts {
  readonly name: string;
  readonly policy: Policy;
  readonly log: QueueLog;
  readonly calls: Calls;
  readonly pool: WorkerPool;
  readonly admission: Admission;
  readonly scheduler: Scheduler;
  readonly contention: Contention;
  readonly lock: CommitLock;
  readonly ownership: Ownership;
  readonly excerpt: Excerpt;
  readonly indexer: Indexer;
}

export class Committer {
  /** The number of appends that this process has committed to the log. */
  commits = 0;
  /** Set by a commit that may have left more for the workers to do. */
  hasMore = false;
  trimming: Promise<unknown> | undefined;
  readonly #parts: CommitterParts;

  constructor(parts: CommitterParts) {
    this.#parts = parts;
  }

  /** Step 1 for the inbox. */
  admit(): Promise<void> {
    return this.#parts.admission.drain((fill) =>
      this.#commit(false, (decision) => void fill(decision)),
    );
  }

  /**
   * Called when a burst of new jobs arrives. Records this process as the queue's owner, so that
   * other processes leave the jobs to it instead of racing for them (see ownership.ts). It does
   * nothing without an active worker, or if a handler is known to take at least half as long as a
   * commit, because such jobs finish sooner when processes share them.
   */
  async claim(): Promise<void> {
    const { pool, contention, ownership } = this.#parts;
    const isSlow = pool.handlerMs !== undefined && pool.handlerMs >= contention.latencyMs / 2;
    if (isSlow || !pool.isWorking) return;
    await this.#commit(false, (decision) => {
      decision.claim(ownership.claim(decision.counters.owner, pool.concurrency));
    });
  }

  /**
   * Decides on the calls in `batch` and appends the decision to the log (steps 2 and 3 at the top
   * of this file). Calls that do not fit in one append are removed from `batch`, and wait for the
   * next attempt.
   */
  async serve(batch: Call[]): Promise<void> {
    const { log, calls, pool, scheduler } = this.#parts;
    const isLate = pool.workers.size > 0 && scheduler.needsCalibration(log.now());
    if (isLate || batch.some(({ operation }) => operation.needsTime)) await scheduler.calibrate();
    await this.#prepare(batch);
    calls.shorten(batch, log.backlog);
    await this.#commit(true, (decision, now) => {
      const results = batch.map(({ operation }) => operation.decide(decision, log.backlog, now));
      return () => {
        for (const [i, call] of batch.entries()) call.resolve(results[i]);
      };
    });
    pool.signalCancellations(log.backlog);
    await log.backlog.flush();
  }

  /** Answers reads without writing: the jobs in the inbox are admitted in this process only. */
  async read(batch: readonly Call[]): Promise<void> {
    const { log, policy, admission, excerpt } = this.#parts;
    if (batch.some(({ operation }) => operation.needsTally)) await excerpt.updateTally();
    await admission.preview(async (fill) => {
      const now = log.now();
      const decision = new Decision(log.backlog, policy, now);
      fill(decision);
      await log.change(async () => {
        for (const changes of decision.records()) log.backlog.preview(changes, now);
        for (const { id, of } of decision.duplicates) log.backlog.previewedDuplicates.set(id, of);
        await log.backlog.flush();
      });
    });
    await this.#prepare(batch);
    const now = log.now();
    const unused = new Decision(log.backlog, policy, now);
    for (const call of batch) call.resolve(call.operation.decide(unused, log.backlog, now));
    await log.backlog.flush();
  }

  async #prepare(batch: readonly Call[]): Promise<void> {
    const { log, excerpt } = this.#parts;
    const { backlog } = log;
    if (backlog.isExcerpt)
      await excerpt.load(batch.flatMap(({ operation }) => operation.terms ?? []));
    if (batch.some(({ operation }) => operation.needsIds))
      await log.change(() => backlog.indexIds());
    while (backlog.promote(log.now(), BATCH_JOBS) === BATCH_JOBS) await backlog.flush();
    for (const { operation } of backlog.isExcerpt ? batch : []) {
      const page = operation.pageIn?.(backlog);
      if (page) await excerpt.loadPage(page);
    }
    const misses = ({ operation }: Call): boolean =>
      operation.fitsExcerpt?.(backlog, log.now()) === false;
    if (backlog.isExcerpt && batch.some(misses)) throw new ExcerptMiss();
  }

  /** Leases jobs for the free slots, unless this process leaves them to others. */
  #grant(decision: Decision, turn: Turn): Grant[] {
    const { log, policy, pool, contention, lock, ownership } = this.#parts;
    const { counters } = decision;
    contention.observe(log, turn.slots.length, pool.handlerMs, lock.isAvailable);
    if (pool.workers.size === 0) return [];
    ownership.observe(counters.owner, pool.concurrency);
    const slots = contention.isOnStandby || ownership.isDeferring ? 0 : turn.slots.length;
    const grants = decision.grant(slots, !turn.runsSuspect);
    const isLimited = grants.length === 0 || policy.rateLimit !== undefined;
    counters.owner = ownership.next(counters.owner, {
      slots,
      commitMs: contention.latencyMs,
      jobsMs: pool.jobsMs,
      leavesJobs: !isLimited && log.backlog.ready.size > grants.length,
    });
    return grants;
  }

  /** Commits the workers' outcomes, the changes of `extra`, and optionally new leases. */
  async #commit(
    mayGrant: boolean,
    extra: (decision: Decision, now: Instant) => (() => void) | undefined,
  ): Promise<void> {
    const { name, log, policy, pool, scheduler, contention, lock, indexer } = this.#parts;
    const now = log.now();
    const decision = new Decision(log.backlog, policy, now);
    const hasWorkers = pool.workers.size > 0;
    // A worker has started during this attempt.
    if (hasWorkers && log.backlog.isExcerpt) throw new ExcerptMiss();
    const { logSize } = log.backlog;
    // Before the lease updates, whose callers must learn of a cancellation.
    pool.signalCancellations(log.backlog);
    const turn = pool.settle(decision, now);
    // A lease must not expire while its timely outcome waits for the next append.
    const hasSettledAll = decision.hasRoom;
    const onCommit = extra(decision, now);
    // Expiry applies `maxAttempts`, which a process without workers may not have configured.
    if (hasWorkers && hasSettledAll)
      decision.expire(scheduler.needsCalibration(now) ? 0 : scheduler.timeAt(now));
    if (hasWorkers && mayGrant) scheduler.fire(decision, now);
    const grants = mayGrant ? this.#grant(decision, turn) : [];
    if (hasWorkers) decision.archive();
    decision.compact();
    const records = decision.records();
    try {
      await log.commit(records, decision, (position) => {
        // Before the handlers start, which may block the event loop.
        if (mayGrant) lock.release();
        pool.committed(turn, grantsAt(grants, decision.counters, position), now);
        for (const grant of decision.buried) announce('dead', name, grant);
        onCommit?.();
      });
    } finally {
      if (records.length > 0) contention.measured(log.now().monotonicMs - now.monotonicMs);
    }
    if (records.length + turn.settled.length + pool.updates.size > 0 && hasWorkers)
      this.hasMore = true;
    if (records.length === 0) return;
    this.commits += 1;
    indexer.committed(log.backlog.logSize - logSize);
    this.trimming ??= log
      .trim()
      ?.catch(pool.report)
      .finally(() => {
        this.trimming = undefined;
      });
  }
}
