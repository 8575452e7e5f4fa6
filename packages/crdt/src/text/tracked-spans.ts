/**
 * The spans of a text, with what only replaying its history asks for: the version at hand, and what
 * each event deleted. Documents do without it, and so does what a browser loads for them.
 */
import { CURRENT, NEWEST, NO_ID, SpanTree } from './span-tree.ts';

/** The home of an event that neither inserted nor deleted one: the ~ of an id too large for any. */
const NO_LEAF = -(2 ** 31);

export class TrackedSpans extends SpanTree {
  /** How many characters the version at hand shows. */
  get current(): number {
    return this.tree.total(CURRENT);
  }

  /** How many characters the newest version shows. */
  get newest(): number {
    return this.tree.total(NEWEST);
  }

  /** Seeks behind the first `position` characters that the version at hand shows. */
  seekBehind(position: number): void {
    if (position === 0) {
      this.seek({ leaf: this.tree.first, slot: 0, offset: 0 });
      return;
    }
    this.seekAt(position - 1);
    this.offset += 1;
  }

  /** Seeks the character that the version at hand shows at `position`. */
  seekAt(position: number): void {
    this.seekIn(CURRENT, position);
  }

  /** Notes that `event` deleted the character `id`. */
  noteDeleted(event: number, id: number): void {
    this.leaves.set(event - this.first, ~id);
  }

  /** Notes that `event` neither inserted a character nor deleted a single one. */
  noteOther(event: number): void {
    this.leaves.set(event - this.first, NO_LEAF);
  }

  isOther(event: number): boolean {
    return this.leaves.get(event - this.first) === NO_LEAF;
  }

  /** The character that `event` deleted; {@link NO_ID} for an insertion. */
  deletedBy(event: number): number {
    const home = this.leaves.get(event - this.first);
    return home < 0 ? ~home : NO_ID;
  }
}
