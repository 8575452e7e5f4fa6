/**
 * Starts and signals that commit with the caller's transaction.
 *
 * A transaction cannot append to a saga's history, because that needs the saga's state. So it appends
 * a *request* to one stream, and the workers apply the requests afterwards, in order for each saga.
 *
 * Every worker reads the requests from a shared checkpoint, so several may try to apply each. Only
 * one succeeds, because the outcome is appended together with a receipt (request-receipts.ts).
 *
 * A saga can refuse a request, as it can a direct call. The transaction has committed by then, so the
 * request is set aside in another stream, and reported.
 */
import { type Clock, sleep } from '@ds/clock';
import { type Validator, validator } from '@ds/internal';
import type { Journal, JournalRecord, StreamWrite } from '@ds/journal';
import { SagaError } from '../errors.ts';
import { isConflict } from '../journal-conflict.ts';
import { RETRY_MS } from './constants.ts';
import { laneOf, Receipts } from './request-receipts.ts';

/** The data of a request's record. It has `start`, `signal` or both. */
export interface SagaRequest {
  readonly id: string;
  readonly start?: {
    readonly saga: string;
    readonly version?: number;
    readonly input: unknown;
    readonly reuseId: boolean;
  };
  readonly signal?: { readonly name: string; readonly payload?: unknown };
}

/** The journal of a cluster has this method. */
interface JoinsTransactions {
  appendOnceIn?(
    transaction: object,
    writes: readonly StreamWrite[],
    order: { orderKey: string },
  ): Promise<unknown>;
}

const CATEGORY = 'saga-request';
const STREAM = `${CATEGORY}/all`;
const REFUSED = 'saga-refused/requests';
const MAX_REFUSED = 10_000;
/** The stream is trimmed once per this many requests. */
const TRIM_INTERVAL = 256;

export const transaction: Validator<object> = validator(
  "the tx of a cluster's store",
  (value) => typeof value === 'object' && value !== null,
);

export function joinsTransactions(journal: object): boolean {
  return (journal as JoinsTransactions).appendOnceIn !== undefined;
}

export async function appendRequest(
  journal: object,
  given: object,
  request: SagaRequest,
): Promise<void> {
  const { appendOnceIn } = journal as JoinsTransactions;
  if (appendOnceIn === undefined) {
    throw new TypeError(
      'transaction requires the sagas of a cluster, and the tx of one of its stores',
    );
  }
  // The copy has no undefined fields.
  const data = JSON.parse(JSON.stringify({ format: 1, ...request }));
  const writes = [{ stream: STREAM, records: [{ type: 'requested', data }] }];
  await appendOnceIn(given, writes, { orderKey: `${request.id}\0${CATEGORY}` });
}

export interface RequestReaderOptions<Tx> {
  readonly journal: Journal<Tx>;
  readonly clock: Clock;
  /** Appends `receipt` with the events of the request. Resolves to false if it causes none. */
  apply(request: SagaRequest, receipt: StreamWrite): Promise<boolean>;
  onError(error: unknown): void;
}

export class RequestReader<Tx> {
  readonly #options: RequestReaderOptions<Tx>;
  readonly #closing = new AbortController();
  readonly #receipts: Receipts<Tx>;
  readonly #running: Promise<void>;

  constructor(options: RequestReaderOptions<Tx>) {
    this.#options = options;
    this.#receipts = new Receipts(options.journal);
    this.#running = this.#run();
  }

  close(): Promise<void> {
    this.#closing.abort();
    return this.#running;
  }

  async #run(): Promise<void> {
    const { clock, onError } = this.#options;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        await this.#follow(signal);
      } catch (error) {
        if (signal.aborted) return;
        // Another worker has moved the checkpoint, and may have trimmed the stream. Leave it the lead.
        if (!isConflict(error) && Object(error).code !== 'JOURNAL_REMOVED') onError(error);
        await Promise.allSettled([sleep(clock, RETRY_MS, signal)]);
      }
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { journal } = this.#options;
    let from = await journal.checkpoint(CATEGORY);
    const after = from === 0 ? undefined : from;
    for await (const page of journal.read({ category: CATEGORY, after, follow: true, signal })) {
      await this.#applyAll(page);
      const { position: to, version } = page.at(-1)!;
      await journal.moveCheckpoint(CATEGORY, { from, to, category: CATEGORY });
      from = to;
      if (version % TRIM_INTERVAL < page.length)
        await journal.retain(STREAM, { fromVersion: version });
    }
  }

  /** The requests of different lanes are applied concurrently. */
  async #applyAll(page: readonly JournalRecord[]): Promise<void> {
    const last = new Map<string, Promise<void>>();
    for (const record of page) {
      if (record.type !== 'requested') continue;
      const lane = laneOf(Object(record.data).id);
      const earlier = last.get(lane) ?? Promise.resolve();
      last.set(
        lane,
        earlier.then(() => this.#applyOnce(lane, record)),
      );
    }
    await Promise.allSettled(last.values());
    await Promise.all(last.values());
  }

  async #applyOnce(lane: string, record: JournalRecord): Promise<void> {
    const apply = (receipt: StreamWrite): Promise<void> => this.#apply(record, receipt);
    for (;;) {
      this.#closing.signal.throwIfAborted();
      try {
        return await this.#receipts.once(lane, record.position, apply);
      } catch (error) {
        // Another worker has handled a request of this lane, and perhaps this one.
        if (!isConflict(error)) throw error;
      }
    }
  }

  async #apply({ data }: JournalRecord, receipt: StreamWrite): Promise<void> {
    const { journal, apply, onError } = this.#options;
    try {
      if (Object(data).format !== 1) throw new TypeError('the request has an unknown format');
      if (!(await apply(data as SagaRequest, receipt))) await journal.append([receipt]);
    } catch (error) {
      const isInvalid = error instanceof TypeError || error instanceof RangeError;
      if (!isInvalid && (!(error instanceof SagaError) || error.code === 'SAGA_CLOSED'))
        throw error;
      const reason = error.message;
      const records = [{ type: 'refused', data: { request: data, reason } }];
      await journal.append([{ stream: REFUSED, records }, receipt]);
      await journal.retain(REFUSED, { maxRecords: MAX_REFUSED });
      const message = `a request of a committed transaction was refused, and is kept in the stream '${REFUSED}': ${reason}`;
      console.warn(`@ds/saga: ${message}`);
      onError(new Error(message, { cause: error }));
    }
  }
}
