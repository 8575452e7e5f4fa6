/** Remembers for a minute that a key's response could not be stored, like Varnish's hit-for-miss. */
import type { Clock } from '@ds/clock';

const REMEMBERED_MS = 60_000;
const MAX_KEYS = 2_000;

export class UncacheableKeys {
  readonly #clock: Clock;
  /** The monotonic time at which each key is forgotten. */
  readonly #expiries = new Map<string, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  has(key: string): boolean {
    const expiresAtMs = this.#expiries.get(key);
    return expiresAtMs !== undefined && this.#clock.monotonic() < expiresAtMs;
  }

  add(key: string): void {
    if (this.#expiries.size >= MAX_KEYS) this.#expiries.clear();
    this.#expiries.set(key, this.#clock.monotonic() + REMEMBERED_MS);
  }

  delete(key: string): void {
    this.#expiries.delete(key);
  }
}
