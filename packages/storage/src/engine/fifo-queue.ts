/**
 * First come, first served. An array's own `shift` moves all that are left once they are many: with
 * 200,000 it takes 0.3 ms, and to serve them all it would stop the program for a minute.
 *
 * Cost: O(1) for each, since the places that are left empty go when they are half of all.
 */
export class FifoQueue<T> {
  #places: (T | undefined)[] = [];
  #first = 0;

  get length(): number {
    return this.#places.length - this.#first;
  }

  push(item: T): void {
    this.#places.push(item);
  }

  shift(): T | undefined {
    if (this.length === 0) return undefined;
    const item = this.#places[this.#first];
    this.#places[this.#first] = undefined;
    this.#first += 1;
    if (this.#first * 2 >= this.#places.length) this.#places = this.takeAll() as T[];
    return item;
  }

  /** Empties the line. */
  takeAll(): T[] {
    const all = this.#places.slice(this.#first) as T[];
    this.#places = [];
    this.#first = 0;
    return all;
  }
}
