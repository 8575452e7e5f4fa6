/**
 * Sends a limiter's calls in batches, and reports what became of those that fail.
 *
 * A batch is formed when a connection becomes free. So a lone call waits for nothing, and the calls
 * that arrive while the connections are busy share the next statement and its commit.
 *
 * The timeout applies to each wait for a connection and to each statement, so a burst queues for as
 * long as the server answers. Any failure starts an *outage*, during which calls are *held back*: rejected
 * without being sent. One call per `retryMs` first probes the server, and any answer ends the outage.
 *
 * A statement that has timed out may still commit. So it keeps its connection for a while, and new calls
 * for its keys are held back until it ends, so that none overtakes it.
 */
import type { Clock } from '@ds/clock';
import { setOutageTimer } from '@ds/internal';
import { sqlstateOf } from '@ds/internal/postgres';
import type { Delivery } from '../sent-decisions.ts';
import { noAnswerError, TimeoutGuard } from '../timeout-guard.ts';
import { CallQueue } from './call-queue.ts';
import type { Database, PostgresClient } from './database.ts';
import { parseReplies, type Reply, type Statements, type Step } from './statements.ts';
import type { Sweeper } from './sweeper.ts';
import type { Tables } from './tables.ts';

export interface BatchSenderOptions {
  readonly database: Database;
  readonly tables: Tables;
  readonly statements: Statements;
  readonly sweeper: Sweeper;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly retryMs: number;
}

interface Call extends Step {
  /** Absent for a refund from `sendAnyway`: it has no waiting caller, and stays queued in an outage. */
  readonly caller?: {
    readonly delivery: Delivery;
    resolve(reply: Reply): void;
    reject(cause: unknown): void;
  };
}

export class BatchSender {
  readonly #options: BatchSenderOptions;
  readonly #guard: TimeoutGuard;
  readonly #queue = new CallQueue<Call>();
  /** The keys of the statements that have timed out and are still running, and why they failed. */
  readonly #overdueKeys = new Map<string, unknown>();
  /** The timer of the current wait for a connection. A wait that has timed out no longer matches it. */
  #connecting: object | undefined;
  #probing: Promise<unknown> | undefined;

  constructor(options: BatchSenderOptions) {
    this.#options = options;
    this.#guard = new TimeoutGuard(options.clock, options.timeoutMs, options.retryMs);
  }

