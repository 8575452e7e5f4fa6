/**
 * Releases resources in reverse order of acquisition.
 *
 * Invariant: each resource is closed exactly once, even if it is added after cleanup has begun,
 * because an interrupt can arrive while it is still opening.
 */
type Close = () => Promise<void> | void;

export class CleanupStack {
  readonly #closes: Close[] = [];
  #ended = false;

  /** Registers `close`, or runs it immediately if cleanup has begun. */
  async add(close: Close): Promise<void> {
    if (this.#ended) await close();
    else this.#closes.push(close);
  }

  async close(): Promise<void> {
    this.#ended = true;
    for (let close = this.#closes.pop(); close !== undefined; close = this.#closes.pop()) {
      await close();
    }
  }
}
