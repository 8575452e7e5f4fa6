/**
 * Maps each event to its leaf in the span tree, as a paged array. A page of equal values is stored
 * as one number, so a large paste costs one step per 1,024 characters.
 *
 * Cost: O(1) to get or set. A fill costs O(pages), plus O(1) per event in partial pages.
 */
const PAGE_BITS = 10;
const PAGE = 2 ** PAGE_BITS;

export class LeafIndex {
  readonly #pages: (Int32Array | number)[] = [];

  get(event: number): number {
    const page = this.#pages[event >>> PAGE_BITS] as Int32Array | number;
    return typeof page === 'object' ? (page[event & (PAGE - 1)] as number) : page;
  }

  set(event: number, value: number): void {
    this.#open(event >>> PAGE_BITS)[event & (PAGE - 1)] = value;
  }

  /** Sets the entries in [`from`, `to`) to `value`. */
  fill(value: number, from: number, to: number): void {
    for (let at = from; at < to;) {
      const start = at & (PAGE - 1);
      const end = Math.min(PAGE, start + to - at);
      // A short text has only the leaf 0, and so needs no page.
      if (end - start === PAGE || (this.#pages[at >>> PAGE_BITS] ?? 0) === value) {
        this.#pages[at >>> PAGE_BITS] = value;
      } else {
        const page = this.#open(at >>> PAGE_BITS);
        for (let index = start; index < end; index += 1) page[index] = value;
      }
      at += end - start;
    }
  }

  #open(index: number): Int32Array {
    const page = this.#pages[index];
    if (typeof page === 'object') return page;
    const opened = new Int32Array(PAGE);
    if (page) opened.fill(page);
    this.#pages[index] = opened;
    return opened;
  }
}
