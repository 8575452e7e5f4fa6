/**
 * A FIFO queue whose entries can also be removed by key. All operations are O(1).
 *
 * A `Map` alone is not enough: finding its first entry skips all previously deleted ones, so
 * draining it from the front takes quadratic time.
 */
interface Link<V> {
  readonly value: V;
  previous: Link<V> | undefined;
  next: Link<V> | undefined;
}

export class KeyedQueue<K, V> {
  readonly #links = new Map<K, Link<V>>();
  #first: Link<V> | undefined;
  #last: Link<V> | undefined;

  get size(): number {
    return this.#links.size;
  }

  get first(): V | undefined {
    return this.#first?.value;
  }

  get(key: K): V | undefined {
    return this.#links.get(key)?.value;
  }

  /** The first entry that has another key. */
  firstExcept(key: K): V | undefined {
    return this.#first === this.#links.get(key) ? this.#first?.next?.value : this.first;
  }

  keys(): Iterable<K> {
    return this.#links.keys();
  }

  /** Appends an entry, replacing any with the same key. */
  push(key: K, value: V): void {
    this.delete(key);
    const link: Link<V> = { value, previous: this.#last, next: undefined };
    if (this.#last) this.#last.next = link;
    else this.#first = link;
    this.#last = link;
    this.#links.set(key, link);
  }

  delete(key: K): void {
    const link = this.#links.get(key);
    if (link === undefined) return;
    this.#links.delete(key);
    if (link.previous) link.previous.next = link.next;
    else this.#first = link.next;
    if (link.next) link.next.previous = link.previous;
    else this.#last = link.previous;
  }
}
