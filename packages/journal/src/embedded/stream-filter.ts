/**
 * A Bloom filter of the journal's stream keys, which saves the store lookup for a new stream. That
 * lookup searches the memtables and every level, and costs as much as the rest of the append.
 *
 * A journal that creates few streams never builds the filter. After many misses, the existing keys
 * are scanned a few at a time, and the filter answers once that scan is complete.
 *
 * Invariant: once complete, it has every stream key in the store. It must see each later one.
 * Cost: 4 MiB. False positives only cost the lookup, and become common beyond ten million streams.
 */
import type { Reader } from '@ds/storage';
import { nameKey, SPACE } from './keys.ts';

export const MISSES_BEFORE_SCAN = 8_192;
/** Every so many misses, the scan advances by `KEYS_PER_SCAN`. */
const MISSES_PER_SCAN = 256;
const KEYS_PER_SCAN = 1_024;
const WORDS = 2 ** 20;
const STREAM_KEYS = nameKey(SPACE.stream, '');

export class StreamFilter {
  readonly #store: Pick<Reader, 'get' | 'range'>;
  #words: Int32Array | undefined;
  #misses = 0;
  /** The last key that the scan has added. */
  #cursor: Uint8Array | undefined;
  #isComplete = false;

  constructor(store: Pick<Reader, 'get' | 'range'>) {
    this.#store = store;
  }

  /** Like the store's `get`, for any key of the journal. */
  get(key: Uint8Array): Uint8Array | undefined {
    if (key[2] !== SPACE.stream) return this.#store.get(key);
    if (this.#isComplete) {
      const hash = hashOf(key);
      const mask = maskOf(hash);
      return (this.#words![hash & (WORDS - 1)]! & mask) === mask ? this.#store.get(key) : undefined;
    }
    const value = this.#store.get(key);
    if (value !== undefined) return value;
    this.#misses += 1;
    if (this.#misses >= MISSES_BEFORE_SCAN && this.#misses % MISSES_PER_SCAN === 0) this.#scan();
    return undefined;
  }

  /**
   * Adds a key to the filter if it is a stream's key. The caller must write the key to the store
   * before it next calls `get`.
   */
  add(key: Uint8Array): void {
    if (this.#words === undefined || key[2] !== SPACE.stream) return;
    const hash = hashOf(key);
    this.#words[hash & (WORDS - 1)]! |= maskOf(hash);
  }

  #scan(): void {
    this.#words ??= new Int32Array(WORDS);
    let count = 0;
    for (const { key } of this.#store.range({
      prefix: STREAM_KEYS,
      gt: this.#cursor,
      limit: KEYS_PER_SCAN,
    })) {
      this.add(key);
      this.#cursor = key;
      count += 1;
    }
    this.#isComplete = count < KEYS_PER_SCAN;
  }
}

/** FNV-1a, with the high bits mixed into the low ones, which select the word. */
function hashOf(key: Uint8Array): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 3; at < key.length; at += 1) hash = Math.imul(hash ^ key[at]!, 0x01000193);
  return hash ^ (hash >>> 15);
}

/** Three bits of one word, so that a query touches one cache line. */
function maskOf(hash: number): number {
  const bits = Math.imul(hash, 0x9e3779b1);
  return (1 << (bits >>> 27)) | (1 << (bits >>> 22)) | (1 << (bits >>> 17));
}
