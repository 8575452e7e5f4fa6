/**
 * Adapts a `Cache` or a `TieredCache` to the Keyv store interface.
 *
 * Unlike a plain `Map`, it is bounded and removes expired entries. Keyv serializes values, so
 * callers never share objects.
 */
import { anyOf, argument, arrayOf, hasMethods, object, text } from '@ds/internal';
import type { Cache } from './cache.ts';
import type { TieredCache } from './redis/tiered-cache.ts';

type Local = Cache<string, unknown>;
type Shared = TieredCache<unknown>;

const KEYS = arrayOf(text);
const CACHE = anyOf<Local | Shared>(
  'a Cache or a TieredCache',
  object<Local>('a Cache', 'get', 'set', 'has', 'delete', 'entries'),
  object<Shared>('a TieredCache', 'getShared', 'set', 'delete', 'deleteTag'),
);
/** A century stands for a TTL of `Infinity`, because Redis needs a time that it can represent. */
const MAX_TTL_MS = 100 * 365 * 86_400_000;

/**
 * A store for Keyv, and so for cache-manager and NestJS, on a {@link Cache} or a `TieredCache`.
 * Create one store per `Keyv`. Stores may share a cache, and their namespaces stay apart, also with
 * `useKeyPrefix: false`. The namespace may be set later.
 *
 * On a `TieredCache`, what one process sets, the others get. That store has no iterator.
 *
 * @example
 * ```ts
 * const keyv = new Keyv({ store: new KeyvStore(new Cache({ maxEntries: 10_000 })) });
 * ```
 */
export class KeyvStore {
  /** Keyv offers `iterator()` only for stores that name one of the dialects that it knows. */
  readonly opts: Record<string, unknown>;
  /** Number of Keyv instances that were given this store. */
  #owners = 0;
  #namespace: string | undefined;
  readonly #cache: Local | Shared;

  constructor(cache: Cache<string, unknown> | TieredCache<unknown>) {
    this.#cache = argument('KeyvStore: the cache', cache, CACHE);
    this.opts = isShared(this.#cache) ? { dialect: 'tiered', url: '' } : { dialect: 'redis' };
  }

  get namespace(): string | undefined {
    return this.#namespace;
  }

  /**
   * Set by Keyv. It cannot change once two Keyv instances share the store, because `clear` on the
   * first would delete the keys of the second.
   */
  set namespace(namespace: string | undefined) {
    if (this.#owners > 1 && this.#namespace !== undefined && namespace !== this.#namespace) {
      throw new TypeError(
        `this KeyvStore belongs to the namespace '${this.#namespace}': make one for each Keyv; ` +
          'they may share a cache',
      );
    }
    this.#namespace = namespace;
  }

  /** Resolves to the key's unexpired value, or undefined. */
  async get<Value>(key: string): Promise<Value | undefined> {
    const [cache, cacheKey] = [this.#cache, this.#cacheKey(key)];
    return (isShared(cache) ? await cache.getShared(cacheKey) : cache.get(cacheKey)) as
      | Value
      | undefined;
  }

  /** Like {@link get}, for each key in order. */
  async getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]> {
    argument('KeyvStore.getMany: the keys', keys, KEYS);
    return Promise.all(keys.map((key) => this.get<Value>(key)));
  }

  /** Stores the value for `ttlMs`, or for the cache's default TTL. A negative TTL deletes it. */
  async set(key: string, value: unknown, ttlMs?: number): Promise<boolean> {
    const [cache, cacheKey] = [this.#cache, this.#cacheKey(key)];
    if (typeof ttlMs === 'number' && ttlMs < 0) {
      await cache.delete(cacheKey);
      return true;
    }
    const isEndless = typeof ttlMs === 'number' && ttlMs > MAX_TTL_MS;
    const options = ttlMs ? { ttlMs: isEndless ? MAX_TTL_MS : ttlMs } : undefined;
    if (!isShared(cache)) return cache.set(cacheKey, value, options);
    await cache.set(cacheKey, value, { ...options, tags: this.#namespace ? [this.#tag] : [] });
    return true;
  }

  // There is no `setMany`, so that Keyv calls `set` for each entry. Most versions from 5.3.0 to 5.5.0
  // would pass it keys without their prefix, which no `get` finds.

  /** Whether the key has an unexpired value. */
  async has(key: string): Promise<boolean> {
    if (isShared(this.#cache)) return (await this.get(key)) !== undefined;
    return this.#cache.has(this.#cacheKey(key));
  }

  /** Like {@link has}, for each key in order. */
  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    argument('KeyvStore.hasMany: the keys', keys, KEYS);
    return Promise.all(keys.map((key) => this.has(key)));
  }

  /** Deletes the key, and resolves to whether it was present. */
  async delete(key: string): Promise<boolean> {
    const [cache, cacheKey] = [this.#cache, this.#cacheKey(key)];
    if (!isShared(cache)) return cache.delete(cacheKey);
    // Both start in this call, so that the deletion keeps its place among the caller's writes.
    const [old] = await Promise.all([cache.getShared(cacheKey), cache.delete(cacheKey)]);
    return old !== undefined;
  }

  /** Returns whether any of the keys was present. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    argument('KeyvStore.deleteMany: the keys', keys, KEYS);
    return (await Promise.all(keys.map((key) => this.delete(key)))).includes(true);
  }

  /** Deletes the keys in this namespace, or all keys if there is no namespace. */
  async clear(): Promise<void> {
    const cache = this.#cache;
    if (!this.#namespace) return cache.clear();
    if (isShared(cache)) return cache.deleteTag(this.#tag);
    for (const [key] of cache.entries()) {
      if (this.#keyvKey(key) !== undefined) cache.delete(key);
    }
  }

  /**
   * Iterates over the entries in this namespace.
   * @throws {TypeError} on a `TieredCache`
   */
  async *iterator<Value>(): AsyncGenerator<[string, Value], void, undefined> {
    if (isShared(this.#cache)) throw new TypeError('KeyvStore: a TieredCache cannot list its keys');
    for (const [cacheKey, value] of this.#cache.entries()) {
      const key = this.#keyvKey(cacheKey);
      if (key !== undefined) yield [key, value as Value];
    }
  }

  /** Each Keyv subscribes to the errors of its store once. This store emits none. */
  on(): this {
    this.#owners += 1;
    return this;
  }

  /** A `TieredCache` cannot list a namespace's keys, so they all carry this tag. */
  get #tag(): string {
    return `keyv:${this.#namespace}`;
  }

  /**
   * Keyv's own prefix keeps namespaces apart, unless it is disabled (`useKeyPrefix: false`) or
   * ambiguous (`a` and `a:b`). Such keys get the quoted namespace as a prefix.
   */
  #cacheKey(key: string): string {
    if (!this.#namespace || this.#hasPrefix(key)) return key;
    return JSON.stringify(this.#namespace) + key;
  }

  /** The inverse of `#cacheKey`, or `undefined` for a key outside this namespace. */
  #keyvKey(key: unknown): string | undefined {
    if (typeof key !== 'string') return undefined;
    if (!this.#namespace || this.#hasPrefix(key)) return key;
    const quoted = JSON.stringify(this.#namespace);
    return key.startsWith(quoted) ? key.slice(quoted.length) : undefined;
  }

  #hasPrefix(key: unknown): boolean {
    const namespace = this.#namespace!;
    return typeof key === 'string' && key.startsWith(`${namespace}:`) && !namespace.includes(':');
  }
}

function isShared(cache: Local | Shared): cache is Shared {
  return hasMethods(cache, 'getShared');
}
