/**
 * Times that a histogram learns of later, many at once. Putting one into it between two requests
 * costs ten times as much as in a loop, since by then the processor has forgotten the code for it.
 *
 * Invariant: whoever calls `pass` before reading the histogram finds all of them there.
 */
const MAX_WAITING = 256;

export class HistogramBuffer {
  readonly #observe: (seconds: number) => void;
  readonly #waiting = new Float64Array(MAX_WAITING);
  #count = 0;

  constructor(observe: (seconds: number) => void) {
    this.#observe = observe;
  }

  add(seconds: number): void {
    this.#waiting[this.#count] = seconds;
    this.#count += 1;
    if (this.#count === MAX_WAITING) this.flush();
  }

  /** Hands over what waits. */
  flush(): void {
    for (let i = 0; i < this.#count; i += 1) this.#observe(this.#waiting[i]!);
    this.#count = 0;
  }
}
