/**
 * Finds the sagas that committed requests have yet to reach, for the timeout barrier
 * (timeout-barrier.ts).
 *
 * 1. Wait until the stores have relayed their requests to the journal.
 * 2. Read the requests between the workers' checkpoint and the end of their stream.
 *
 * Cost: each request of a backlog is read once, however many timeouts ask meanwhile.
 */
import { type Clock, deadline, sleep } from '@ds/clock';
import { orAborted, untilRelayed } from '@ds/internal';
import type { Journal, JournalRecord } from '@ds/journal';
import { recorded } from '../../core/failure-policy.ts';
import { RETRY_MS } from '../../store/constants.ts';
import { isRemoved } from '../../store/journal-errors.ts';
import { lastRecord } from '../../store/newest-record.ts';
import { hasStores, REQUEST_CATEGORY, requestStreamOf } from '../../store/request-format.ts';
import { RequestOrigins } from '../../store/request-origins.ts';

export interface CommittedRequestsOptions<Tx> {
  readonly journal: Journal<Tx>;
  readonly clock: Clock;
  onError(error: unknown): void;
  report(problem: string): void;
}

/**
 * How often an unavailable store is asked before waits time out without it: about a minute. A limit
 * in time would also run out while this worker is cut off from the whole cluster.
 */
const MAX_RELAY_ATTEMPTS = 20;
/**
 * How long a store has to answer if it is not known to carry requests. It is asked at all because a
 * sender may have committed the first one without managing to list its store (request-origins.ts).
 */
const ANY_STORE_MS = 500;

export class CommittedRequests<Tx> {
  readonly #options: CommittedRequestsOptions<Tx>;
  readonly #signal: AbortSignal;
  /** Undefined on PostgreSQL, where a read of the stream relays the outbox. */
  readonly #origins: RequestOrigins<Tx> | undefined;
  /** By saga: the position of its last request that the checkpoint has not passed. */
  readonly #unhandled = new Map<string, number>();
  /** The version of the last request that was read. */
  #version: number | undefined;

  constructor(options: CommittedRequestsOptions<Tx>, signal: AbortSignal) {
    const { journal, clock, onError } = options;
    this.#options = options;
    this.#signal = signal;
    this.#origins = hasStores(journal) ? new RequestOrigins(journal, clock, onError) : undefined;
  }

  /** Records the stores that these requests came from. */
  noteOrigins(records: readonly JournalRecord[]): void {
    for (const { type, data } of records) {
      if (type === 'requested') void this.#origins?.add(Object(data).origin);
    }
  }

  /** Step 1. Resolves with a time before which all committed requests are in the journal. */
  async untilRelayed(): Promise<number> {
    const { clock, onError } = this.#options;
    if (this.#origins === undefined) return clock.now();

    for (let attempt = 1; ; attempt += 1) {
      const atMs = clock.now();
      const failure = await this.#askStores(this.#origins);
      this.#signal.throwIfAborted();
      if (failure === undefined) return atMs;

      onError(failure.reason);
      if (attempt === MAX_RELAY_ATTEMPTS) {
        this.#options.report(
          `waits for signals are timing out although an unavailable store may have committed their signals: ${recorded(failure.reason).message}`,
        );
        return atMs;
      }
      await sleep(clock, RETRY_MS - ANY_STORE_MS, this.#signal);
    }
  }

  /** Resolves with the failure of a store that carries requests, if there is one. */
  async #askStores(origins: RequestOrigins<Tx>): Promise<PromiseRejectedResult | undefined> {
    const { journal, clock } = this.#options;
    using limit = deadline(clock, ANY_STORE_MS, this.#signal);
    const asking = untilRelayed(journal, undefined, limit.signal);
    const [all] = await Promise.allSettled([orAborted(asking, limit.signal)]);
    if (all.status === 'fulfilled') return undefined;

    // The stream may still have requests whose stores nobody has listed.
    this.#signal.throwIfAborted();
    await this.#readNew();
    const stores = await origins.read();
    const answers = stores.map((store) => untilRelayed(journal, store, this.#signal));
    return (await Promise.allSettled(answers)).find((answer) => answer.status === 'rejected');
  }

  /**
   * Step 2. Resolves with the position of each saga's last request that may not be handled yet, or
   * with undefined if no transaction has ever made a request.
   * @param handled a position up to which this worker knows all requests to be handled
   */
  async unhandled(handled: number): Promise<Map<string, number> | undefined> {
    const { journal } = this.#options;
    const newest = await lastRecord(journal, requestStreamOf(journal));
    if (newest === undefined) return undefined;

    const through =
      newest.position <= handled
        ? handled
        : Math.max(handled, await journal.checkpoint(REQUEST_CATEGORY));
    if (newest.position > through) await this.#readNew(newest.version + 1);
    for (const [id, position] of this.#unhandled) {
      if (position <= through) this.#unhandled.delete(id);
    }
    return new Map(this.#unhandled);
  }

  async #readNew(before?: number): Promise<void> {
    const { journal } = this.#options;
    const stream = requestStreamOf(journal);
    try {
      for await (const page of journal.read({ stream, after: this.#version, before })) {
        for (const { type, data, position } of page) {
          if (type === 'requested') this.#unhandled.set(Object(data).id, position);
        }
        this.noteOrigins(page);
        this.#version = page.at(-1)!.version;
      }
    } catch (error) {
      if (!isRemoved(error)) throw error;
      // Only handled requests are trimmed, so the oldest remaining one is a safe start.
      this.#version = undefined;
      await this.#readNew(before);
    }
  }
}
