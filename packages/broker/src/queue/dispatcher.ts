/**
 * Drives one queue in one process. A single loop serves all callers and workers:
 *
 * 1. Catch up with the log, and admit the jobs in the inbox, if either may have grown.
 * 2. Decide on all acknowledgements, calls, expiries and new leases together.
 * 3. Append the decision with the expected version. After a conflict, go back to 1.
 *
 * A process that only adds jobs skips all this: it appends to the inbox and builds no backlog.
 */
import { type Clock, sleep, systemClock } from '@ds/clock';
import { DeadlineTimer, runUntraced } from '@ds/internal';
import type { NewRecord } from '@ds/journal';
import { emit } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';
import type { Backlog, Instant } from './backlog.ts';
import { BATCH_JOBS, BATCH_SIZE, Decision, type Policy } from './decision.ts';
import { codeOf, QueueLog, type QueuePorts } from './log.ts';
import { chunk, FORMAT, readSubmissions, type Submission, sizeOf } from './records.ts';
import { announce, leaseExpired, type Run, type Worker } from './worker.ts';

export interface Operation<Result> {
  /** Runs once for each attempt to commit. */
  decide(decision: Decision, backlog: Backlog, now: Instant): Result;
  /** Whether the decision must see everything appended before the call. */
  readonly needsSync: boolean;
  readonly size: number;
  /** For jobs that need no decision: the jobs, and the result if they go to the inbox. */
  readonly blind?: { readonly jobs: readonly Submission[]; readonly result: Result } | undefined;
}

interface Request {
  readonly operation: Operation<unknown>;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

/** Codes of failures that a retry cannot repair. */
const PERMANENT =
  /^(JOURNAL|BROKER|STORAGE)_(CLOSED|CORRUPT)$|^BROKER_OFFSET_REMOVED$|^STORAGE_(FAILED|READ_ONLY|INVALID_)/;
/** Causes of a `JOURNAL_FAILED` after which the journal's store must be reopened. */
const STORE_IS_GONE = /^STORAGE_(CLOSED|CORRUPT|FAILED)$/;
const CONFLICTS_BEFORE_YIELD = 3;
const MAX_PAUSE_MS = 50;
const MAX_RETRY_MS = 1_000;
const REPEAT_ERROR_MS = 10_000;
/** How long the loop may run without letting timers fire. */
const TIME_SLICE_MS = 20;
/** Microtasks granted to callers and handlers to join the next batch. */
const GATHER_TICKS = 8;

function removed(jobs: string, options?: ErrorOptions): BrokerError {
  const message = `retention or deletion has removed ${jobs}; stop applying it to the queue's streams, and pass whenRemoved: 'skip' to continue without those jobs`;
  return new BrokerError('BROKER_OFFSET_REMOVED', message, options);
}

export class Dispatcher {
  readonly name: string;
  readonly clock: Clock;
  readonly log: QueueLog;
  readonly workers: Set<Worker> = new Set();
  readonly totals = { acknowledged: 0, rejected: 0, conflicts: 0 };
  lastError: string | undefined;
  readonly #ports: QueuePorts;
  readonly #policy: Policy;
  readonly #timeoutMs: number;
  readonly #timer: DeadlineTimer;
  readonly #instance: string;
  readonly #closing = new AbortController();
  #ids = 0;
  #requests: Request[] = [];
  #loop: Promise<void> | undefined;
  #trimming: Promise<unknown> | undefined;
  #isAwake = false;
  #isStale = true;
  #following: AbortController | undefined;
  /** The latest versions that the followers have seen. */
  #logHead = 0;
  #inboxHead = 0;
  #mustYield = false;
  #commitMs = 0;
  #reportedAtMs = 0;

