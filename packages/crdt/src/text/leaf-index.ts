/**
 * A number for each event, in pages. A page whose numbers are all the same is that number: so a
 * paste of a megabyte costs a step for each thousand characters.
 *
 * Cost: O(1) to get and set; to fill O(pages), and O(1) for each event at the ends.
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

  /** Sets all from `from` up to, not including, `to`. */
  fill(value: number, from: number, to: number): void {
    for (let at = from; at < to; ) {
      if (at % PAGE === 0 && at + PAGE <= to) {
        this.#pages[at >>> PAGE_BITS] = value;
        at += PAGE;
      } else {
        this.set(at, value);
        at += 1;
      }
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
