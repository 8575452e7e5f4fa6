/**
 * The transaction passed to `with`. It hides the journal's reserved keys and is valid until `with`
 * returns.
 */
import { argument, bytes } from '@ds/internal';
import type { Bounds, Entry, Transaction } from '@ds/storage';
import { checkBounds, compareBytes, halfOpen } from '@ds/storage/internal';
import { isReservedKey, RESERVED_KEYS } from './keys.ts';

/** The store's key and value size limits. */
export interface DataLimits {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
}

/**
 * Calls `run` with a view of `all` that is restricted to the caller's keys.
 * @throws {TypeError} if `run` is asynchronous, because its changes would come after the commit
 */
export function withUserTransaction(
  all: Transaction,
  limits: DataLimits,
  run: (transaction: Transaction) => void,
): void {
  const data = new UserTransaction(all, limits);
  try {
    const result = run(data) as unknown;
    if (typeof (result as PromiseLike<unknown> | undefined)?.then !== 'function') return;
    // Later uses of the transaction throw. That rejection need not be reported a second time.
    (result as PromiseLike<unknown>).then(undefined, () => {});
    throw new TypeError(
      'append: with must be synchronous, got a promise; await before calling append',
    );
  } finally {
    data.end();
  }
}

class UserTransaction implements Transaction {
  readonly #all: Transaction;
  readonly #limits: DataLimits;
  #ended = false;

  constructor(all: Transaction, limits: DataLimits) {
    this.#all = all;
    this.#limits = limits;
  }

  end(): void {
    this.#ended = true;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#all.get(this.#checked(key));
  }

  put(key: Uint8Array, value: Uint8Array): void {
    const { maxValueBytes } = this.#limits;
    this.#checked(key);
    if (argument('put: the value', value, bytes).length > maxValueBytes) {
      throw new RangeError(`a value must have at most ${maxValueBytes} bytes, got ${value.length}`);
    }
    this.#all.put(key, value);
  }

  delete(key: Uint8Array): void {
    this.#all.delete(this.#checked(key));
  }

  *range(bounds: Bounds = {}): Iterable<Entry> {
    this.#checkAlive();
    checkBounds(bounds);
    const { reverse, limit = Number.POSITIVE_INFINITY } = bounds;
    const { lower, upper } = halfOpen(bounds);
    const { first, behind } = RESERVED_KEYS;
    // Scans the two ranges on either side of the reserved keys.
    const parts = [
      { gte: lower, lt: upper && compareBytes(upper, first) < 0 ? upper : first, reverse },
      { gte: lower && compareBytes(lower, behind) > 0 ? lower : behind, lt: upper, reverse },
    ];
    let left = limit;
    for (const part of reverse ? parts.reverse() : parts) {
      if (left <= 0) return;
      for (const entry of this.#all.range(part)) {
        yield entry;
        this.#checkAlive();
        left -= 1;
        if (left <= 0) return;
      }
    }
  }

  #checked(key: Uint8Array): Uint8Array {
    this.#checkAlive();
    const { maxKeyBytes } = this.#limits;
    const { length } = argument('a transaction: the key', key, bytes);
    if (length === 0 || length > maxKeyBytes) {
      throw new RangeError(`a key must have 1 to ${maxKeyBytes} bytes, got ${length}`);
    }
    if (isReservedKey(key))
      throw new RangeError('keys that start with 00 6a are reserved for the journal');
    return key;
  }

  #checkAlive(): void {
    if (this.#ended)
      throw new TypeError('the transaction ended when with returned; use it only inside with');
  }
}