  /** Queues a call. If it rejects, `delivery` says whether the server may still apply it. */
  async send(step: Step, delivery: Delivery): Promise<Reply> {
    try {
      if (this.#guard.isUnavailable) await this.#probe();
      if (this.#overdueKeys.has(step.key)) throw this.#overdueKeys.get(step.key);
    } catch (cause) {
      delivery.isHeldBack = true;
      throw cause;
    }
    return new Promise((resolve, reject) => {
      const { key, operation, amount } = step;
      this.#queue.add({ key, operation, amount, caller: { delivery, resolve, reject } });
      this.#connectIfNeeded();
    });
  }

  /**
   * Queues a refund that an outage must not drop (sent-decisions.ts). It is sent once, when the server
   * answers again. It must not be sent sooner: a frozen server resumes its connections in any order, so
   * the refund could overtake the decision that it undoes.
   */
  sendAnyway(step: Step): void {
    this.#queue.add(step);
    if (!this.#guard.isUnavailable) this.#connectIfNeeded();
  }

  /**
   * Tests whether the outage has ended, and throws if not. The probe writes nothing, because a frozen
   * server would apply that late. It does take the table lock that a write needs, so that a locked table
   * counts as an outage. A write would wait for that lock without limit, because it sets its
   * `lock_timeout` only once it runs.
   */
  async #probe(): Promise<void> {
    const { database, tables } = this.#options;
    this.#guard.throwUnlessProbeIsDue();

    const text = `SET LOCAL lock_timeout = ${database.lockTimeoutMs};
      LOCK TABLE ${tables.counts} IN ROW EXCLUSIVE MODE`;
    this.#probing ??= database
      .withConnection((client) => database.unlessSilent(client.query(text)))
      .then(() => this.#connectIfNeeded())
      .finally(() => {
        this.#probing = undefined;
      });
    await this.#guard.wait(this.#probing);
  }

  #connectIfNeeded(): void {
    if (this.#connecting === undefined && this.#queue.hasReadyCalls) void this.#connectAndSend();
  }

  async #connectAndSend(): Promise<void> {
    const { database, clock, timeoutMs } = this.#options;
    const timer = setOutageTimer(clock, timeoutMs, () => giveUp(noAnswerError(timeoutMs)));
    this.#connecting = timer;

    /** Returns whether the calls were still relying on this wait. */
    const endWait = (): boolean => {
      if (this.#connecting !== timer) return false;
      this.#connecting = undefined;
      timer.cancel();
      return true;
    };
    const giveUp = (cause: unknown): void => {
      if (!endWait()) return;
      this.#guard.markUnavailable(cause);
      this.#holdBackWaitingCalls(cause);
    };

    // `giveUp` handles only a failure to connect, and ignores later ones. Those are already reported:
    // `#sendBatch` has rejected the batch's calls, or the sweeper has warned.
    await database
      .withConnection(async (client) => {
        endWait();
        if (this.#queue.hasReadyCalls) await this.#sendBatch(client);
      })
      .catch(giveUp);
  }

  async #sendBatch(client: PostgresClient): Promise<void> {
    const { database, statements, sweeper } = this.#options;
    const batch = this.#queue.takeBatch();
    this.#connectIfNeeded();

    const query = statements.queryOf(batch);
    const answer = database.run(client, query).then(({ rows }) => parseReplies(batch, rows));
    try {
      const replies = await this.#guard.wait(answer);
      for (const [at, { caller }] of batch.entries()) caller?.resolve(replies[at]!);
    } catch (cause) {
      this.#rejectSentCalls(batch, answer, cause);
      this.#holdBackWaitingCalls(cause);
      for (const { key } of batch) this.#overdueKeys.set(key, cause);
      await this.#awaitLateAnswer(batch, answer);
    } finally {
      for (const { key } of batch) this.#overdueKeys.delete(key);
      this.#queue.finish(batch);
      if (!this.#guard.isUnavailable) this.#connectIfNeeded();
    }

    // The sweep of expired rows reuses this connection, because the application may end the pool as
    // soon as it has its answer.
    if (query.isWrite && sweeper.noteWrites(batch.length)) await sweeper.sweep(client);
  }

  #rejectSentCalls(batch: readonly Call[], answer: Promise<Reply[]>, cause: unknown): void {
    for (const [at, { caller }] of batch.entries()) {
      if (caller === undefined) continue;
      caller.delivery.isHeldBack = isRejection(cause);
      caller.delivery.isAllowedLate = answer.then(
        (replies) => replies[at]!.allowed,
        () => false,
      );
      caller.reject(cause);
    }
  }

  /**
   * Waits for the end of a statement whose callers have been rejected. If the server reports an error,
   * it has counted nothing, so the queued refunds for the batch's keys are dropped. Any failure is
   * rethrown, which closes the connection.
   */
  async #awaitLateAnswer(batch: readonly Call[], answer: Promise<Reply[]>): Promise<void> {
    try {
      await this.#options.database.unlessSilent(answer);
    } catch (cause) {
      const keys = new Set(batch.map(({ key }) => key));
      if (isRejection(cause)) this.#queue.remove(({ key, caller }) => !caller && keys.has(key));
      throw cause;
    }
  }

  #holdBackWaitingCalls(cause: unknown): void {
    for (const { caller } of this.#queue.remove((call) => call.caller !== undefined)) {
      caller!.delivery.isHeldBack = true;
      caller!.reject(cause);
    }
  }
}

/**
 * Whether the server has answered with an error. The statement has then almost certainly rolled back, so
 * it is not refunded. That errs on the safe side: a refund of cost that was never counted would cancel
 * an earlier request.
 */
function isRejection(cause: unknown): boolean {
  return sqlstateOf(cause) !== '';
}
