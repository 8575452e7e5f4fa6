/**
 * Keys that have no token by the word of the server, so that whoever goes on asking costs it
 * nothing.
 *
 * Another process may give a key something back at any time. So the server is asked again after a
 * second at the latest, and the shield forgets: entries leave in the order in which they came.
 */
const TRUSTED_MS = 1_000;

interface Refusal {
  /** When the next token comes. */
  readonly tokenAtMs: number;
  readonly trustedUntilMs: number;
}

export class Shield {
  readonly #maxKeys: number;
  readonly #refusals = new Map<string, Refusal>();

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys;
  }

  /** How long `key` has no token; 0 when the server has to be asked. */
  emptyForMs(key: string, nowMs: number): number {
    if (this.#refusals.size === 0) return 0;
    const refusal = this.#refusals.get(key);
    if (!refusal || refusal.trustedUntilMs <= nowMs) return 0;
    return Math.max(0, refusal.tokenAtMs - nowMs);
  }

  /** @param askedAtMs when the server was asked that has refused `key` */
  refused(key: string, askedAtMs: number, emptyForMs: number): void {
    this.forget(key);
    const tokenAtMs = askedAtMs + emptyForMs;
    this.#refusals.set(key, { tokenAtMs, trustedUntilMs: askedAtMs + TRUSTED_MS });
    for (const [oldest, { trustedUntilMs }] of this.#refusals) {
      if (trustedUntilMs > askedAtMs && this.#refusals.size <= this.#maxKeys) break;
      this.#refusals.delete(oldest);
    }
  }

  forget(key: string): void {
    this.#refusals.delete(key);
  }
}
