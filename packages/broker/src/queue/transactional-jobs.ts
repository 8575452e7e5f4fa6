/**
 * Adds and completes jobs in the transactions of a cluster's stores, and lets calls see that work.
 *
 * Such a job reaches the inbox shortly after its commit, when the store relays it. Its id ends with a
 * hash of the store's name. So any process that does not find the job knows which store to wait for
 * before it calls the job gone, and the lookup of another job waits for none.
 */
import { sleep } from '@ds/clock';
import { originOf, type TransactionOrigin, untilRelayed } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import { BrokerError } from '../errors.ts';
import {
  appendByKey,
  completionName,
  type JoinsTransactions,
  orderKeyOf,
} from '../in-transaction.ts';
import type { Dispatcher } from './dispatcher.ts';
import { type Completion, type InboxJobs, type Submission, storeOfJob } from './records.ts';
import type { Run } from './worker.ts';

const RETRY_MS = 100;

export class TransactionalJobs {
  readonly #dispatcher: Dispatcher;
  readonly #journal: JoinsTransactions;
  /** The jobs with both a key and a deduplication id that each attempt has added. */
  readonly #keyed = new WeakMap<object, Submission[]>();

  constructor(dispatcher: Dispatcher, journal: JoinsTransactions) {
    this.#dispatcher = dispatcher;
    this.#journal = journal;
  }

  /** @param writesOf builds the inbox records, with record ids or without */
  async add(
    transaction: object,
    given: readonly Submission[],
    writesOf: (jobs: readonly Submission[], needsIds: boolean) => readonly StreamWrite[],
  ): Promise<string[]> {
    const journal = this.#journal;
    const { name } = this.#dispatcher;
    const origin = journal.appendOnceIn && originOf(transaction);
    const jobs = origin ? given.map((job) => ({ ...job, id: `${job.id}.${origin.store}` })) : given;
    await appendByKey(journal, transaction, name, jobs, (some) => {
      // Record ids let a journal drop a repeated append. A cluster's journal applies each
      // transaction's append only once anyway, so it is spared indexing them.
      const writes = writesOf(some, journal.appendOnceIn === undefined);
      if (origin === undefined) return writes;
      this.#rememberKeyed(origin, some);
      // The completion itself may travel through another shard, and arrive after these jobs.
      const completed = this.completionsBefore(some, origin);
      if (completed.length === 0) return writes;
      const { stream, records } = this.#completing(completed);
      return [{ stream, records: [...records, ...writes[0]!.records] }];
    });
    if (journal.appendOnceIn) this.#dispatcher.addedInTransaction(jobs);
    return jobs.map(({ id }) => id);
  }

  /**
   * The transaction appends a record to the inbox, which completes the job whatever happens to this
   * delivery. Until the queue has read it, the job could be delivered again. So the transaction also
   * stores the job's id, and that of a second delivery fails when it finds the id.
   * @param result JSON text
   */
  complete(run: Run, transaction: object, result: string | undefined): Promise<unknown> {
    const journal = this.#journal;
    if (!journal.appendOnceIn) {
      throw new TypeError(
        "complete: transaction requires a cluster's queue and the tx of one of its stores",
      );
    }
    const { name, policy } = this.#dispatcher;
    const { job, sequence } = run.grant;
    // The process that admits the completion may have opened the queue with other options.
    const { retentionMs } = policy;
    const completion = {
      id: job.id,
      sequence,
      retentionMs,
      ...(result !== undefined && { result }),
    };
    const writes = [this.#completing([completion])];
    const appends = [
      journal.appendOnceIn(transaction, writes, { once: completionName(name, job) }),
    ];
    const origin = originOf(transaction)!;
    (run.completions ??= []).push({ completion, origin });
    // A successor that was added before this call must find its deduplication id free too.
    for (const { key, deduplicationId } of this.#keyed.get(origin.attempt) ?? []) {
      if (deduplicationId !== job.deduplicationId) continue;
      appends.push(journal.appendOnceIn(transaction, writes, { orderKey: orderKeyOf(key!, name) }));
    }
    return Promise.all(appends);
  }

  /**
   * The completions that free the deduplication id of one of `jobs`: those of this process's running
   * handlers that have committed, or that commit with `origin`.
   */
  completionsBefore(jobs: readonly Submission[], origin?: TransactionOrigin): Completion[] {
    if (jobs.every(({ deduplicationId }) => deduplicationId === undefined)) return [];
    const ids = new Set(jobs.flatMap(({ deduplicationId }) => deduplicationId ?? []));
    const found: Completion[] = [];
    for (const worker of this.#dispatcher.pool.workers) {
      for (const { grant, completions } of worker.runs) {
        if (completions === undefined || !ids.has(grant.job.deduplicationId!)) continue;
        const counts = (each: TransactionOrigin): boolean =>
          each.attempt === origin?.attempt || each.hasCommitted();
        const made = completions.find((each) => counts(each.origin));
        if (made) found.push(made.completion);
      }
    }
    return found;
  }

  /**
   * Waits until the inbox has the job, if a transaction has committed it.
   * @returns false immediately if no transaction has added a job with this id
   * @throws {BrokerError} `BROKER_TIMEOUT` if its store stays unavailable
   */
  async untilRelayed(id: string, signal: AbortSignal): Promise<boolean> {
    const store = storeOfJob(id);
    if (store === undefined || !this.#journal.appendOnceIn) return false;
    const { clock, policy } = this.#dispatcher;
    const endsAtMs = clock.monotonic() + policy.timeoutMs;
    for (; ; await sleep(clock, RETRY_MS, signal)) {
      try {
        await untilRelayed(this.#journal, store, signal);
        return true;
      } catch (cause) {
        signal.throwIfAborted();
        if (clock.monotonic() < endsAtMs) continue;
        const message = `job '${id}' may still be in the outbox of its store, which did not answer within ${policy.timeoutMs} ms; see stores.status()`;
        throw new BrokerError('BROKER_TIMEOUT', message, { cause });
      }
    }
  }

  #rememberKeyed({ attempt }: TransactionOrigin, jobs: readonly Submission[]): void {
    for (const job of jobs) {
      if (job.key === undefined || job.deduplicationId === undefined) continue;
      if (!this.#keyed.get(attempt)?.push(job)) this.#keyed.set(attempt, [job]);
    }
  }

  #completing(completed: readonly Completion[]): StreamWrite {
    const data: InboxJobs = { format: 1, jobs: [], completed };
    return { stream: this.#dispatcher.log.inbox, records: [{ type: 'jobs', data }] };
  }
}
