/**
 * The stores of a cluster that have ever carried a saga's request. A timeout waits for these stores
 * when they are unavailable, and for no others (workers/transaction-requests/committed-requests.ts).
 *
 * The list is in the journal, because it is needed when a store cannot be asked. A sender adds its
 * store before the transaction commits. That can fail, and a stored request may be older than the
 * list, so a worker also adds the store of each request that it reads.
 */
import type { Clock } from '@ds/clock';
import type { Journal } from '@ds/journal';

const STREAM = 'saga-receipt/stores';
/** The origin of a request that does not name its store. */
const ANY_STORE = '*';
/** A store stays writable while the journal is unavailable, so a sender waits only this long. */
const MAX_ADD_MS = 1_000;

export class RequestOrigins<Tx> {
  readonly #journal: Journal<Tx>;
  readonly #clock: Clock;
  readonly #onError: (error: unknown) => void;
  readonly #added = new Map<string, Promise<void>>();

  constructor(journal: Journal<Tx>, clock: Clock, onError: (error: unknown) => void) {
    this.#journal = journal;
    this.#clock = clock;
    this.#onError = onError;
  }

  /** Never rejects: a failure is reported, and the next call tries again. */
  add(origin: string = ANY_STORE): Promise<void> {
    if (!this.#added.has(origin)) this.#added.set(origin, this.#append(origin));
    return this.#added.get(origin)!;
  }

  #append(origin: string): Promise<void> {
    // The journal drops a record whose id the stream already has.
    const records = [{ type: 'store', id: origin, data: { format: 1 } }];
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(MAX_ADD_MS, resolve);
      void this.#journal
        .append([{ stream: STREAM, records }])
        .catch((error: unknown) => {
          this.#added.delete(origin);
          this.#onError(error);
        })
        .finally(() => {
          timer.cancel();
          resolve();
        });
    });
  }

  /** Arguments for `untilRelayed`, where undefined stands for all stores. */
  async read(): Promise<(string | undefined)[]> {
    const origins = new Set(this.#added.keys());
    for await (const page of this.#journal.read({ stream: STREAM })) {
      for (const { id } of page) origins.add(id!);
    }
    return origins.has(ANY_STORE) ? [undefined] : [...origins];
  }
}
