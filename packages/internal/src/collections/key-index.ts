/**
 * Maps keys to *slots*, the small integers with which its owner indexes arrays of its own.
 *
 * It exists because a `Map` is slow for keys that are built for each request. V8 enters every string
 * that a `Map` stores into its table of all strings, which takes several times as long as the insert
 * itself. This is a chained hash table in typed arrays, whose insert reuses the hash of the lookup
 * that missed.
 *
 * Clients often choose the keys, and can craft keys with equal hashes. So the length of a chain is
 * bounded. When one gets too long, the hasher may adapt itself, once for each size of the table. If
 * that does not help, the index switches permanently to a `Map`, whose hash is seeded. It does the
 * same for a key that is neither a string nor a number.
 *
 * Invariants: key equality is that of a `Map`; no chain has more than {@link MAX_CHAIN} keys.
 * Cost: amortized O(1); 16 to 32 bytes per entry plus the key.
 */
import { grown } from './grown.ts';

/** The table is at most half full. With a good hash, one chain in 10^19 is then longer than this. */
const MAX_CHAIN = 16;

/** The low bits of a link hold its slot + 1, so slots must be below 2^25 - 1. */
const PLACE_BITS = 25;
const PLACE = 2 ** PLACE_BITS - 1;

/** Marks a free slot. `undefined` cannot, because it is a valid key. */
const NONE = /* @__PURE__ */ Symbol();

/** All empty indexes share these arrays. The first insert replaces them before it writes. */
const ONE_EMPTY_CHAIN = /* @__PURE__ */ new Int32Array(1);
const NO_SLOTS = /* @__PURE__ */ new Int32Array(0);

export interface KeyHasher<K> {
  /** Returns a 32-bit hash, which must stay the same until the next call of `adapt`. */
  hashOf(key: K): number;
  /**
   * May change the hash function to suit the keys of `index`, which are all hashed again afterwards.
   * @param isColliding whether a chain got too long. Otherwise the table is growing.
   */
  adapt?(index: KeyIndex<K>, isColliding: boolean): void;
}

/** Hashes every character, like FNV-1a. It is small enough for V8 to inline. */
export function hashText(text: string): number {
  let hash = text.length;
  for (let i = 0; i < text.length; i += 1) hash = Math.imul(hash ^ text.charCodeAt(i), 0x9e3779b1);
  return hash ^ (hash >>> 16);
}

export class KeyIndex<K> {
  /** The number of keys. */
  size = 0;
  readonly #hasher: KeyHasher<K>;
  /** Keys by slot. */
  #keys: (K | typeof NONE)[] = [];
  /** Once set, replaces the hash table below. */
  #map: Map<K, number> | undefined;
  /**
   * The first link of each chain. A link is slot + 1, or 0 for none. Its upper bits hold bits of
   * the key's hash, which avoids most key comparisons.
   */
  #heads = ONE_EMPTY_CHAIN;
  #next = NO_SLOTS;
  #hashes = NO_SLOTS;
  /** Whether a chain has been too long since the table last grew. */
  #hasCollided = false;
  /** The key of the last failed lookup, until the next insert. */
  #missedKey: K | typeof NONE = NONE;
  #missedHash = 0;
  #missedChainLength = 0;

  constructor(hasher: KeyHasher<K>) {
    this.#hasher = hasher;
  }

  /** Exclusive upper bound of the slots in use. */
  get places(): number {
    return this.#keys.length;
  }

  /** The hash of the key that the last failed lookup was for. A `Map` does not tell it. */
  get missedHash(): number | undefined {
    return this.#map === undefined ? this.#missedHash : undefined;
  }

  /** @param slot must be below {@link places} */
  has(slot: number): boolean {
    return this.#keys[slot] !== NONE;
  }

  keyAt(slot: number): K {
    return this.#keys[slot] as K;
  }

