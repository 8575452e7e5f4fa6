/**
 * Coalescing queue of changes that are waiting to be written to a database.
 *
 * Invariants:
 * - Only the latest change to a key is written. If an earlier one is in flight, the later one
 *   follows it, so changes to a key arrive in order.
 * - A change leaves the queue only when it is written or superseded.
 *
 * Pure, with no timers or promises. Cost: O(1) per change.
 */
import { deepCopy } from '@ds/internal';

/** A new value for a key. `undefined` means that the key was deleted. */
export interface Change<K, V> {
  /** The key that was set or deleted. */
  readonly key: K;
  /** The latest value, or undefined for a deletion. */
  readonly value: V | undefined;
}

/** A change with its sequence number. */
export interface Queued<K, V> extends Change<K, V> {
  readonly id: number;
  /** A copy of `value` taken at `set`, which the database receives. */
  readonly written: V | undefined;
}

/**
 * Strips the internal fields from a change, and copies its value. A `write` may convert a value in
 * place and then fail, and its retry must not convert that value a second time.
 */
export function plainChange<K, V>({ key, written }: Queued<K, V>): Change<K, V> {
  return { key, value: deepCopy(written) };
}

export class WriteQueue<K, V> {
  readonly #waiting = new Map<K, Queued<K, V>>();
  readonly #writing = new Map<K, Queued<K, V>>();

  /** Number of unwritten changes. */
  get size(): number {
    return this.#waiting.size + this.#writing.size;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** The latest unwritten change to `key`. */
  latest(key: K): Queued<K, V> | undefined {
    return this.#waiting.get(key) ?? this.#writing.get(key);
  }

  /** Enqueues a change, and returns the change that it supersedes. */
  add(change: Queued<K, V>): Queued<K, V> | undefined {
    const replaced = this.#waiting.get(change.key);
    this.#waiting.set(change.key, change);
    return replaced;
  }

  /** Starts a batch of up to `most` of the oldest changes. Only one batch may be in flight. */
  begin(most: number): readonly Queued<K, V>[] {
    for (const [key, change] of this.#waiting) {
      if (this.#writing.size >= most) break;
      this.#waiting.delete(key);
      this.#writing.set(key, change);
    }
    return [...this.#writing.values()];
  }

  /** Completes the batch in flight. */
  succeed(): void {
    this.#writing.clear();
  }

  /**
   * Requeues the failed batch at the tail, so that a change that always fails does not block
   * others. Returns the changes that were superseded meanwhile.
   */
  fail(): readonly Queued<K, V>[] {
    const replaced: Queued<K, V>[] = [];
    for (const [key, change] of this.#writing) {
      if (this.#waiting.has(key)) replaced.push(change);
      else this.#waiting.set(key, change);
    }
    this.#writing.clear();
    return replaced;
  }

  /** Whether all changes up to `id` are written or superseded. */
  isWrittenUpTo(id: number): boolean {
    for (const change of this) if (change.id <= id) return false;
    return true;
  }

  *[Symbol.iterator](): Generator<Queued<K, V>, void, undefined> {
    yield* this.#writing.values();
    yield* this.#waiting.values();
  }
}
