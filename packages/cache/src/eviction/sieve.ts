/**
 * SIEVE: FIFO in which an entry that was hit is skipped once.
 *
 * A hand moves from the oldest entry to the newest, clears visited bits, and evicts the first
 * unvisited entry. Entries never move, so a hit writes one byte.
 *
 * Source: Zhang and others, "SIEVE is Simpler than LRU", NSDI 2024.
 */

import { grown } from '@ds/internal';
import { Lists } from './lists.ts';
import { Policy } from './policy.ts';

export class Sieve<K> extends Policy<K> {
  readonly #order = new Lists(1);
  #visited = new Uint8Array(64);
  /** The slot at which the next scan starts, or -1 for the oldest entry. */
  #hand = -1;

  add(slot: number): void {
    if (slot >= this.#visited.length) this.#visited = grown(this.#visited, slot * 2);
    this.#visited[slot] = 0;
    this.#order.push(0, slot);
  }

  hit(slot: number): void {
    this.#visited[slot] = 1;
  }

  victim(): number {
    let slot = this.#hand < 0 ? this.#order.last(0) : this.#hand;
    while (this.#visited[slot] === 1) {
      this.#visited[slot] = 0;
      slot = this.#order.before(slot);
      if (slot < 0) slot = this.#order.last(0);
    }
    this.#hand = slot;
    return slot;
  }

  remove(slot: number): void {
    if (slot === this.#hand) this.#hand = this.#order.before(slot);
    this.#order.remove(0, slot);
  }
}
