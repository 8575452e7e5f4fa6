/** Typed views of a `Kv`. Keys are strings. Closing a view closes the store. */
import { argument, jsonText, object, text } from '@ds/internal';
import { showKey } from './bytes.ts';
import { DECODING_LOSS, type LossOf, markLoss } from './decoding-loss.ts';
import { KvError } from './errors.ts';
import { isReservedKey, peekStored } from './intents/format.ts';
import type { Change, Entry, Input, Kv, Write } from './kv.ts';
import { anyKv } from './validate.ts';

/** Converts the values of a {@link codecKv} view. */
export interface Codec<V> {
  /** Returns the string or bytes to store. */
  encode(value: V): Input;
  /** Parses stored bytes, and should throw if they are invalid. */
  decode(bytes: Uint8Array): V;
}

/**
 * Under this symbol, a view's watch offers a second iterable for `@ds/index`. If a change cannot be
 * decoded, that iterable yields the `KvError` and continues, where the normal watch would end.
 */
const WITH_ERRORS = /* @__PURE__ */ Symbol.for('@ds/kv/watch-with-errors');

const utf8 = /* @__PURE__ */ new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Returns a view whose keys and values are strings, stored as UTF-8. Closing it closes the store.
 */
export function textKv(kv: Kv): Kv<string, string> {
  return view('textKv', kv, {
    encode: (value) => argument('the value', value, text),
    decode: (bytes) => utf8.decode(bytes),
  });
}

/**
 * Returns a view whose values are JSON data, stored as JSON text. A value that JSON would alter,
 * such as a `Date`, `Map` or `NaN`, is a `TypeError`. `T` is not checked at run time; use
 * {@link codecKv} with a schema for that. Closing the view closes the store.
 *
 * @example
 * ```ts
 * const users = jsonKv<{ name: string }>(kv);
 * await users.put('user/1', { name: 'Ada' });
 * ```
 */
export function jsonKv<T = unknown>(kv: Kv): Kv<T, string> {
  return view<T>('jsonKv', kv, {
    encode: (value) => jsonText('the value', value),
    decode: (bytes) => JSON.parse(utf8.decode(bytes)),
  });
}

/**
 * Returns a view whose values pass through `codec`. An exception in the codec becomes
 * `KV_INVALID_VALUE`. Every view returns keys as strings, and closing it closes the store.
 */
export function codecKv<V>(kv: Kv, codec: Codec<V>): Kv<V, string> {
  argument('codecKv: the codec', codec, object<Codec<V>>('an object', 'encode', 'decode'));
  const guarded: Codec<V> = {
    encode(value) {
      try {
        return codec.encode(value);
      } catch (cause) {
        const message =
          'the codec failed to encode the value, so nothing was written; see the cause';
        throw new KvError('KV_INVALID_VALUE', message, { cause });
      }
    },
    decode: (bytes) => codec.decode(bytes),
  };
  return view('codecKv', kv, guarded, Object(codec)[DECODING_LOSS]);
}

function view<V>(
  who: string,
  kv: Kv,
  { encode, decode }: Codec<V>,
  lossOf?: LossOf,
): Kv<V, string> {
  argument(`${who}: the store`, kv, anyKv);

  function decodeEntry({ key, value, version, siblings, expiresAtMs }: Entry): Entry<V, string> {
    try {
      const entry = { key: utf8.decode(key), value: decode(value), version };
      if (expiresAtMs !== undefined) return { ...entry, expiresAtMs };
      return siblings ? { ...entry, siblings: siblings.map(decode) } : entry;
    } catch (cause) {
      throw undecodable({ key, value, version }, cause);
    }
  }

  function decodeChange(change: Change): Change<V, string> {
    if (change.type === 'put') return { type: 'put', ...decodeEntry(change) };
    if (change.type !== 'delete') return change;
    try {
      return { type: 'delete', key: utf8.decode(change.key) };
    } catch (cause) {
      throw undecodable(change, cause);
    }
  }

  function changeOrError(change: Change): Change<V, string> | KvError {
    try {
      return decodeChange(change);
    } catch (error) {
      return error as KvError;
    }
  }

  const encodeWrite = (write: Write<unknown>): Write =>
    write?.type === 'put' ? { ...write, value: encode(write.value as V) } : write;

  return {
    guarantees: kv.guarantees,
    async get(key, options) {
      const entry = await kv.get(key, options);
      if (entry === undefined) return undefined;
      const decoded = decodeEntry(entry);
      if (lossOf) markLoss(decoded, entry.siblings ?? [entry.value], lossOf);
      return decoded;
    },
    async range(bounds, options) {
      const { entries, more } = await kv.range(bounds, options);
      return { entries: entries.map(decodeEntry), more };
    },
    put: async (key, value, options) => kv.put(key, encode(value as V), options),
    delete: (key, options) => kv.delete(key, options),
    // The store reports a batch that is not an array.
    batch: async (writes, options) =>
      kv.batch(Array.isArray(writes) ? writes.map(encodeWrite) : (writes as Write[]), options),
    watch(prefix, options) {
      const changes = kv.watch(prefix, options);
      return {
        ...mapChanges(changes, decodeChange),
        [WITH_ERRORS]: mapChanges(changes, changeOrError),
      };
    },
    health: async (options) => (await kv.health?.(options)) ?? {},
    close: () => kv.close(),
    [Symbol.asyncDispose]: () => kv.close(),
  };
}

/** Not a generator, because `return` must reach the source while a `next` is waiting. */
function mapChanges<T>(
  source: AsyncIterable<Change>,
  map: (change: Change) => T,
): AsyncIterable<T> {
  return {
    [Symbol.asyncIterator]() {
      const iterator = source[Symbol.asyncIterator]();
      return {
        async next() {
          const step = await iterator.next();
          try {
            return step.done ? step : { done: false, value: map(step.value) };
          } catch (error) {
            await iterator.return?.();
            throw error;
          }
        },
        async return() {
          await iterator.return?.();
          return { done: true, value: undefined };
        },
      };
    },
  };
}

function undecodable(
  { key, value, version }: Pick<Entry, 'key'> & Partial<Entry>,
  cause: unknown,
): KvError {
  const isOfTransaction = isReservedKey(key) || (value && peekStored(key, value).type !== 'value');
  const message = isOfTransaction
    ? `the key ${showKey(key)} holds the state of a transaction instead of a value; leave it unchanged, and read through the transactions' kv or run()`
    : `cannot decode the entry of key ${showKey(key)}; read it without the view, or overwrite it`;
  return new KvError('KV_INVALID_VALUE', message, { key, version, cause });
}