  constructor(name: string, ports: QueuePorts, policy: Policy, timeoutMs: number) {
    this.name = name;
    this.clock = ports.clock;
    this.log = new QueueLog(name, ports, timeoutMs);
    this.#ports = ports;
    this.#policy = policy;
    this.#timeoutMs = timeoutMs;
    const draw = (): number => ports.random() * 2 ** 32;
    this.#instance = [ports.clock.now(), draw(), draw()]
      .map((part) => Math.floor(part).toString(36))
      .join('');
    this.#timer = new DeadlineTimer(ports.clock, () => {
      this.wake();
      return Number.POSITIVE_INFINITY;
    });
  }

  newId(): string {
    this.#ids += 1;
    return `${this.#instance}-${this.#ids}`;
  }

  inboxRecords(jobs: readonly Submission[]): NewRecord[] {
    return chunk(jobs, sizeOf).map((part) => ({
      type: 'jobs',
      id: this.newId(),
      data: { format: FORMAT, jobs: part },
    }));
  }

  submit<Result>(operation: Operation<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#requests.push({ operation, resolve, reject });
      this.wake();
    });
  }

  start(worker: Worker): void {
    this.workers.add(worker);
    this.#isStale = true;
    this.wake();
  }

  async extend(run: Run): Promise<void> {
    const { sequence, token } = run.grant;
    const isHeld = (nowMs: number): boolean =>
      run.abortReason === undefined && !run.outcome && nowMs < run.deadlineMs;
    if (!isHeld(this.clock.monotonic())) throw leaseExpired(run.grant);
    const fromMs = await this.submit({
      needsSync: false,
      size: 100,
      decide: (decision, _, { monotonicMs }) =>
        isHeld(monotonicMs) && decision.settle(sequence, token, { type: 'extend' })
          ? monotonicMs
          : undefined,
    });
    if (run.outcome && run.abortReason === undefined) return;
    if (fromMs === undefined || run.abortReason !== undefined) throw leaseExpired(run.grant);
    run.deadlineMs = fromMs + this.#policy.leaseMs;
  }

  wake(): void {
    this.#isAwake = true;
    if (this.#closing.signal.aborted && this.workers.size + this.#requests.length === 0) return;
    this.#loop ??= runUntraced(this.#startLoop);
  }

  /** The loop serves all callers, so its journal calls belong to no caller's trace. */
  readonly #startLoop = (): Promise<void> => this.#run();

  async close(reason: BrokerError): Promise<void> {
    // Handlers that have just returned get to report their outcome.
    for (let i = 0; i < GATHER_TICKS; i += 1) await undefined;
    this.#closing.abort();
    for (const worker of this.workers) worker.interrupt(reason);
    this.wake();
    await this.#loop;
    await this.#trimming;
    await this.log.close();
  }

  async #run(): Promise<void> {
    let failures = 0;
    let sliceStartMs = this.clock.monotonic();
    let sliceTimer: Promise<void> | undefined;
    while (this.#isAwake) {
      for (let i = 0; i < GATHER_TICKS; i += 1) await undefined;
      this.#isAwake = false;
      const batch = this.#takeBatch();
      try {
        await this.#serve(batch);
        failures = 0;
      } catch (error) {
        this.#fail(batch, error);
        failures += 1;
        if (this.workers.size > 0) await this.#pause(Math.min(MAX_RETRY_MS, 5 * 2 ** failures));
      }
      for (const worker of this.workers) {
        if (!worker.isClosing || worker.runs.size > 0) continue;
        this.workers.delete(worker);
        worker.stop();
      }
      if (this.workers.size === 0) this.#unfollow();
      if (this.#requests.length > 0) this.#isAwake = true;
      if (this.#mustYield) {
        this.#mustYield = false;
        if (this.#commitMs > 0) await this.#pause(Math.min(MAX_PAUSE_MS, 4 * this.#commitMs));
        this.#isStale = true;
      }
      // A journal in memory answers in microtasks. A test clock may never fire the timer.
      if (this.clock === systemClock && this.clock.monotonic() > sliceStartMs + TIME_SLICE_MS) {
        // A timer set one slice ago has already fired if the journal does I/O, and costs no wait.
        await (sliceTimer ?? this.#pause(0));
        sliceTimer = this.#pause(0);
        sliceStartMs = this.clock.monotonic();
      }
    }
    this.#loop = undefined;
  }

  /** Ends early when the queue closes. */
  #pause(delayMs: number): Promise<void> {
    return sleep(this.clock, delayMs, this.#closing.signal).catch(() => {});
  }

  #takeBatch(): Request[] {
    let count = 0;
    let size = 0;
    for (const { operation } of this.#requests) {
      size += operation.size;
      if (count > 0 && size > BATCH_SIZE) break;
      count += 1;
    }
    return this.#requests.splice(0, count);
  }

  #fail(batch: readonly Request[], error: unknown): void {
    this.#report(error);
    this.#isStale = true;
    const code = String(codeOf(error));
    if (code.startsWith('STORAGE_')) this.log.invalidate();
    for (const request of batch) request.reject(error);
    // Waiting calls would otherwise time out one batch after another.
    if (code === 'BROKER_TIMEOUT') for (const next of this.#requests.splice(0)) next.reject(error);
    const isPermanent =
      PERMANENT.test(code) ||
      STORE_IS_GONE.test(String(codeOf((error as Error | null)?.cause))) ||
      // With no call to reject, the next decision would be the same.
      (code === 'BROKER_TOO_LARGE' && batch.length === 0) ||
      this.#closing.signal.aborted;
    const nowMs = this.clock.monotonic();
    for (const worker of this.workers) {
      const hasGivenUp =
        worker.isClosing && [...worker.runs].every((run) => run.deadlineMs <= nowMs);
      if (!isPermanent && !hasGivenUp) continue;
      this.workers.delete(worker);
      worker.stop(worker.isClosing && worker.runs.size === 0 ? undefined : { error });
    }
    if (this.workers.size > 0) this.#isAwake = true;
  }

  #report(error: unknown): void {
    const message = error instanceof Error ? error.message : String(error);
    const nowMs = this.clock.monotonic();
    // An outage fails several retries per second.
    if (message !== this.lastError || nowMs >= this.#reportedAtMs + REPEAT_ERROR_MS) {
      this.#reportedAtMs = nowMs;
      for (const worker of this.workers) worker.report(error);
    }
    this.lastError = message;
    emit('error', { queue: this.name, error });
  }

  async #serve(batch: readonly Request[]): Promise<void> {
    const isWorking = [...this.workers].some((each) => !each.isClosing || each.runs.size > 0);
    if (!isWorking && batch.every(({ operation }) => operation.blind)) {
      const jobs = batch.flatMap(({ operation }) => operation.blind?.jobs ?? []);
      if (jobs.length > 0) await this.log.append(this.log.inbox, this.inboxRecords(jobs));
      for (const { operation, resolve } of batch) resolve(operation.blind?.result);
      return;
    }
    const startMs = this.clock.monotonic();
    let needsSync = this.#isStale || batch.some(({ operation }) => operation.needsSync);
    let rebuildsAtConflict: number | undefined;
    for (let conflicts = 1; ; conflicts += 1) {
      const { log } = this;
      try {
        if (needsSync || this.#isStale || this.#logHead > log.backlog.version)
          await this.#catchUp();
        if ((rebuildsAtConflict ?? log.rebuilds) !== log.rebuilds) {
          // A journal client may have resent a committed append whose records were then trimmed.
          throw this.#timeout('its log was trimmed during an append, which may have taken effect');
        }
        if (needsSync || this.#inboxHead > log.backlog.counters.admitted) await this.#admit();
        needsSync = false;
        while (log.backlog.promote(log.now(), BATCH_JOBS) === BATCH_JOBS) await log.backlog.flush();
        if (batch.length > 0) rebuildsAtConflict = log.rebuilds;
        await this.#commit(true, (decision, now) => {
          const results = batch.map(({ operation }) =>
            operation.decide(decision, log.backlog, now),
          );
          return () => {
            for (const [i, request] of batch.entries()) request.resolve(results[i]);
          };
        });
        await log.backlog.flush();
        if (isWorking) this.#schedule();
        return;
      } catch (error) {
        if (codeOf(error) !== 'JOURNAL_CONFLICT') throw error;
      }
      this.totals.conflicts += 1;
      this.#isStale = true;
      if (conflicts % CONFLICTS_BEFORE_YIELD !== 0) continue;
      if (this.clock.monotonic() > startMs + this.#timeoutMs) {
        throw this.#timeout(`other processes won every append for ${this.#timeoutMs} ms`);
      }
      // The winner of an append is one read ahead of the losers, and could win forever.
      await log.append(log.inbox, [{ type: 'yield', id: this.newId() }]);
    }
  }

  #timeout(cause: string): BrokerError {
    const message = `queue '${this.name}' fell behind: ${cause}; retry, with a deduplicationId if the call adds a job`;
    return new BrokerError('BROKER_TIMEOUT', message);
  }

  async #catchUp(): Promise<void> {
    this.#isStale = false;
    this.#logHead = 0;
    await this.log.catchUp();
    const { jobs, counters } = this.log.backlog;
    if (jobs.size < counters.live && this.#policy.whenRemoved === 'fail') {
      throw removed(`${counters.live - jobs.size} unfinished jobs of '${this.log.stream}'`);
    }
  }

  /** Moves the jobs in the inbox to the log, where they are ordered and deduplicated. */
  async #admit(isSkipping = false): Promise<void> {
    const { log } = this;
    const { admitted } = log.backlog.counters;
    let jobs: Submission[] = [];
    let size = 0;
    let version = isSkipping ? 0 : admitted;
    const commit = async (): Promise<void> => {
      await this.#commit(false, (decision) => {
        for (const job of jobs) decision.add(job);
        decision.counters.admitted = version;
        return undefined;
      });
      jobs = [];
      size = 0;
    };
    this.#inboxHead = 0;
    try {
      for await (const page of log.read(log.inbox, isSkipping ? undefined : admitted)) {
        for (const record of page) {
          const submissions = readSubmissions(record);
          const added = submissions.reduce((sum, job) => sum + sizeOf(job), 0);
          if (size > 0 && size + added > BATCH_SIZE) await commit();
          jobs.push(...submissions);
          size += added;
          version = record.version;
        }
      }
      if (version !== log.backlog.counters.admitted) await commit();
    } catch (error) {
      this.#inboxHead = Math.max(this.#inboxHead, version);
      if (codeOf(error) !== 'JOURNAL_REMOVED') throw error;
      // Normally another process has admitted and trimmed those records.
      const known = log.backlog.counters.admitted;
      await this.#catchUp();
      if (log.backlog.counters.admitted !== known) return this.#admit();
      if (this.#policy.whenRemoved === 'skip') return this.#admit(true);
      throw removed(`the jobs after version ${known} of '${log.inbox}'`, { cause: error });
    }
  }

  /** Commits the workers' outcomes, the changes of `extra`, and optionally new leases. */
  async #commit(
    mayGrant: boolean,
    extra: (decision: Decision, now: Instant) => (() => void) | undefined,
  ): Promise<void> {
    const now = this.log.now();
    const decision = new Decision(this.log.backlog, this.#policy, now);
    const settled: [Run, boolean][] = [];
    const slots: Worker[] = [];
    // The worker that goes first rotates, so that a short backlog is shared.
    const workers = [...this.workers];
    workers.push(...workers.splice(0, decision.counters.token % workers.length));
    for (const worker of workers) {
      // Signals abort before this decision can redeliver their jobs.
      worker.expire(now.monotonicMs);
      let free = worker.concurrency - worker.runs.size;
      for (const run of worker.runs) {
        if (!run.outcome || !decision.hasRoom) continue;
        settled.push([run, decision.settle(run.grant.sequence, run.grant.token, run.outcome)]);
        free += 1;
      }
      if (!mayGrant || worker.isClosing) continue;
      for (; free > 0 && slots.length < BATCH_JOBS; free -= 1) slots.push(worker);
    }
    // A lease must not expire while its timely outcome waits for the next append.
    const hasSettledAll = decision.hasRoom;
    const onCommit = extra(decision, now);
    // Expiry applies `maxAttempts`, which a process without workers may not have configured.
    if (workers.length > 0 && hasSettledAll) decision.expire();
    const grants = decision.grant(slots.length);
    decision.compact();
    const records = decision.records();
    await this.log.commit(this.newId(), records, () => {
      for (const [run, isAccepted] of settled) this.#finish(run, isAccepted);
      for (const grant of decision.buried) announce('dead', this.name, grant);
      for (const [i, grant] of grants.entries()) {
        const worker = slots[i] as Worker;
        const deadlineMs = now.monotonicMs + this.#policy.leaseMs;
        if (this.workers.has(worker)) worker.deliver(grant, deadlineMs);
      }
      if (grants.length > 0) this.#checkLatency(this.clock.monotonic() - now.monotonicMs);
      onCommit?.();
    });
    if (records.length + settled.length > 0 && workers.length > 0) this.#isAwake = true;
    if (records.length === 0) return;
    this.#commitMs = this.clock.monotonic() - now.monotonicMs;
    this.#trimming ??= this.log
      .trim()
      ?.catch((error) => this.#report(error))
      .finally(() => {
        this.#trimming = undefined;
      });
  }

  /** Jobs whose lease has ended on arrival are released, so nothing else shows that none runs. */
  #checkLatency(elapsedMs: number): void {
    const { leaseMs } = this.#policy;
    if (elapsedMs < leaseMs) return;
    const message = `leases of ${leaseMs} ms in queue '${this.name}' expired before their jobs could start, because committing them took ${Math.ceil(elapsedMs)} ms; raise leaseMs`;
    this.#report(new BrokerError('BROKER_LEASE_EXPIRED', message));
  }

  #finish(run: Run, isAccepted: boolean): void {
    if (!run.worker.runs.delete(run)) return;
    if (run.outcome?.type === 'complete') {
      this.totals[isAccepted ? 'acknowledged' : 'rejected'] += 1;
      announce(isAccepted ? 'completed' : 'rejected', this.name, run.grant);
    } else if (run.outcome?.type === 'fail' && isAccepted) {
      announce('failed', this.name, run.grant);
    }
  }

  /** Arranges to wake up for the next due job, lease expiry, or append by another process. */
  #schedule(): void {
    const { backlog, stream, inbox } = this.log;
    const { wallMs, monotonicMs } = this.log.now();
    const [due] = backlog.delayed.first(1);
    const [expiry] = backlog.leased.first(1);
    // Waking at least once per lease period bounds the effect of a step of the wall clock.
    const dueInMs = due && Math.min(Math.ceil(due.rank - wallMs), this.#policy.leaseMs);
    if (dueInMs !== undefined) this.#timer.set(monotonicMs + dueInMs);
    if (expiry) this.#timer.set(expiry.rank);
    if (this.#following) return;
    this.#following = new AbortController();
    void this.#follow(stream, this.#following.signal);
    void this.#follow(inbox, this.#following.signal);
  }

  async #follow(stream: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        if (await this.#watch(stream, signal)) continue;
      } catch (error) {
        if (signal.aborted) return;
        if (codeOf(error) !== 'JOURNAL_REMOVED') this.#report(error);
      }
      // The loop reads the streams itself, and stops the workers if the failure is permanent.
      this.#isStale = true;
      this.wake();
      await sleep(this.clock, MAX_PAUSE_MS * 2, signal).catch(() => {});
    }
  }

  /** Wakes the loop for new records. Returns true to restart behind this process's own appends. */
  async #watch(stream: string, signal: AbortSignal): Promise<boolean> {
    const { log } = this;
    const isLog = stream === log.stream;
    const after = isLog ? log.backlog.version : log.backlog.counters.admitted;
    for await (const page of this.#ports.journal.read({ stream, after, follow: true, signal })) {
      const last = page.at(-1);
      if (!last) continue;
      const isOwn = last.id?.startsWith(this.#instance);
      if (isLog) this.#logHead = last.version;
      else this.#inboxHead = last.version;
      if (last.type === 'yield' && !isOwn) this.#mustYield = true;
      if (!isLog || last.version > log.backlog.version) this.wake();
      if (!isLog || !isOwn) continue;
      // A busy loop learns of other processes' records from conflicts, so there is no need to
      // read its own records back.
      await this.#loop;
      if (log.backlog.version > last.version) return true;
    }
    return false;
  }

  #unfollow(): void {
    this.#following?.abort();
    this.#following = undefined;
    this.#timer.cancel();
    this.#isStale = true;
  }
}
