/**
 * Starts and signals that commit with the caller's transaction.
 *
 * A transaction cannot append to a saga's history, because that needs the saga's state. So it appends
 * a *request* to one stream, through an outbox: that of a cluster's store, or of PostgreSQL's journal.
 * This file reads that stream, and hands each request on:
 *
 *     request-pipeline.ts   runs the *lanes*, partitions of the requests by saga id, concurrently
 *     request-order.ts      keeps each saga's requests in order
 *     request-decisions.ts  applies or refuses a request, exactly once
 *
 * The rule: every worker reads from a shared checkpoint, which passes a request only when that is
 * applied, refused or *held*: stored in another stream until its saga may have started. So any worker
 * can continue after any other.
 *
 * A wait for a signal does not time out before its saga's requests are applied. The timeout barrier
 * (timeout-barrier.ts) asks this reader how far they are.
 */
import { sleep } from '@ds/clock';
import type { JournalRecord } from '@ds/journal';
import { NO_LONGER_NEEDED, RETRY_MS } from '../../store/constants.ts';
import { isConflict, isRemoved } from '../../store/journal-errors.ts';
import { REQUEST_CATEGORY, requestStreamOf, requestsAfter } from '../../store/request-format.ts';
import { CommittedRequests } from './committed-requests.ts';
import { RequestOrder, type RequestOrderOptions } from './request-order.ts';
import { type Pipeline, runPipeline } from './request-pipeline.ts';
import type { RequestBacklog, RequestProgress } from './timeout-barrier.ts';

/** The stream is trimmed once per this many requests. */
const TRIM_INTERVAL = 256;

export class RequestReader<Tx> implements RequestProgress {
  readonly #options: RequestOrderOptions<Tx>;
  readonly #closing = new AbortController();
  readonly #order: RequestOrder<Tx>;
  readonly #committed: CommittedRequests<Tx>;
  readonly #running: Promise<void>;
  /** The requests up to this position of the journal are applied, refused or held. */
  #position = 0;

  constructor(options: RequestOrderOptions<Tx>) {
    this.#options = options;
    this.#committed = new CommittedRequests(options, this.#closing.signal);
    this.#order = new RequestOrder(options, {
      closing: this.#closing.signal,
      position: () => this.#position,
      restAfter: (error) => this.#restAfter(error),
    });
    this.#running = this.#run();
  }

  async close(): Promise<void> {
    this.#closing.abort(NO_LONGER_NEEDED);
    await this.#running;
    await this.#order.idle();
  }

  /**
   * Lists the sagas whose requests were committed before the call, and may not be applied yet: those
   * after the checkpoint, and those that are held. Resolves with undefined once the reader is closed.
   */
  backlog(): Promise<RequestBacklog | undefined> {
    return this.#untilDone(async () => {
      const atMs = await this.#committed.untilRelayed();
      const positions = await this.#committed.unhandled(this.#position);
      // No transaction has ever made a request, so none can be held either.
      if (positions === undefined) return { atMs, positions: new Map() };

      // A signal may still be held although its saga has started since.
      for (const { request, position } of await this.#order.held()) {
        positions.set(request.id, Math.max(position, positions.get(request.id) ?? 0));
      }
      return { atMs, positions };
    });
  }

  /** Waits until this worker or another has decided the requests of a saga up to a position. */
  untilApplied(id: string, position: number): Promise<true | undefined> {
    return this.#untilDone(async () => {
      await this.#order.untilDecided(id, position);
      return true as const;
    });
  }

  /** Repeats `attempt` while the journal fails. Resolves with undefined once the reader is closed. */
  async #untilDone<T>(attempt: () => Promise<T>): Promise<T | undefined> {
    while (!this.#closing.signal.aborted) {
      try {
        return await attempt();
      } catch (error) {
        await this.#restAfter(error);
      }
    }
    return undefined;
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) await this.#untilDone(() => this.#follow(signal));
  }

  async #restAfter(error: unknown): Promise<void> {
    const { clock, onError } = this.#options;
    const { signal } = this.#closing;
    if (signal.aborted) return;
    // A conflict or a removed record is no failure: another worker has moved the checkpoint, and may
    // have trimmed the stream. The pause lets that worker continue without competition.
    if (!isConflict(error) && !isRemoved(error)) onError(error);
    await Promise.allSettled([sleep(clock, RETRY_MS, signal)]);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { journal } = this.#options;
    this.#position = await journal.checkpoint(REQUEST_CATEGORY);
    await this.#order.resumeHeld();
    const pipeline: Pipeline = {
      pages: (reading) => requestsAfter(journal, this.#position, reading),
      handle: (lane, record) => {
        this.#committed.noteOrigins([record]);
        return this.#order.handle(lane, record);
      },
      checkpoint: (last, count) => this.#moveCheckpoint(last, count),
    };
    await runPipeline(pipeline, signal);
  }

  /** @param count the number of requests since the previous checkpoint */
  async #moveCheckpoint({ position: to, version }: JournalRecord, count: number): Promise<void> {
    const { journal } = this.#options;
    const from = this.#position;
    this.#position = to;
    await journal.moveCheckpoint(REQUEST_CATEGORY, { from, to, category: REQUEST_CATEGORY });
    // True if one of these requests has a version that is a multiple of the interval.
    if (version % TRIM_INTERVAL < count) {
      await journal.retain(requestStreamOf(journal), { fromVersion: version });
    }
  }
}
