/**
 * Pages that come from another process. A generator would not do: its `return` waits until the page
 * that was asked for has come, and a follower may wait for that for ever.
 */
import { assertArgument, offAbort, onAbort, orAborted } from '@ds/internal';
import type { JournalRecord } from './journal.ts';

export type Page = readonly JournalRecord[];

/** Gives the next page, `undefined` at the end; gives up waiting when `ending` is aborted. */
export type NextPage = (ending: AbortSignal) => Promise<Page | undefined>;

const RETURNED = new Error('the reader has returned');

export class Pages implements AsyncIterableIterator<Page> {
  readonly #next: NextPage;
  readonly #signal: AbortSignal | undefined;
  readonly #onEnd: (pages: Pages) => void;
  readonly #ending = new AbortController();
  #last: Promise<unknown> = Promise.resolve();

  /** @param signal the reader's own */
  constructor(next: NextPage, signal: AbortSignal | undefined, onEnd: (pages: Pages) => void) {
    this.#next = next;
    this.#signal = signal;
    this.#onEnd = onEnd;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Ends the reading; a reader that waits gets `reason`. */
  end(reason: unknown): void {
    this.#ending.abort(reason);
    this.#onEnd(this);
  }

  /** Who asks again before a page has come gets the one behind it, as from a generator. */
  next(): Promise<IteratorResult<Page>> {
    const result = this.#last.then(() => this.#step());
    // Not the result itself, or who waits would hold the page before.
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
      // After an error there is nothing more, as with a generator.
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
 * Single records from the pages that `read` gives. Costs half a microsecond for each, since every
 * step of a `for await` does: where that counts, loop over the pages.
 */
export async function* eachRecord(
  pages: AsyncIterable<readonly JournalRecord[]>,
): AsyncGenerator<JournalRecord, void, undefined> {
  assertArgument(pages?.[Symbol.asyncIterator], 'eachRecord takes what journal.read gives');
  for await (const page of pages) yield* page;
}
