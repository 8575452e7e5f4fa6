/**
 * A cache as the store of a `Keyv`, for libraries that ask for one.
 *
 * Unlike a plain `Map` it is bounded, and expired entries leave it by themselves. Keyv turns values
 * into text, so that whoever changes an object that it got changes nobody else's.
 */
import { argument, arrayOf, object, text } from '@ds/internal';
import type { Cache } from './cache.ts';

const KEYS = arrayOf(text);
const CACHE = object<Cache<string, unknown>>('a Cache', 'get', 'set', 'has', 'delete', 'entries');

/** Each `Keyv` needs one of its own; several with different namespaces may share one cache. */
export class KeyvStore {
  /** Keyv keeps its own notes here. */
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
   * Set by Keyv; its keys then begin with it and a colon. A second Keyv would set another, and
   * `clear` of the first would delete what the second has.
   */
  set namespace(namespace: string | undefined) {
    if (this.#namespace !== undefined && namespace !== this.#namespace) {
      throw new TypeError(
        `this KeyvStore is that of the namespace '${this.#namespace}': make one for each Keyv, ` +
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

  /** Keeps the value for `ttlMs`, or as long as the cache does. */
  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    return this.#cache.set(key, value, ttlMs ? { ttlMs } : undefined);
  }

  async has(key: string): Promise<boolean> {
    return this.#cache.has(key);
  }

  async delete(key: string): Promise<boolean> {
    return this.#cache.delete(key);
  }

  /** Whether any of them was there. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    argument('KeyvStore.deleteMany: the keys', keys, KEYS);
    return keys.map((key) => this.#cache.delete(key)).includes(true);
  }

  /** Deletes the keys of its namespace alone, or all when it has none. */
  async clear(): Promise<void> {
    if (this.#namespace === undefined) {
      this.#cache.clear();
      return;
    }
    const prefix = `${this.#namespace}:`;
    for (const [key] of this.#cache.entries()) if (key.startsWith(prefix)) this.#cache.delete(key);
  }

  /** Keyv listens for errors of its stores; this one has none. */
  on(): this {
    return this;
  }
}
