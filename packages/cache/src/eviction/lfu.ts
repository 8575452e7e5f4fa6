/**
 * LFU: evicts the least frequently used entry, breaking ties by recency.
 *
 * Counts start at insertion and never age, so formerly popular entries linger. The default policy
 * handles that better. This exact LFU exists for comparison.
 *
 * One list holds all entries, ordered by count and then recency, with the victim at the tail. A map
 * gives the newest entry of each count, which is the insertion point. Cost: O(1).
 *
 * Source: Shah, Mitra, Matani, "An O(1) algorithm for implementing the LFU cache eviction scheme",
 * 2010.
 */
import { Lists } from './lists.ts';
import { Policy } from './policy.ts';

export class Lfu<K> extends Policy<K> {
  readonly #order = new Lists(1);
  readonly #counts: number[] = [];
  readonly #newest = new Map<number, number>();

  add(slot: number): void {
    this.#counts[slot] = 1;
    this.#order.putBefore(0, slot, this.#newest.get(1) ?? -1);
    this.#newest.set(1, slot);
  }

  hit(slot: number): void {
    const count = this.#counts[slot]!;
    const above = this.#newest.get(count + 1) ?? this.#newest.get(count)!;
    this.#leave(slot, count);
    if (above !== slot) {
      this.#order.remove(0, slot);
      this.#order.putBefore(0, slot, above);
    }
    this.#counts[slot] = count + 1;
    this.#newest.set(count + 1, slot);
  }

  victim(): number {
    return this.#order.last(0);
  }

  remove(slot: number): void {
    this.#leave(slot, this.#counts[slot]!);
    this.#order.remove(0, slot);
  }

  /** If `slot` is the newest entry with `count`, passes that role to the next older one. */
  #leave(slot: number, count: number): void {
    if (this.#newest.get(count) !== slot) return;
    const older = this.#order.after(slot);
    if (older >= 0 && this.#counts[older] === count) this.#newest.set(count, older);
    else this.#newest.delete(count);
  }
}
