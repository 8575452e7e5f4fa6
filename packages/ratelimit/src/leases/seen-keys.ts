/**
 * Remembers which keys have occurred before, in a fixed amount of memory and without any object per
 * key. Each slot holds the hash of the latest key that fell into it, so a key is forgotten after
 * about `SLOTS` others. A wrong answer affects only the size of a lease.
 */
const SLOTS = 2 ** 14;

export class SeenKeys {
  readonly #hashes = new Int32Array(SLOTS);

  /** Records `key`, and returns whether it was recorded already. */
  add(key: string): boolean {
    // FNV-1a over the UTF-16 code units.
    let hash = 0x811c9dc5 | 0;
    for (let i = 0; i < key.length; i += 1) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
    const slot = (hash ^ (hash >>> 16)) & (SLOTS - 1);
    const wasSeen = this.#hashes[slot] === hash;
    this.#hashes[slot] = hash;
    return wasSeen;
  }
}
