/**
 * Two-way index of entries and tags, for invalidation by tag.
 *
 * Invariant: a tag is indexed only while an entry carries it. Cost: O(tags of the entry) per insert
 * or removal, and none for untagged entries.
 */
export class Tags {
  readonly #slots = new Map<string, Set<number>>();
  readonly #tags = new Map<number, readonly string[]>();

  /** Number of tagged entries. */
  size = 0;

  /** Number of distinct tags. */
  get known(): number {
    return this.#slots.size;
  }

  set(slot: number, tags: readonly string[]): void {
    this.delete(slot);
    if (tags.length === 0) return;
    this.size += 1;
    // Copy the list. If the caller mutated it, a tag could keep pointing to a reused slot.
    this.#tags.set(slot, [...tags]);
    for (const tag of tags) {
      const slots = this.#slots.get(tag);
      if (slots) slots.add(slot);
      else this.#slots.set(tag, new Set([slot]));
    }
  }

  /** Adds to the entry's existing tags. */
  add(slot: number, tags: readonly string[]): void {
    const carried = this.#tags.get(slot) ?? [];
    if (tags.every((tag) => carried.includes(tag))) return;
    this.set(slot, [...new Set([...carried, ...tags])]);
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
