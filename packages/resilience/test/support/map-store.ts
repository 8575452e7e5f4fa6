import type { IdempotencyStore } from '../../src/idempotency.ts';

/** An in-memory store without expiry. */
export class MapStore implements IdempotencyStore {
  readonly #values = new Map<string, string | undefined>();

  async get(key: string): Promise<string | undefined> {
    return this.#values.get(key);
  }

  async compareAndSet(key: string, expected?: string, next?: string): Promise<boolean> {
    if (this.#values.get(key) !== expected) return false;
    this.#values.set(key, next);
    return true;
  }
}
