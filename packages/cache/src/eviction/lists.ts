/**
 * Doubly linked lists of slots, stored in one typed array.
 *
 * A slot is in at most one list. Each list is circular with a sentinel node, so operations need no
 * checks for an empty list or its ends. A node's two links are adjacent, for cache locality.
 *
 * Cost: O(1) per operation; 8 bytes per slot.
 */
import { grown } from '@ds/internal';
export class Lists {
  /** The length of each list. */
  readonly sizes: number[];
  readonly #heads: number = 0;
  /**
   * Node n has its next link at 2n and its previous link at 2n + 1. Links are offsets of the form
   * 2n.
   */
  #links: Int32Array;

  constructor(lists: number) {
    this.#heads = lists;
    this.sizes = new Array<number>(lists).fill(0);
    this.#links = new Int32Array(2 * (lists + 64));
    for (let at = 0; at < 2 * lists; at += 2) this.#links[at] = this.#links[at + 1] = at;
  }

  /** Inserts an unlinked `slot` at the head of `list`. */
  push(list: number, slot: number): void {
    const at = 2 * (slot + this.#heads);
    if (at >= this.#links.length) this.#grow(at);
    this.#link(at, 2 * list, this.#links[2 * list]!);
    this.sizes[list]! += 1;
  }

  /** Inserts an unlinked `slot` before `other` in `list`, or at the tail if `other` is -1. */
  putBefore(list: number, slot: number, other: number): void {
    const at = 2 * (slot + this.#heads);
    if (at >= this.#links.length) this.#grow(at);
    const next = 2 * (other < 0 ? list : other + this.#heads);
    this.#link(at, this.#links[next + 1]!, next);
    this.sizes[list]! += 1;
  }

  /** Unlinks `slot`, which must be in `list`. */
  remove(list: number, slot: number): void {
    const links = this.#links;
    const at = 2 * (slot + this.#heads);
    const next = links[at]!;
    const previous = links[at + 1]!;
    links[previous] = next;
    links[next + 1] = previous;
    this.sizes[list]! -= 1;
  }

  /** Moves `slot`, which must be in `list`, to the head. */
  toFront(list: number, slot: number): void {
    const links = this.#links;
    const at = 2 * (slot + this.#heads);
    const previous = links[at + 1]!;
    const next = links[at]!;
    links[previous] = next;
    links[next + 1] = previous;
    this.#link(at, 2 * list, links[2 * list]!);
  }

  /** The tail of `list`, or -1 if it is empty. */
  last(list: number): number {
    return this.#slotAt(this.#links[2 * list + 1]!);
  }

  /** The slots of `list` from tail to head. */
  fromLast(list: number): number[] {
    const slots: number[] = [];
    for (let slot = this.last(list); slot >= 0; slot = this.before(slot)) slots.push(slot);
    return slots;
  }

  /** The neighbor of `slot` towards the head, or -1. */
  before(slot: number): number {
    return this.#slotAt(this.#links[2 * (slot + this.#heads) + 1]!);
  }

  /** The neighbor of `slot` towards the tail, or -1. */
  after(slot: number): number {
    return this.#slotAt(this.#links[2 * (slot + this.#heads)]!);
  }

  #slotAt(at: number): number {
    return at < 2 * this.#heads ? -1 : (at >>> 1) - this.#heads;
  }

  #link(at: number, previous: number, next: number): void {
    const links = this.#links;
    links[at] = next;
    links[at + 1] = previous;
    links[previous] = at;
    links[next + 1] = at;
  }

  #grow(at: number): void {
    this.#links = grown(this.#links, Math.max(at + 2, this.#links.length * 2));
  }
}
