const WINDOW = 2_048;

/**
 * Detects duplicate sequence numbers of one sender in constant memory.
 *
 * A number that has fallen out of the window counts as seen. A cache of recent ids would take it
 * for new, and nodes would forward old broadcasts to each other forever.
 */
export class ReplayWindow {
  readonly #seen = new Uint8Array(WINDOW);
  #highest = -1;

  /** Returns true at most once for each number. */
  admit(sequence: number): boolean {
    if (sequence <= this.#highest - WINDOW) return false;
    for (let next = Math.max(this.#highest, sequence - WINDOW) + 1; next <= sequence; next += 1) {
      this.#seen[next % WINDOW] = 0;
    }
    this.#highest = Math.max(this.#highest, sequence);
    if (this.#seen[sequence % WINDOW] === 1) return false;
    this.#seen[sequence % WINDOW] = 1;
    return true;
  }
}
