/** Memoization of a function in a dedicated cache. */
import { argument, callable } from '@ds/internal';
import { Cache } from './cache.ts';
import { KEY } from './loader.ts';
import type { CacheOptions } from './options.ts';

export interface MemoizeOptions<Args extends readonly unknown[], V>
  extends CacheOptions<unknown, V> {
  /**
   * Derives the cache key from the arguments. @default the only argument, which must be a primitive
   */
  readonly key?: (...args: Args) => unknown;
}

export type Memoized<Args extends readonly unknown[], V> = ((...args: Args) => Promise<V>) & {
  readonly cache: Cache<unknown, V>;
};

/**
 * Wraps `work` so that calls with the same key, including concurrent ones, share one result.
 * `work` and `key` receive the `this` of the call, which is not part of the default key.
 */
export function memoize<Args extends readonly unknown[], V>(
  work: (...args: Args) => V | Promise<V>,
  options: MemoizeOptions<Args, V>,
): Memoized<Args, V> {
  argument('memoize: the function', work, callable);
  const { key = onlyPrimitive, ...rest } = options ?? {};
  argument('memoize: key', key, callable);
  const cache = new Cache<unknown, V>(rest);
  const memoized = async function (this: unknown, ...args: Args): Promise<V> {
    const same = argument('memoize: the result of key()', key.call(this, ...args), KEY);
    // A fresh object per call would never hit.
    if (typeof same === 'object' && same !== key.call(this, ...args)) {
      throw new TypeError(
        'memoize: key() returns a new object for each call, so no call would hit: return a string',
      );
    }
    return cache.fetch(same, () => work.call(this, ...args));
  };
  return Object.assign(memoized, { cache });
}

/** The key of calls without an argument. */
const NOTHING = Symbol('no argument');

function onlyPrimitive(...args: readonly unknown[]): unknown {
  const [key = NOTHING] = args;
  const isObject = (typeof key === 'object' && key !== null) || typeof key === 'function';
  if (args.length <= 1 && !isObject) return key;
  throw new TypeError('memoize: object arguments and multiple arguments need the option `key`');
}
