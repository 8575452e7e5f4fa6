/**
 * Caches keys whose bucket Redis reported as empty, so that repeated requests cause no round trips.
 *
 * Another process may refund tokens at any time, so an entry is trusted for at most one second.
 * Entries are evicted in FIFO order.
 */
const TRUSTED_MS = 1_000;

interface Denial {
  /** When the next token is due. */
  readonly tokenAtMs: number;
  readonly trustedUntilMs: number;
}

export class DenyCache {
  readonly #maxKeys: number;
  readonly #denials = new Map<string, Denial>();

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys;
  }

  /** Time until `key` has a token, or 0 if the server must be consulted. */
  emptyForMs(key: string, nowMs: number): number {
    if (this.#denials.size === 0) return 0;
    const denial = this.#denials.get(key);
    if (!denial || denial.trustedUntilMs <= nowMs) return 0;
    return Math.max(0, denial.tokenAtMs - nowMs);
  }

  /** @param askedAtMs when the denied request was sent */
  add(key: string, askedAtMs: number, emptyForMs: number): void {
    this.forget(key);
    const tokenAtMs = askedAtMs + emptyForMs;
    this.#denials.set(key, { tokenAtMs, trustedUntilMs: askedAtMs + TRUSTED_MS });
    for (const [oldest, { trustedUntilMs }] of this.#denials) {
      if (trustedUntilMs > askedAtMs && this.#denials.size <= this.#maxKeys) break;
      this.#denials.delete(oldest);
    }
  }

  forget(key: string): void {
    this.#denials.delete(key);
  }
}
