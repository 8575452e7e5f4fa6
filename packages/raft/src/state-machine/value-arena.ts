/**
 * Holds the values that commands put, until the store has copied them. One buffer then serves batch
 * after batch. V8 counts each new buffer towards its next full collection, however briefly it lives.
 *
 * Invariant: a value keeps its bytes until the next `rewind`, and permanently if `pin` is called first.
 * Cost: retains about twice the values between two rewinds, and at most `MAX_BUFFER_BYTES`.
 */

const MIN_BUFFER_BYTES = 2 ** 12;
/** Equals `MAX_APPLY_BYTES` of core/apply.ts, so that the values of one batch usually fit. */
const MAX_BUFFER_BYTES = 2 ** 20;
/** A larger value gets a buffer of its own. */
const MAX_VALUE_BYTES = 2 ** 16;

export class ValueArena {
  #buffer = new ArrayBuffer(0);
  #used = 0;
  /** The bytes since the last `rewind`, including those in earlier buffers. */
  #demand = 0;
  #isPinned = false;
  readonly #isReused: boolean;

  /** @param isReused false if the store might keep a buffer; each value then gets its own */
  constructor(isReused = true) {
    this.#isReused = isReused;
  }

  /** The result must not reach a user, because it will be overwritten. */
  copy(value: Uint8Array): Uint8Array {
    const { length } = value;
    if (!this.#isReused || length > MAX_VALUE_BYTES) return new Uint8Array(value);
    this.#demand += length;
    if (this.#used + length > this.#buffer.byteLength) {
      const bytes = Math.min(Math.max(2 * this.#demand, MIN_BUFFER_BYTES), MAX_BUFFER_BYTES);
      this.#buffer = new ArrayBuffer(bytes);
      this.#used = 0;
      this.#isPinned = false;
    }
    const copy = new Uint8Array(this.#buffer, this.#used, length);
    copy.set(value);
    this.#used += length;
    return copy;
  }

  /** Keeps the current values for a reader whose end is unknown, such as a range or a snapshot. */
  pin(): void {
    this.#isPinned = true;
  }

  /** Lets later values overwrite the current ones, unless those are pinned. */
  rewind(): void {
    this.#demand = 0;
    if (!this.#isPinned) this.#used = 0;
  }
}
