/** The output and data changes that one handler call requests, collected for its commit. */
import { argument, asContext, callable, object } from '@ds/internal';
import type { NewRecord, StreamWrite } from '@ds/journal';

/** Lets a handler add effects that commit atomically with the batch's offset. */
export interface ConsumeContext<Tx> {
  /** Aborts when the partition is revoked or the call times out. The batch then does not commit. */
  readonly signal: AbortSignal;
  /**
   * Adds messages for a topic, or an array of `{ data }` jobs for a queue, to the commit. A target
   * that was opened on another `Journal` object fails the batch.
   */
  publish<Items>(
    target: { readonly journal?: object; writes(items: Items): readonly StreamWrite[] },
    items: Items,
  ): void;
  /**
   * Changes the caller's data in the commit, as the `with` option of `Journal.append` does. Remote
   * and replicated journals do not support it.
   */
  with(change: (tx: Tx) => unknown): void;
}

const TARGET = /* @__PURE__ */ object<{ writes(): unknown }>('a topic or queue', 'writes');

export class Effects<Tx> {
  readonly context: ConsumeContext<Tx>;
  /** Why the `with` callbacks rolled the commit back, or will do so when they return. */
  failure: { readonly cause: unknown } | undefined;
  /** Defined while an asynchronous `with` callback is running. Never rejects. */
  running: Promise<void> | undefined;
  readonly #output = new Map<string, NewRecord[]>();
  readonly #changes: ((tx: Tx) => unknown)[] = [];
  #isSealed = false;

  constructor(signal: AbortSignal, journal: { readonly store?: unknown }) {
    const assertActive = (method: string): void => {
      if (!this.#isSealed) return;
      signal.throwIfAborted();
      throw new TypeError(`${method} was called after the handler returned; await the work first`);
    };
    this.context = asContext<ConsumeContext<Tx>>({
      signal,
      publish: (target, items) => {
        assertActive('publish');
        argument('publish: the target', target, TARGET);
        if ((target.journal ?? journal) !== journal) {
          throw new TypeError(
            'publish: the target is on another journal; open it on this broker, or call its own methods',
          );
        }
        for (const { stream, records } of target.writes(items)) {
          const merged = this.#output.getOrInsertComputed(stream, () => []);
          for (const record of records) merged.push(record);
        }
      },
      with: (change) => {
        assertActive('with');
        argument('with: the change', change, callable);
        if (journal.store === null) {
          throw new TypeError('with is not supported by this journal; publish to a topic instead');
        }
        this.#changes.push(change);
      },
    });
  }

  /** Makes later calls of the context throw. */
  seal(): void {
    this.#isSealed = true;
  }

  writes(): StreamWrite[] {
    return [...this.#output].map(([stream, records]) => ({ stream, records }));
  }

  /** Combines the `with` callbacks. It is synchronous if they all are, as embedded journals need. */
  change(): ((tx: Tx) => unknown) | undefined {
    if (this.#changes.length === 0) return undefined;
    const fail = (cause: unknown): never => {
      this.failure = { cause };
      throw cause;
    };
    return (tx) => {
      let pending: Promise<unknown> | undefined;
      try {
        for (const change of this.#changes) {
          const result = pending ? pending.then(() => change(tx)) : change(tx);
          const isAsync = typeof (result as PromiseLike<unknown> | undefined)?.then === 'function';
          if (isAsync) pending = Promise.resolve(result);
        }
      } catch (error) {
        fail(error);
      }
      if (pending === undefined) return undefined;
      const ended = (): void => {
        this.running = undefined;
      };
      this.running = pending.then(ended, ended);
      return pending.then(() => this.failure && fail(this.failure.cause), fail);
    };
  }

  /**
   * Marks a running `with` callback as failed, so that its transaction rolls back when it returns.
   * Rolling back now would return the connection to its pool while the callback still uses it, and
   * the callback's next statement would then commit on its own.
   */
  cancel(cause: unknown): void {
    if (this.running) this.failure ??= { cause };
  }
}
