/** A function that remembers its answers, in a cache of its own. */
import { argument, callable } from '@ds/internal';
import { Cache } from './cache.ts';
import { KEY } from './loader.ts';
import type { CacheOptions } from './options.ts';

export interface MemoizeOptions<Args extends readonly unknown[], V>
  extends CacheOptions<unknown, V> {
  /** What makes two calls the same. @default the arguments, which then have to be one primitive */
  readonly key?: (...args: Args) => unknown;
}

export type Memoized<Args extends readonly unknown[], V> = ((...args: Args) => Promise<V>) & {
  readonly cache: Cache<unknown, V>;
};

/** Calls `work` once for calls that are the same, also while the first is still under way. */
export function memoize<Args extends readonly unknown[], V>(
  work: (...args: Args) => V | Promise<V>,
  options: MemoizeOptions<Args, V>,
): Memoized<Args, V> {
  argument('memoize: the function', work, callable);
  const { key = onlyPrimitive, ...rest } = options ?? {};
  argument('memoize: key', key, callable);
  const cache = new Cache<unknown, V>(rest);
  const memoized = async (...args: Args): Promise<V> => {
    const same = argument('memoize: what key returns', key(...args), KEY);
    // Then nothing would ever be found.
    if (typeof same === 'object' && same !== key(...args)) {
      throw new TypeError(
        'memoize: key makes a new object for each call, so no two are the same: join it to a string',
      );
    }
    return cache.fetch(same, () => work(...args));
  };
  return Object.assign(memoized, { cache });
}

/** The key of calls without an argument. */
const NOTHING = Symbol('no argument');

function onlyPrimitive(...args: readonly unknown[]): unknown {
  const [key = NOTHING] = args;
  const isObject = (typeof key === 'object' && key !== null) || typeof key === 'function';
  if (args.length <= 1 && !isObject) return key;
  throw new TypeError(
    'memoize: these arguments need the option `key`, which makes one value of them',
  );
}
