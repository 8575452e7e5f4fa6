/**
 * S3-FIFO: three FIFO queues. Most keys are requested only once, so new entries go into a small
 * queue that evicts them quickly. Entries that were hit there move to the main queue, as do keys
 * that return while they are in the ghost queue.
 *
 * Source: Yang and others, "FIFO Queues are All You Need for Cache Eviction", SOSP 2023.
 */

import { grown } from '@ds/internal';
import { Ghosts } from './ghosts.ts';
import { Lists } from './lists.ts';
import { Policy, type PolicyContext } from './policy.ts';

const SMALL = 0;
const MAIN = 1;
/** The small queue's share of the capacity. */
const SMALL_SHARE = 0.1;
const MOST_USES = 3;

export class S3Fifo<K> extends Policy<K> {
  readonly #context: PolicyContext;
  readonly #queues = new Lists(2);
  readonly #ghosts = new Ghosts<K>();
  #uses = new Uint8Array(64);
  #where = new Uint8Array(64);

  constructor(context: PolicyContext) {
    super();
    this.#context = context;
  }

  add(slot: number, key: K): void {
    if (slot >= this.#uses.length) {
      this.#uses = grown(this.#uses, slot * 2);
      this.#where = grown(this.#where, slot * 2);
    }
    this.#uses[slot] = 0;
    this.#enter(this.#ghosts.delete(key) ? MAIN : SMALL, slot);
  }

  hit(slot: number): void {
    if (this.#uses[slot]! < MOST_USES) this.#uses[slot]! += 1;
  }

  victim(): number {
    const small = this.#smallCapacity();
    if (this.#queues.sizes[SMALL]! < small && this.#queues.sizes[MAIN]! > 0) {
      return this.#fromMain();
    }
    while (this.#queues.sizes[SMALL]! > 0) {
      const slot = this.#queues.last(SMALL);
      if (this.#uses[slot]! <= 1) return slot;
      this.#uses[slot] = 0;
      this.#queues.remove(SMALL, slot);
      this.#enter(MAIN, slot);
      if (this.#queues.sizes[MAIN]! > this.#context.capacity() - small) break;
    }
    return this.#fromMain();
  }

  remove(slot: number, key: K, evicted: boolean): void {
    const from = this.#where[slot]!;
    this.#queues.remove(from, slot);
    if (!evicted || from === MAIN) return;
    this.#ghosts.add(key);
    this.#ghosts.shrinkTo(this.#context.capacity() - this.#smallCapacity());
  }

  #fromMain(): number {
    for (;;) {
      const slot = this.#queues.last(MAIN);
      if (this.#uses[slot] === 0) return slot;
      this.#uses[slot]! -= 1;
      this.#queues.toFront(MAIN, slot);
    }
  }

  #enter(queue: number, slot: number): void {
    this.#where[slot] = queue;
    this.#queues.push(queue, slot);
  }

  #smallCapacity(): number {
    return Math.max(1, Math.floor(this.#context.capacity() * SMALL_SHARE));
  }
}
