/**
 * Finds the repeated keys of an import, from 64-bit fingerprints in a hash table off the heap.
 *
 * Cost: 16 to 32 bytes per distinct key, and at most 256 MiB. Keys beyond `MAX_KEYS` are compared
 * with the earlier ones, but not remembered. A false report has a probability below 1 in 100,000.
 */

const MAX_KEYS = 2 ** 24;
const NAMED = 5;

export class RepeatedKeys {
  /** Pairs of words. The first word of a used slot is odd. */
  #table = new Int32Array(2 * 1024);
  #size = 0;
  #count = 0;
  readonly #examples: string[] = [];

  /** @param describe names the key and its place, if it is among the first repetitions */
  add(key: string, describe: () => string): void {
    const [first, second] = [mix(key, 0x9e3779b1) | 1, mix(key, 0x85ebca77)];
    const at = slotOf(this.#table, first, second);
    if (this.#table[at] !== 0) {
      if (this.#count++ < NAMED) this.#examples.push(describe());
    } else if (this.#size < MAX_KEYS) {
      this.#table.set([first, second], at);
      if (4 * ++this.#size > this.#table.length) this.#grow();
    }
  }

  /** The number of repetitions with the first few of them, or undefined if there are none. */
  get summary(): string | undefined {
    const more = this.#count > NAMED ? ` and ${this.#count - NAMED} more` : '';
    return this.#count === 0 ? undefined : `${this.#examples.join(', ')}${more}`;
  }

  #grow(): void {
    const old = this.#table;
    this.#table = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2) {
      if (old[at] === 0) continue;
      this.#table.set(old.subarray(at, at + 2), slotOf(this.#table, old[at]!, old[at + 1]!));
    }
  }
}

/** Linear probing: the slot that holds the fingerprint, or the empty one where it belongs. */
function slotOf(table: Int32Array, first: number, second: number): number {
  const mask = table.length - 1;
  let at = (second << 1) & mask;
  while (table[at] !== 0 && (table[at] !== first || table[at + 1] !== second)) at = (at + 2) & mask;
  return at;
}

function mix(key: string, prime: number): number {
  let hash = key.length;
  for (let at = 0; at < key.length; at += 1) {
    hash = Math.imul(hash ^ key.charCodeAt(at), prime);
    hash ^= hash >>> 15;
  }
  hash = Math.imul(hash, prime);
  return hash ^ (hash >>> 13);
}
