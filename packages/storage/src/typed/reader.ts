/** Typed views of a reader and of a transaction. They hold no state, and so are cheap to create. */
import { argument, object } from '@ds/internal';
import type { Bounds, Entry, EntryRange, Reader } from '../key-value-store.ts';
import type { Transaction } from '../transaction.ts';
import { decodeKey, encodeBounds, encodeKey, type Key, type TypedBounds } from './keys.ts';
import {
  decodeValue,
  type Encoding,
  encodeValue,
  encodingOf,
  type TypedOptions,
  type ValueOf,
} from './values.ts';

/** A decoded key and its value. */
export interface TypedEntry<V = unknown, K extends Key = Key> {
  /** The key. One of a single part is that part, not a tuple. */
  readonly key: K;
  /** The value, which the caller may modify. */
  readonly value: V;
}

/**
 * Entries in key order. Over an engine, `for await` yields to the event loop every few
 * milliseconds, and a plain `for` blocks the thread until it ends. Each loop starts a new scan.
 */
export interface TypedRange<V = unknown, K extends Key = Key>
  extends Iterable<TypedEntry<V, K>>,
    AsyncIterable<TypedEntry<V, K>> {}

/** Reads ordinary keys and values. The types `V` and `K` are not checked at run time. */
export class TypedReader<V = unknown, K extends Key = Key> {
  /** How the values are stored. */
  readonly encoding: Encoding;
  readonly #reader: Reader;

  /** @internal Use `typedReader`. */
  constructor(reader: Reader, encoding: Encoding) {
    this.#reader = reader;
    this.encoding = encoding;
  }

  /**
   * Returns the key's value, or `undefined`.
   * @throws {StorageError} `STORAGE_INVALID_KEY`, `STORAGE_WRONG_ENCODING`
   */
  get(key: K): V | undefined {
    const stored = this.#reader.get(encodeKey(key));
    return stored === undefined ? undefined : (decodeValue(this.encoding, stored) as V);
  }

  /**
   * Returns the entries within `bounds` in key order.
   * @throws {StorageError} `STORAGE_INVALID_RANGE`, and during the loop `STORAGE_WRONG_ENCODING`
   */
  range(bounds?: TypedBounds): TypedRange<V, K> {
    const { encoding } = this;
    // Decoding copies everything except a value that stays bytes.
    const encoded: Bounds = { ...encodeBounds(bounds), views: encoding !== 'bytes' };
    const entries = this.#reader.range(encoded);
    const decode = ({ key, value }: Entry): TypedEntry<V, K> => ({
      key: decodeKey(key) as K,
      value: decodeValue(encoding, value) as V,
    });
    return {
      *[Symbol.iterator]() {
        for (const entry of entries) yield decode(entry);
      },
      async *[Symbol.asyncIterator]() {
        for await (const entry of entries as EntryRange) yield decode(entry);
      },
    };
  }
}

/** Reads and writes ordinary keys and values in a transaction, for as long as that is valid. */
export class TypedTransaction<V = unknown, K extends Key = Key> extends TypedReader<V, K> {
  readonly #transaction: Transaction;

  /** @internal Use `typedTransaction`. */
  constructor(transaction: Transaction, encoding: Encoding) {
    super(transaction, encoding);
    this.#transaction = transaction;
  }

  /**
   * Sets a key, which later reads of this transaction see.
   * @throws {StorageError} `STORAGE_INVALID_KEY`, `STORAGE_INVALID_VALUE`
   */
  put(key: K, value: V): void {
    this.#transaction.put(encodeKey(key), encodeValue(this.encoding, value));
  }

  /** Deletes a key, if it is present. */
  delete(key: K): void {
    this.#transaction.delete(encodeKey(key));
  }
}

const READER = /* @__PURE__ */ object<Reader>('a store or a snapshot', 'get', 'range');
const TRANSACTION = /* @__PURE__ */ object<Transaction>(
  'a Transaction',
  'get',
  'range',
  'put',
  'delete',
);

/** Returns a typed view of anything that reads bytes, such as a snapshot or a read-only store. */
export function typedReader<V = unknown, K extends Key = Key, E extends Encoding = 'json'>(
  reader: Reader,
  options?: TypedOptions<E>,
): TypedReader<ValueOf<E, V>, K> {
  return new TypedReader(
    argument('typedReader: the reader', reader, READER),
    encodingOf('typedReader', options),
  );
}

/** Returns a typed view of a transaction, such as the one in which a state machine applies a command. */
export function typedTransaction<V = unknown, K extends Key = Key, E extends Encoding = 'json'>(
  transaction: Transaction,
  options?: TypedOptions<E>,
): TypedTransaction<ValueOf<E, V>, K> {
  argument('typedTransaction: the transaction', transaction, TRANSACTION);
  return new TypedTransaction(transaction, encodingOf('typedTransaction', options));
}
