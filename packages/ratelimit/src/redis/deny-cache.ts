/**
 * Caches keys whose bucket Redis reported as empty, so that repeated requests cause no round trips.
 *
 * Another process may refund tokens at any time, so an entry is trusted for at most one second.
 * Entries are dropped a generation at a time, because repeatedly deleting the first entry of a
 * `Map` takes quadratic time.
 */
const TRUSTED_MS = 1_000;

/** The state of a bucket that has denied a request. It does not depend on the limit of that request. */
export interface Denial {
  /** When the denied request was sent. */
  readonly askedAtMs: number;
  readonly debt: number;
  readonly pace: number;
}

export class DenyCache {
  readonly #maxKeys: number;
  #current = new Map<string, Denial>();
  #previous = new Map<string, Denial>();
  #rotateAtMs = Number.NEGATIVE_INFINITY;

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys;
  }

  /** Returns the key's latest denial, while it is trusted. */
  get(key: string, nowMs: number): Denial | undefined {
    if (this.#current.size + this.#previous.size === 0) return undefined;
    const denial = this.#current.get(key) ?? this.#previous.get(key);
    return denial && nowMs < denial.askedAtMs + TRUSTED_MS ? denial : undefined;
  }

  add(key: string, denial: Denial): void {
    const { askedAtMs } = denial;
    // Each of the two generations gets half of `maxKeys`.
    if (askedAtMs >= this.#rotateAtMs || 2 * this.#current.size >= this.#maxKeys) {
      this.#previous = this.#current;
      this.#current = new Map();
      this.#rotateAtMs = askedAtMs + TRUSTED_MS;
    }
    this.#current.set(key, denial);
  }

  forget(key: string): void {
    this.#current.delete(key);
    this.#previous.delete(key);
  }
}