  /** The slot of `key`, or -1. */
  find(key: K): number {
    if (this.#map !== undefined) return this.#findInMap(key);
    const hash = this.#hasher.hashOf(key);
    const heads = this.#heads;
    let place = heads[hash & (heads.length - 1)]!;
    let steps = 0;
    while (place !== 0) {
      const slot = (place & PLACE) - 1;
      if ((place ^ hash) >>> PLACE_BITS === 0 && this.#keys[slot] === key) return slot;
      place = this.#next[slot]!;
      steps += 1;
    }
    this.#noteMiss(key, hash, steps);
    return -1;
  }

  #findInMap(key: K): number {
    return this.#map!.get(key) ?? -1;
  }

  #noteMiss(key: K, hash: number, chainLength: number): void {
    this.#missedKey = key;
    this.#missedHash = hash;
    this.#missedChainLength = chainLength;
  }

  /** Like {@link find}, but skips the lookup for the key that just missed. */
  findAgain(key: K): number {
    if (this.#missedKey !== NONE && this.#missedKey === key) return -1;
    // Otherwise every later overwrite would compare its key with that one, character by character.
    this.#missedKey = NONE;
    return this.find(key);
  }

  /**
   * Inserts the key that the last {@link find} missed. Keys may have been removed since.
   * @param slot a free slot, or {@link places}
   */
  add(key: K, slot: number): void {
    this.#keys[slot] = key;
    this.#missedKey = NONE;
    this.size += 1;
    if (this.#map === undefined && !isPlain(key)) this.#becomeMap();
    if (this.#map !== undefined) {
      this.#map.set(key, slot);
      return;
    }

    if (slot >= this.#next.length) {
      this.#next = grown(this.#next, slot * 2 || 16);
      this.#hashes = grown(this.#hashes, this.#next.length);
    }
    if (2 * this.size > this.#heads.length) this.#rebuild(2 * this.#heads.length, false);
    else if (this.#missedChainLength >= MAX_CHAIN) this.#resolveCollisions();
    else this.#link(slot, this.#missedHash);
  }

  remove(slot: number): void {
    const key = this.#keys[slot] as K;
    this.#keys[slot] = NONE;
    this.size -= 1;
    if (this.#map !== undefined) {
      this.#map.delete(key);
      return;
    }

    const heads = this.#heads;
    const next = this.#next;
    const head = this.#hashes[slot]! & (heads.length - 1);
    let before = (heads[head]! & PLACE) - 1;
    if (before === slot) {
      heads[head] = next[slot]!;
      return;
    }
    while ((next[before]! & PLACE) - 1 !== slot) before = (next[before]! & PLACE) - 1;
    next[before] = next[slot]!;
  }

  /** Copies the array to release the spare capacity (up to 50%) left by its growth. */
  shrinkToFit(): void {
    this.#keys = this.#keys.slice();
  }

  #link(slot: number, hash: number): void {
    const head = hash & (this.#heads.length - 1);
    this.#hashes[slot] = hash;
    this.#next[slot] = this.#heads[head]!;
    this.#heads[head] = (slot + 1) | (hash & ~PLACE);
  }

  #resolveCollisions(): void {
    if (this.#hasCollided) this.#becomeMap();
    else this.#rebuild(this.#heads.length, true);
  }

  #rebuild(chains: number, isColliding: boolean): void {
    this.#hasCollided = isColliding;
    this.#hasher.adapt?.(this, isColliding);
    this.#heads = new Int32Array(chains);

    // Keys that the former hash function told apart may all collide under the adapted one. No insert
    // would notice that, and every lookup of these keys would walk their chain. So count here too.
    const lengths = new Uint8Array(chains);
    for (let slot = 0; slot < this.places; slot += 1) {
      if (!this.has(slot)) continue;
      const hash = this.#hasher.hashOf(this.keyAt(slot));
      this.#link(slot, hash);
      if (++lengths[hash & (chains - 1)]! > MAX_CHAIN) {
        this.#resolveCollisions();
        return;
      }
    }
  }

  #becomeMap(): void {
    const map = new Map<K, number>();
    for (const [slot, key] of this.#keys.entries()) if (key !== NONE) map.set(key as K, slot);
    this.#map = map;
    this.#heads = this.#next = this.#hashes = NO_SLOTS;
  }
}

/**
 * Whether the hash table supports the key: strings, and numbers except `NaN` (which fails `===`).
 */
function isPlain(key: unknown): boolean {
  return typeof key === 'string' || (typeof key === 'number' && !Number.isNaN(key));
}
