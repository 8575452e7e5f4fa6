/**
 * What `with` gets: the caller's keys, and none of the journal's. It lives until `with` returns.
 */
import { argument, bytes } from '@ds/internal';
import {
  type Bounds,
  checkBounds,
  compareBytes,
  type Entry,
  halfOpen,
  type Transaction,
} from '@ds/storage';
import { isReservedKey, RESERVED_KEYS } from './keys.ts';

/** The longest key and value that the store takes. */
export interface DataLimits {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
}

/**
 * Calls `run` with the caller's data in `all`.
 * @throws {TypeError} also when `run` is asynchronous: its changes would come after the commit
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
    // What it does from now on is refused, and need not be reported a second time.
    (result as PromiseLike<unknown>).then(undefined, () => {});
    throw new TypeError('append: with has to be synchronous, got a promise; await before append');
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
      throw new RangeError(`a value of ${value.length} bytes exceeds the limit, ${maxValueBytes}`);
    }
    this.#all.put(new Uint8Array(key), new Uint8Array(value));
  }

  delete(key: Uint8Array): void {
    this.#all.delete(new Uint8Array(this.#checked(key)));
  }

  *range(bounds: Bounds = {}): Iterable<Entry> {
    this.#checkAlive();
    checkBounds(bounds);
    const { reverse, limit = Number.POSITIVE_INFINITY } = bounds;
    const { lower, upper } = halfOpen(bounds);
    const { first, behind } = RESERVED_KEYS;
    // The journal's keys lie between the two.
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
      throw new RangeError(`a key has 1 to ${maxKeyBytes} bytes, got ${length}`);
    }
    if (isReservedKey(key))
      throw new RangeError('keys that begin with 00 6a are those of the journal');
    return key;
  }

  #checkAlive(): void {
    if (this.#ended) throw new TypeError('a transaction ends when with returns');
  }
}
