/**
 * An async iterator over pages of records that come from a database or another process. It is not
 * written as a generator, because a generator's `return` waits for the pending page. In a live read
 * that page may never arrive, and the caller could not stop reading.
 */
import { assertArgument, offAbort, onAbort, orAborted } from '@ds/internal';
import type { JournalRecord } from './journal.ts';

export type Page = readonly JournalRecord[];

/** Returns the next page, or `undefined` at the end. Stops waiting when `ending` aborts. */
export type NextPage = (ending: AbortSignal) => Promise<Page | undefined>;

const RETURNED = new Error('the reader has returned');

export class Pages implements AsyncIterableIterator<Page> {
  readonly #next: NextPage;
  readonly #signal: AbortSignal | undefined;
  readonly #onEnd: (pages: Pages) => void;
  readonly #ending = new AbortController();
  #last: Promise<unknown> = Promise.resolve();

  /** @param signal the caller's abort signal */
  constructor(next: NextPage, signal: AbortSignal | undefined, onEnd: (pages: Pages) => void) {
    this.#next = next;
    this.#signal = signal;
    this.#onEnd = onEnd;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Ends the read. A waiting reader is rejected with `reason`. */
  end(reason: unknown): void {
    this.#ending.abort(reason);
    this.#onEnd(this);
  }

  /** Concurrent calls are queued and get consecutive pages, as with a generator. */
  next(): Promise<IteratorResult<Page>> {
    const result = this.#last.then(() => this.#step());
    // Remember only that the call has ended, and not its result. Otherwise a reader that waits for
    // new records would keep its previous page in memory.
    const ended = (): void => {};
    this.#last = result.then(ended, ended);
    return result;
  }

  async #step(): Promise<IteratorResult<Page>> {
    const ending = this.#ending.signal;
    const abort = (): void => this.end(this.#signal!.reason);
    try {
      if (this.#signal?.aborted) abort();
      onAbort(this.#signal, abort);
      ending.throwIfAborted();
      const page = await orAborted(this.#next(ending), ending);
      ending.throwIfAborted();
      if (page !== undefined) return { done: false, value: page };
      this.end(RETURNED);
    } catch (error) {
      // An error ends the iteration, as with a generator.
      this.end(RETURNED);
      if (error !== RETURNED) throw error;
    } finally {
      offAbort(this.#signal, abort);
    }
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<Page>> {
    this.end(RETURNED);
    return { done: true, value: undefined };
  }
}

/**
 * Flattens the pages of `read` into records. Each `for await` step costs about 0.5 µs, so loop over
 * the pages directly on hot paths.
 */
export async function* eachRecord(
  pages: AsyncIterable<readonly JournalRecord[]>,
): AsyncGenerator<JournalRecord, void, undefined> {
  assertArgument(
    pages?.[Symbol.asyncIterator],
    'eachRecord: the argument must be the result of journal.read',
  );
  for await (const page of pages) yield* page;
}
