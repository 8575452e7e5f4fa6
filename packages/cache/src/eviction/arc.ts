/**
 * ARC: divides the cache between entries seen once and entries seen repeatedly. Each share grows
 * when a key that it recently evicted returns.
 *
 * The four lists are those of the paper: T1 and T2 hold entries, and the ghost lists B1 and B2 hold
 * keys evicted from them. |T1| + |B1| <= c and the total is <= 2c, where c is the capacity.
 *
 * Source: Megiddo and Modha, "ARC: A Self-Tuning, Low Overhead Replacement Cache", FAST 2003.
 */
import { Ghosts } from './ghosts.ts';
import { Lists } from './lists.ts';
import { Policy, type PolicyContext } from './policy.ts';

const T1 = 0;
const T2 = 1;

export class Arc<K> extends Policy<K> {
  readonly #context: PolicyContext;
  readonly #lists = new Lists(2);
  readonly #where: number[] = [];
  readonly #b1 = new Ghosts<K>();
  readonly #b2 = new Ghosts<K>();
  /** Target size of T1 in entries (p in the paper). */
  #target = 0;

  constructor(context: PolicyContext) {
    super();
    this.#context = context;
  }

  add(slot: number, key: K): void {
    const seen = this.#b1.delete(key) || this.#b2.delete(key);
    this.#where[slot] = seen ? T2 : T1;
    this.#lists.push(seen ? T2 : T1, slot);
    this.#forget();
  }

  hit(slot: number): void {
    const from = this.#where[slot]!;
    if (from === T2) {
      this.#lists.toFront(T2, slot);
      return;
    }
    this.#lists.remove(from, slot);
    this.#where[slot] = T2;
    this.#lists.push(T2, slot);
  }

  victim(incoming: K): number {
    const capacity = this.#context.capacity();
    const [t1 = 0] = this.#lists.sizes;
    const inB2 = this.#b2.has(incoming);
    if (this.#b1.has(incoming)) {
      const step = Math.max(1, this.#b2.size / this.#b1.size);
      this.#target = Math.min(capacity, this.#target + step);
    } else if (inB2) {
      const step = Math.max(1, this.#b1.size / this.#b2.size);
      this.#target = Math.max(0, this.#target - step);
    }
    const fromT1 = t1 > this.#target || (inB2 && t1 === Math.floor(this.#target));
    return this.#lists.last((t1 > 0 && fromT1) || this.#lists.sizes[T2] === 0 ? T1 : T2);
  }

  remove(slot: number, key: K, evicted: boolean): void {
    const from = this.#where[slot]!;
    this.#lists.remove(from, slot);
    if (evicted) (from === T1 ? this.#b1 : this.#b2).add(key);
  }

  override resized(): void {
    this.#target = Math.min(this.#target, this.#context.capacity());
  }

  #forget(): void {
    const capacity = this.#context.capacity();
    const [t1 = 0, t2 = 0] = this.#lists.sizes;
    this.#b1.shrinkTo(capacity - t1);
    this.#b2.shrinkTo(2 * capacity - t1 - t2 - this.#b1.size);
  }
}
