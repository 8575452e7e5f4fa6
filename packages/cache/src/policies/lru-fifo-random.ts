/** The policies that look at order alone: LRU, FIFO, and no order at all. */
import { Lists } from './lists.ts';
import { Policy, type PolicyContext } from './policy.ts';

/**
 * Least recently used goes first. The yardstick, and right where what was asked comes again soon.
 */
export class Lru<K> extends Policy<K> {
  readonly #order = new Lists(1);

  add(slot: number): void {
    this.#order.push(0, slot);
  }

  hit(slot: number): void {
    this.#order.toFront(0, slot);
  }

  victim(): number {
    return this.#order.last(0);
  }

  remove(slot: number): void {
    this.#order.remove(0, slot);
  }

  override replace(slot: number): void {
    this.#order.toFront(0, slot);
  }
}

/** First in, first out: a hit costs nothing. */
export class Fifo<K> extends Policy<K> {
  readonly #order = new Lists(1);

  add(slot: number): void {
    this.#order.push(0, slot);
  }

  hit(): void {}

  victim(): number {
    return this.#order.last(0);
  }

  remove(slot: number): void {
    this.#order.remove(0, slot);
  }

  override replace(slot: number): void {
    this.#order.toFront(0, slot);
  }
}

/** Anyone goes. Never good, and never as bad as LRU in a loop larger than the cache. */
export class Random<K> extends Policy<K> {
  readonly #slots: number[] = [];
  readonly #places: number[] = [];
  readonly #random: () => number;

  constructor({ random }: PolicyContext) {
    super();
    this.#random = random;
  }

  add(slot: number): void {
    this.#places[slot] = this.#slots.length;
    this.#slots.push(slot);
  }

  hit(): void {}

  victim(): number {
    return this.#slots[Math.floor(this.#random() * this.#slots.length)]!;
  }

  remove(slot: number): void {
    const place = this.#places[slot]!;
    const last = this.#slots.pop()!;
    if (last === slot) return;
    this.#slots[place] = last;
    this.#places[last] = place;
  }
}
