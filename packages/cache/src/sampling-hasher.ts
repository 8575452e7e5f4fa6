/**
 * The hash function of a cache's `KeyIndex`, whose cost does not grow with the length of a key.
 *
 * A short string is hashed in full. The hash of a longer one samples its last two characters, and 6
 * or 10 more: the positions that vary most among the current keys. In `user:12345:session` these are
 * the digits. They are chosen whenever the index grows, and when keys collide. If the keys still
 * collide, as those of an attacker would, the index stops using this function.
 */
import { hashText, type KeyHasher, type KeyIndex } from '@ds/internal';
import { hashKey } from './eviction/hash-key.ts';

/** Sampling would save little on strings up to this length. */
const MAX_SHORT_LENGTH = 12;
const SAMPLED = 6;
/** Six digits distinguish only a million keys, so larger or colliding tables sample more. */
const SAMPLED_WIDE = 10;
const WIDE_FROM_SIZE = 2 ** 16;
/**
 * Positions beyond this are never sampled, which bounds the length of strings that are hashed in
 * full.
 */
const FARTHEST = 96;
/** A position is uninformative if two keys match there with more than this probability. */
const SAME = 0.3;
/** Number of keys examined to choose the positions. */
const SAMPLE_KEYS = 256;

/** Whether the hash of `key` may ignore some of its characters. */
export function mayBeSampled(key: unknown): key is string {
  return typeof key === 'string' && key.length > MAX_SHORT_LENGTH;
}

export class SamplingHasher<K> implements KeyHasher<K> {
  /** The sampled positions in ascending order. Shorter strings are hashed in full. */
  #a = 0;
  #b = 1;
  #c = 2;
  #d = 3;
  #e = 4;
  #f = 5;
  #isWide = false;
  #g = 0;
  #h = 0;
  #i = 0;
  /** The last sampled position, which is the tenth if the hash is wide. */
  #last = 5;

  hashOf(key: K): number {
    if (typeof key !== 'string') return hashKey(key);
    const { length } = key;
    if (length <= MAX_SHORT_LENGTH) return hashText(key);
    if (length <= this.#last) return hashKey(key);

    const one =
      key.charCodeAt(this.#a) ^
      (key.charCodeAt(this.#b) << 8) ^
      (key.charCodeAt(this.#c) << 16) ^
      (key.charCodeAt(this.#d) << 24);
    // A numeric id at the end of a key grows beyond the positions that most keys have.
    const other =
      key.charCodeAt(this.#e) ^
      (key.charCodeAt(this.#f) << 8) ^
      (key.charCodeAt(length - 2) << 16) ^
      (key.charCodeAt(length - 1) << 24);
    // Two independent multiplications, which the CPU runs in parallel.
    const hash =
      Math.imul(one, 0x9e3779b1) ^ Math.imul(other ^ (other >>> 12), 0x85ebca6b) ^ length;
    return this.#isWide ? this.#widen(hash, key) : hash ^ (hash >>> 16);
  }

  #widen(narrow: number, key: string): number {
    const more =
      key.charCodeAt(this.#g) ^
      (key.charCodeAt(this.#h) << 8) ^
      (key.charCodeAt(this.#i) << 16) ^
      (key.charCodeAt(this.#last) << 24);
    const mixed = narrow ^ Math.imul(more, 0xc2b2ae35);
    const hash = Math.imul(mixed ^ (mixed >>> 15), 0x27d4eb2f);
    return hash ^ (hash >>> 16);
  }

  adapt(index: KeyIndex<K>, isColliding: boolean): void {
    const texts: string[] = [];
    const step = Math.ceil(index.places / SAMPLE_KEYS);
    for (let slot = 0; slot < index.places; slot += step) {
      const key = index.keyAt(slot);
      if (mayBeSampled(key)) texts.push(key);
    }

    this.#isWide = isColliding || index.size >= WIDE_FROM_SIZE;
    const chosen = bestPositions(texts, this.#isWide ? SAMPLED_WIDE : SAMPLED);
    this.#last = chosen.at(-1)!;
    if (this.#isWide) [this.#g, this.#h, this.#i] = chosen.slice(6) as [number, number, number];
    [this.#a, this.#b, this.#c] = chosen as [number, number, number];
    [this.#d, this.#e, this.#f] = chosen.slice(3) as [number, number, number];
  }
}

/**
 * The positions at which these strings differ most, limited to those that 90% of them have. If too
 * few positions vary, prefers the ones right after them, because numeric ids get longer.
 */
function bestPositions(texts: readonly string[], count: number): number[] {
  const lengths = texts.map(({ length }) => length).sort((a, b) => a - b);
  const end = lengths[Math.floor(lengths.length / 10)] ?? 0;
  const places = Array.from({ length: Math.min(FARTHEST, Math.max(count, end)) }, (_, i) => i);
  const sameness = places.map((place) => Math.min(SAME, samenessAt(place, texts)));
  const next = sameness.findLastIndex((share) => share < SAME) + 1;
  const distance = (place: number): number => Math.abs(place - next);
  places.sort((a, b) => sameness[a]! - sameness[b]! || distance(a) - distance(b));
  return places.slice(0, count).sort((a, b) => a - b);
}

/** Probability that two of the strings have the same character at this position. */
function samenessAt(place: number, texts: readonly string[]): number {
  const counts = new Map<number, number>();
  for (const text of texts) {
    const code = text.charCodeAt(place);
    counts.set(code, (counts.get(code) ?? 0) + 1);
  }
  return [...counts.values()].reduce((sum, count) => sum + (count / texts.length) ** 2, 0);
}
