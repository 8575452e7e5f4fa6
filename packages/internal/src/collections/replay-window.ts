/** A sliding window of the sequence numbers seen, as in the replay protection of IPsec. */
export class ReplayWindow {
  readonly #size: number;
  #highest = -1;
  #sealed = -1;
  #seen: Uint8Array | undefined;

  /** A number that `size` later ones have overtaken is rejected like a duplicate. */
  constructor(size = 8_192) {
    this.#size = size;
  }

  /** Returns true at most once for each number. */
  admit(sequence: number): boolean {
    const size = this.#size;
    const seen = (this.#seen ??= new Uint8Array(size));
    if (sequence <= this.#sealed || sequence <= this.#highest - size) return false;
    const first = Math.max(this.#highest, sequence - size) + 1;
    for (let next = first; next <= sequence; next += 1) seen[next % size] = 0;
    this.#highest = Math.max(this.#highest, sequence);
    if (seen[sequence % size] === 1) return false;
    seen[sequence % size] = 1;
    return true;
  }

  /** Rejects all numbers up to `sequence` from now on. */
  seal(sequence: number): void {
    this.#sealed = Math.max(this.#sealed, sequence);
  }
}
