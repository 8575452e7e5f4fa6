/** Keys that get nothing until some time, whatever their limit says. */
import { grown } from './algorithms/algorithm.ts';
import { NOBODY, Slots, type Usage } from './slots.ts';

class Ends implements Usage {
  #ends = new Float64Array(0);

  resize(slots: number): void {
    this.#ends = grown(this.#ends, slots);
  }

  clear(slot: number): void {
    this.#ends[slot] = 0;
  }

  /** How long the slot's key is still blocked. */
  used(slot: number, now: number): number {
    return Math.max(0, this.#ends[slot]! - now);
  }

  set(slot: number, end: number): void {
    this.#ends[slot] = end;
  }
}

export class Blocks {
  readonly #ends = new Ends();
  readonly #slots: Slots;

  constructor(maxKeys: number) {
    this.#slots = new Slots(this.#ends, maxKeys);
  }

  /** How long a key is still blocked; 0 when it is not. Costs next to nothing while none is. */
  left(key: string, now: number): number {
    return this.#slots.keys === 0 ? 0 : this.#ends.used(this.#slots.find(key), now);
  }

  block(key: string, now: number, ticks: number): void {
    this.#ends.set(this.#slots.claim(key, now), now + ticks);
  }

  unblock(key: string): void {
    const slot = this.#slots.find(key);
    if (slot !== NOBODY) this.#slots.release(slot);
  }
}
