/**
 * Caches keys whose bucket Redis reported as empty, so that repeated requests cause no round trips.
 *
 * Another process may refund tokens at any time, so an entry is trusted for at most one second.
 * Entries are dropped a generation at a time, because repeatedly deleting the first entry of a
 * `Map` takes quadratic time.
 */
const TRUSTED_MS = 1_000;

interface Denial {
  /** When the next token is due. */
  readonly tokenAtMs: number;
  readonly trustedUntilMs: number;
}

export class DenyCache {
  readonly #maxKeys: number;
  #current = new Map<string, Denial>();
  #previous = new Map<string, Denial>();
  #rotateAtMs = Number.NEGATIVE_INFINITY;

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys;
  }

  /** Time until `key` has a token, or 0 if the server must be consulted. */
  emptyForMs(key: string, nowMs: number): number {
    if (this.#current.size + this.#previous.size === 0) return 0;
    const denial = this.#current.get(key) ?? this.#previous.get(key);
    if (!denial || denial.trustedUntilMs <= nowMs) return 0;
    return Math.max(0, denial.tokenAtMs - nowMs);
  }

  /** @param askedAtMs when the denied request was sent */
  add(key: string, askedAtMs: number, emptyForMs: number): void {
    // Each of the two generations gets half of `maxKeys`.
    if (askedAtMs >= this.#rotateAtMs || 2 * this.#current.size >= this.#maxKeys) {
      this.#previous = this.#current;
      this.#current = new Map();
      this.#rotateAtMs = askedAtMs + TRUSTED_MS;
    }
    const tokenAtMs = askedAtMs + emptyForMs;
    this.#current.set(key, { tokenAtMs, trustedUntilMs: askedAtMs + TRUSTED_MS });
  }

  forget(key: string): void {
    this.#current.delete(key);
    this.#previous.delete(key);
  }
}
