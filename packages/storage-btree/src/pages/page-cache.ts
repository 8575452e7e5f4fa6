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
  readonly #places: (Page | undefined)[] = [];
  readonly #placeOf = new Map<number, number>();
  readonly #vacant: number[] = [];
  #hand = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get size(): number {
    return this.#placeOf.size;
  }

  get(id: number): Page | undefined {
    const place = this.#placeOf.get(id);
    return place === undefined ? undefined : this.getAt(place, id);
  }

  /** Like `get`, but checks only the given slot, which saves the map lookup. */
  getAt(place: number, id: number): Page | undefined {
    const page = this.#places[place];
    if (page === undefined || page.id !== id) return undefined;
    page.referenced = true;
    return page;
  }

  /** Returns the slot of page `id`, valid until its eviction, or -1 if it is not cached. */
  placeOf(id: number): number {
    return this.#placeOf.get(id) ?? -1;
  }

  /** Adds a page, or replaces an older one with the same id; returns the page that was evicted. */
  set(page: Page): Page | undefined {
    if (this.#capacity === 0) return undefined;
    const place = this.#placeOf.get(page.id) ?? this.#findPlace();
    const old = this.#places[place];
    this.#places[place] = page;
    this.#placeOf.set(page.id, place);
    return old;
  }

  /** Removes page `id` and returns it if it was cached. */
  delete(id: number): Page | undefined {
    const place = this.#placeOf.get(id);
    if (place === undefined) return undefined;
    const page = this.#places[place];
    this.#placeOf.delete(id);
    this.#places[place] = undefined;
    this.#vacant.push(place);
    return page;
  }

  clear(): void {
    this.#places.length = 0;
    this.#vacant.length = 0;
    this.#placeOf.clear();
    this.#hand = 0;
  }

  #findPlace(): number {
    const vacant = this.#vacant.pop();
    if (vacant !== undefined) return vacant;
    if (this.#places.length < this.#capacity) return this.#places.push(undefined) - 1;
    for (;;) {
      const place = this.#hand;
      const page = this.#places[place]!;
      this.#hand = place + 1 === this.#capacity ? 0 : place + 1;
      if (page.referenced) {
        page.referenced = false;
        continue;
      }
      this.#placeOf.delete(page.id);
      return place;
    }
  }
}
