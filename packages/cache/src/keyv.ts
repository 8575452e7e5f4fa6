/**
 * Adapts a `Cache` to the Keyv store interface.
 *
 * Unlike a plain `Map`, it is bounded and removes expired entries. Keyv serializes values, so
 * callers never share objects.
 */
import { argument, arrayOf, object, text } from '@ds/internal';
import type { Cache } from './cache.ts';

const KEYS = arrayOf(text);
const CACHE = object<Cache<string, unknown>>('a Cache', 'get', 'set', 'has', 'delete', 'entries');

/** Create one store per `Keyv`. Stores with different namespaces may share a cache. */
export class KeyvStore {
  /** Required by Keyv, which stores its options here. */
  readonly opts: Record<string, unknown> = {};
  #namespace: string | undefined;
  readonly #cache: Cache<string, unknown>;

  constructor(cache: Cache<string, unknown>) {
    this.#cache = argument('KeyvStore: the cache', cache, CACHE);
  }

  get namespace(): string | undefined {
    return this.#namespace;
  }

  /**
   * Set by Keyv, which prefixes keys with `namespace:`. It cannot change: if two Keyv instances
   * shared the store, `clear` on the first would delete the keys of the second.
   */
  set namespace(namespace: string | undefined) {
    if (this.#namespace !== undefined && namespace !== this.#namespace) {
      throw new TypeError(
        `this KeyvStore belongs to the namespace '${this.#namespace}': make one for each Keyv; ` +
          'they may share a cache',
      );
    }
    this.#namespace = namespace;
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    return this.#cache.get(key) as Value | undefined;
  }

  async getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]> {
    argument('KeyvStore.getMany: the keys', keys, KEYS);
    return keys.map((key) => this.#cache.get(key) as Value | undefined);
  }

  /** Stores the value for `ttlMs`, or for the cache's default TTL. */
  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    return this.#cache.set(key, value, ttlMs ? { ttlMs } : undefined);
  }

  async has(key: string): Promise<boolean> {
    return this.#cache.has(key);
  }

  async delete(key: string): Promise<boolean> {
    return this.#cache.delete(key);
  }

  /** Returns whether any of the keys was present. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    argument('KeyvStore.deleteMany: the keys', keys, KEYS);
    return keys.map((key) => this.#cache.delete(key)).includes(true);
  }

  /** Deletes the keys in this namespace, or all keys if there is no namespace. */
  async clear(): Promise<void> {
    if (this.#namespace === undefined) {
      this.#cache.clear();
      return;
    }
    const prefix = `${this.#namespace}:`;
    for (const [key] of this.#cache.entries()) if (key.startsWith(prefix)) this.#cache.delete(key);
  }

  /** Keyv subscribes to store errors. This store emits none. */
  on(): this {
    return this;
  }
}
