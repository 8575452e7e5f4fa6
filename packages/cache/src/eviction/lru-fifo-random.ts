/** The three baseline policies, which ignore frequency. */
import { Lists } from './lists.ts';
import { Policy, type PolicyContext } from './policy.ts';

/** Evicts the least recently used entry. Suits workloads with strong temporal locality. */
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

  override order(): number[] {
    return this.#order.fromLast(0);
  }

  override replace(slot: number): void {
    this.#order.toFront(0, slot);
  }
}

/** Evicts the oldest entry. A hit costs nothing. */
export class Fifo<K> extends Lru<K> {
  override hit(): void {}
}

/** Evicts a random entry. Mediocre in general, but beats LRU on a loop larger than the cache. */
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
