/**
 * Remembers which tags were deleted after each value was stored.
 *
 * A value may get a tag late: `set` stores it without one, and a later `fetch` names the tag. A
 * `deleteTag` between the two cannot find the value, so that `fetch` must apply the deletion.
 *
 * Deletions are numbered, and each value has the number of the last one that preceded it. Only the
 * latest tags are kept. A value that is older than a forgotten deletion may have missed any tag's.
 */
import { grown } from '@ds/internal';

const MAX_TAGS = 1_000;

export class TagDeletions {
  /** The number of each tag's latest deletion. */
  #recent = new Map<string, number>();
  /** The previous contents of `#recent`. Dropping a whole map is cheaper than its oldest entry. */
  #older = new Map<string, number>();
  #lastOfOlder = 0;
  #lastForgotten = 0;
  /** By slot. A value from before the first deletion has 0, or lies beyond the end. */
  #lastBeforeValue: Float64Array = new Float64Array(0);

  record(tag: string, deletion: number): void {
    this.#recent.set(tag, deletion);
    if (this.#recent.size < MAX_TAGS) return;
    this.#lastForgotten = this.#lastOfOlder;
    this.#lastOfOlder = deletion;
    this.#older = this.#recent;
    this.#recent = new Map();
  }

  /** Notes that the value in `slot` is newer than the deletions up to `deletion`. */
  stored(slot: number, deletion: number): void {
    if (slot >= this.#lastBeforeValue.length) {
      this.#lastBeforeValue = grown(this.#lastBeforeValue, 2 * slot + 1);
    }
    this.#lastBeforeValue[slot] = deletion;
  }

  /** Whether `tag` may have been deleted since the value in `slot` was stored. */
  mayHaveMissed(slot: number, tag: string): boolean {
    const deletion = this.#recent.get(tag) ?? this.#older.get(tag) ?? this.#lastForgotten;
    return deletion > (this.#lastBeforeValue[slot] ?? 0);
  }
}
