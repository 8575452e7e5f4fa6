/**
 * Fixed-capacity page cache with CLOCK eviction.
 *
 * The hand sweeps the slots and evicts the first page not referenced since its last pass. Code that
 * keeps a page beyond one call must pin it. A pinned page can be evicted, but only unpinned pages
 * have their buffers recycled.
 *
 * Invariant: at most `capacity` pages. Cost: amortised O(1). Source: Corbato, "A Paging Experiment
 * with the Multics System" (1968).
 */
import type { Page } from './page.ts';

export class PageCache {
  readonly #capacity: number;
  readonly #slots: (Page | undefined)[] = [];
  readonly #slotOf = new Map<number, number>();
  readonly #vacant: number[] = [];
  #hand = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get size(): number {
    return this.#slotOf.size;
  }

  get(id: number): Page | undefined {
    const slot = this.#slotOf.get(id);
    return slot === undefined ? undefined : this.getAt(slot, id);
  }

  /** Like `get`, but checks only the given slot, which saves the map lookup. */
  getAt(slot: number, id: number): Page | undefined {
    const page = this.#slots[slot];
    if (page === undefined || page.id !== id) return undefined;
    page.referenced = true;
    return page;
  }

  /** Returns the slot of page `id`, valid until its eviction, or -1 if it is not cached. */
  slotOf(id: number): number {
    return this.#slotOf.get(id) ?? -1;
  }

  /** Adds a page, or replaces an older one with the same id; returns the page that was evicted. */
  set(page: Page): Page | undefined {
    if (this.#capacity === 0) return undefined;
    const slot = this.#slotOf.get(page.id) ?? this.#findSlot();
    const old = this.#slots[slot];
    this.#slots[slot] = page;
    this.#slotOf.set(page.id, slot);
    return old;
  }

  /** Removes page `id` and returns it if it was cached. */
  delete(id: number): Page | undefined {
    const slot = this.#slotOf.get(id);
    if (slot === undefined) return undefined;
    const page = this.#slots[slot];
    this.#slotOf.delete(id);
    this.#slots[slot] = undefined;
    this.#vacant.push(slot);
    return page;
  }

  clear(): void {
    this.#slots.length = 0;
    this.#vacant.length = 0;
    this.#slotOf.clear();
    this.#hand = 0;
  }

  #findSlot(): number {
    const vacant = this.#vacant.pop();
    if (vacant !== undefined) return vacant;
    if (this.#slots.length < this.#capacity) return this.#slots.push(undefined) - 1;
    for (;;) {
      const slot = this.#hand;
      const page = this.#slots[slot]!;
      this.#hand = slot + 1 === this.#capacity ? 0 : slot + 1;
      if (page.referenced) {
        page.referenced = false;
        continue;
      }
      this.#slotOf.delete(page.id);
      return slot;
    }
  }
}
