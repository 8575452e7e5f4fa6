/**
 * Two-way index of entries and tags, for invalidation by tag.
 *
 * Invariant: a tag is indexed only while an entry carries it. Cost: O(1) per tag that is added
 * or removed, and none for untagged entries.
 */
export class Tags {
  readonly #slots = new Map<string, Set<number>>();
  readonly #tags = new Map<number, Set<string>>();

  /** Number of tagged entries. */
  size = 0;

  /** Number of distinct tags. */
  get known(): number {
    return this.#slots.size;
  }

  set(slot: number, tags: readonly string[]): void {
    this.delete(slot);
    this.add(slot, tags);
  }

  /** Adds to the entry's existing tags. */
  add(slot: number, tags: readonly string[]): void {
    if (tags.length === 0) return;
    let carried = this.#tags.get(slot);
    if (carried === undefined) {
      carried = new Set();
      this.#tags.set(slot, carried);
      this.size += 1;
    }
    for (const tag of tags) {
      carried.add(tag);
      const slots = this.#slots.get(tag);
      if (slots) slots.add(slot);
      else this.#slots.set(tag, new Set([slot]));
    }
  }

  tagsOf(slot: number): string[] {
    return [...(this.#tags.get(slot) ?? [])];
  }

  delete(slot: number): void {
    const tags = this.#tags.get(slot);
    if (tags === undefined) return;
    this.#tags.delete(slot);
    this.size -= 1;
    for (const tag of tags) {
      const slots = this.#slots.get(tag);
      slots?.delete(slot);
      if (slots?.size === 0) this.#slots.delete(tag);
    }
  }

  /** A snapshot of the slots that carry `tag`, so entries can be removed while iterating. */
  slotsOf(tag: string): readonly number[] {
    return [...(this.#slots.get(tag) ?? [])];
  }
}
