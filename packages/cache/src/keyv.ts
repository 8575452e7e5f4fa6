/**
 * Adapts a `Cache` or a `TieredCache` to the Keyv store interface.
 *
 * Unlike a plain `Map`, it is bounded and removes expired entries. Keyv serializes values, so
 * callers never share objects.
 *
 * Keyv 4 and 5 tell the store their namespace. Keyv 6 instead prefixes each key with `namespace::`,
 * and clears a namespace by deleting the keys that `iterator(namespace)` lists. A `TieredCache`
 * cannot list its keys, so it lists one that stands for them all.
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
const SEPARATOR = '::';
/** After a namespace of Keyv 6, the key whose deletion clears it. */
const ALL_KEYS = '::\0all keys';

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
  #wasToldNamespace = false;
  #hasWarned = false;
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
    this.#wasToldNamespace = true;
  }

  /** Resolves to the key's unexpired value, or undefined. */
  async get<Value>(key: string): Promise<Value | undefined> {
    const cache = this.#cache;
    const cacheKey = this.#cacheKey(key);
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
    const cache = this.#cache;
    const cacheKey = this.#cacheKey(key);
    if (typeof ttlMs === 'string') ttlMs = this.#parseTtl(ttlMs);
    if (typeof ttlMs === 'number' && ttlMs < 0) {
      await cache.delete(cacheKey);
      return true;
    }

    const isEndless = typeof ttlMs === 'number' && ttlMs > MAX_TTL_MS;
    const options = ttlMs ? { ttlMs: isEndless ? MAX_TTL_MS : ttlMs } : undefined;
    if (!isShared(cache)) return cache.set(cacheKey, value, options);
    const namespace = this.#isUnderKeyv6 ? namespaceOf(key) : this.#namespace;
    await cache.set(cacheKey, value, { ...options, tags: namespace ? [tagOf(namespace)] : [] });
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
    const cache = this.#cache;
    const cacheKey = this.#cacheKey(key);
    if (!isShared(cache)) return cache.delete(cacheKey);
    if (this.#isUnderKeyv6 && key === namespaceOf(key) + ALL_KEYS) {
      await cache.deleteTag(tagOf(namespaceOf(key)));
      return true;
    }
    // Both start in this call, so that the deletion keeps its place among the caller's writes.
    const [old] = await Promise.all([cache.getShared(cacheKey), cache.delete(cacheKey)]);
    return old !== undefined;
  }

  /** Returns whether any of the keys was present. Keyv 6 gets the answer for each key. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    argument('KeyvStore.deleteMany: the keys', keys, KEYS);
    const werePresent = await Promise.all(keys.map((key) => this.delete(key)));
    // The declared type must fit the store interface of Keyv 5.
    return this.#isUnderKeyv6 ? (werePresent as never) : werePresent.includes(true);
  }

  /** Deletes the keys in this namespace, or all keys if there is no namespace. */
  async clear(): Promise<void> {
    const cache = this.#cache;
    if (!this.#namespace) return cache.clear();
    if (isShared(cache)) return cache.deleteTag(tagOf(this.#namespace));
    for (const [key] of cache.entries()) {
      if (this.#keyvKey(key) !== undefined) cache.delete(key);
    }
  }

  /**
   * Iterates over the entries in this namespace.
   * @param namespace passed by Keyv
   * @throws {TypeError} on a `TieredCache`
   */
  async *iterator<Value>(namespace?: string): AsyncGenerator<[string, Value], void, undefined> {
    if (isShared(this.#cache)) {
      if (!this.#isUnderKeyv6 || namespaceOf(namespace + ALL_KEYS) !== namespace) {
        refuseListing();
      }
      // Keyv's `clear` reads only the key of an entry, and its `iterator` also reads the value.
      const entry: [string, Value] = [namespace + ALL_KEYS, undefined as Value];
      return yield Object.defineProperty(entry, 1, { get: refuseListing });
    }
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

  get #isUnderKeyv6(): boolean {
    return this.#owners > 0 && !this.#wasToldNamespace;
  }

  /** A TTL from the environment is text. Keyv hides a store's errors, so the first is also logged. */
  #parseTtl(ttl: string): number {
    if (!Number.isNaN(Number(ttl))) return Number(ttl);
    const error = new TypeError(`KeyvStore: ttl must be a number of ms, got '${ttl}'`);
    if (!this.#hasWarned) console.warn(`@ds/cache: ${error.message}`);
    this.#hasWarned = true;
    throw error;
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

function refuseListing(): never {
  throw new TypeError('KeyvStore: a TieredCache cannot list its keys');
}

/** A `TieredCache` cannot list a namespace's keys, so they all carry this tag. */
function tagOf(namespace: string): string {
  return `keyv:${namespace}`;
}

/** The namespace in a key of Keyv 6, or the empty string. */
function namespaceOf(key: string): string {
  return key.substring(0, key.indexOf(SEPARATOR));
}

function isShared(cache: Local | Shared): cache is Shared {
  return hasMethods(cache, 'getShared');
}
