/**
 * The order of the slots of an array's draft, as a list of pieces. Each is a run of consecutive slots.
 * After `shift()` and `push(x)` on a base of 100 items, the pieces are 1..99 and 101..101.
 *
 * The list is a gap buffer: two stacks that meet where it was last used.
 * Cost: a read or a splice is linear in the pieces between it and the previous one, so a loop over the
 * array takes constant time for each item. A splice adds at most two pieces.
 */

export interface Piece {
  readonly slot: number;
  length: number;
}

export class PieceTable {
  length: number;
  /** The pieces before the gap, and in reverse order those after it. */
  readonly #before: Piece[] = [];
  readonly #after: Piece[];
  /** The index of the first item after the gap. */
  #gap = 0;
  #nextSlot: number;

  constructor(baseLength: number) {
    this.length = baseLength;
    this.#after = baseLength > 0 ? [{ slot: 0, length: baseLength }] : [];
    // One slot is skipped, so that no piece has both items of the base and inserted ones.
    this.#nextSlot = baseLength + 1;
  }

  get pieces(): Piece[] {
    return this.#before.concat(this.#after.slice().reverse());
  }

  /** `index` must be less than the length. */
  slotAt(index: number): number {
    this.#seek(index);
    return this.#after.at(-1)!.slot + index - this.#gap;
  }

  /** Replaces `count` items at `start` with `added` unused slots, and returns the first of those. */
  replace(start: number, count: number, added: number): number {
    this.#split(start + count);
    this.#split(start);
    for (let left = count; left > 0;) left -= this.#after.pop()!.length;
    const slot = this.#nextSlot;
    const previous = this.#before.at(-1);
    if (previous !== undefined && previous.slot + previous.length === slot) {
      previous.length += added;
    } else if (added > 0) this.#before.push({ slot, length: added });
    this.#gap += added;
    this.#nextSlot += added;
    this.length += added - count;
    return slot;
  }

  /** Moves the gap to the start of the piece that has `index`, or to the end. */
  #seek(index: number): void {
    const before = this.#before;
    const after = this.#after;
    while (this.#gap > index) {
      this.#gap -= before.at(-1)!.length;
      after.push(before.pop()!);
    }
    while (after.length > 0 && this.#gap + after.at(-1)!.length <= index) {
      this.#gap += after.at(-1)!.length;
      before.push(after.pop()!);
    }
  }

  /** Moves the gap to `index`. */
  #split(index: number): void {
    this.#seek(index);
    const offset = index - this.#gap;
    if (offset === 0) return;
    const { slot, length } = this.#after.pop()!;
    this.#before.push({ slot, length: offset });
    this.#after.push({ slot: slot + offset, length: length - offset });
    this.#gap = index;
  }
}
