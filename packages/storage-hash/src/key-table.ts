/**
 * A hash table from keys to the locations of their values, in typed arrays.
 *
 * It uses linear probing, and closes the gap of a deletion by shifting later slots back (Knuth,
 * vol. 3, 6.4, algorithm R). A slot holds a key's hash and a reference to its entry in an arena.
 * The top bits of the hash select one of many shards, so that growing one is a short pause.
 *
 * Invariant: no empty slot lies between a key's home slot and its own.
 * Cost: about two cache misses per lookup, and nothing for the garbage collector to trace.
 */
import { hashKey, type SortedEntries } from '@ds/storage/internal';
import { sortByKey } from './key-sort.ts';

/** The place of a value in a data file. */
export interface Location {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
  /** The CRC-32 of the value. */
  readonly checksum: number;
}

const SHARD_BITS = 8;
const MIN_SLOTS = 8;
const MAX_LOAD = 0.7;
const ARENA_GROWTH = 1.5;
/** The 32-bit words of an entry. The key follows them, padded to a whole word. */
const FILE = 0;
const OFFSET = 1;
const LENGTH = 2;
const CHECKSUM = 3;
const KEY_LENGTH = 4;
const ENTRY_WORDS = 5;
/** Word 0 of the arena is unused, so that no entry has this reference. */
const EMPTY = 0;

export class KeyTable {
  readonly #shards = new Array<Shard | undefined>(2 ** SHARD_BITS).fill(undefined);
  readonly #seed: number;

  constructor(seed: number) {
    this.#seed = seed;
  }

  get size(): number {
    return this.#shards.reduce((sum, shard) => sum + (shard?.size ?? 0), 0);
  }

  get memoryBytes(): number {
    return this.#shards.reduce((sum, shard) => sum + (shard?.memoryBytes ?? 0), 0);
  }

  get(key: Uint8Array): Location | undefined {
    const hash = hashKey(key, 0, key.length, this.#seed) | 0;
    return this.#shards[hash >>> (32 - SHARD_BITS)]?.get(key, hash);
  }

  /** Copies the key if it is new. Returns its former location. */
  set(key: Uint8Array, location: Location): Location | undefined {
    const hash = hashKey(key, 0, key.length, this.#seed) | 0;
    const shard = (this.#shards[hash >>> (32 - SHARD_BITS)] ??= new Shard());
    return shard.set(key, hash, location);
  }

  /** Returns the key's former location. */
  delete(key: Uint8Array): Location | undefined {
    const hash = hashKey(key, 0, key.length, this.#seed) | 0;
    return this.#shards[hash >>> (32 - SHARD_BITS)]?.delete(key, hash);
  }

  /** Returns a copy of any one key, or `undefined` if there is none. */
  anyKey(): Uint8Array | undefined {
    return this.#shards.find((shard) => shard !== undefined && shard.size > 0)?.anyKey();
  }

  /** A sorted copy, in typed arrays. Later changes do not affect it. */
  sorted(): SortedEntries<Location> {
    const shards = this.#shards.filter((shard) => shard !== undefined);
    const words = new Uint32Array(shards.reduce((sum, { usedWords }) => sum + usedWords, 0));
    const entries = new Uint32Array(this.size);
    let base = 0;
    let count = 0;
    for (const shard of shards) {
      shard.copyTo(words, base, entries.subarray(count));
      base += shard.usedWords;
      count += shard.size;
    }
    const arena = new ArenaCopy(words, entries);
    sortByKey(entries, arena);
    return arena;
  }

  clear(): void {
    this.#shards.fill(undefined);
  }
}

class Shard {
  size = 0;
  /** Pairs of a hash and an entry. */
  #slots = new Int32Array(2 * MIN_SLOTS);
  #words = new Uint32Array(0);
  #bytes = new Uint8Array(0);
  #usedWords = 1;
  /** The words of the entries that have not been deleted. */
  #liveWords = 0;

  get memoryBytes(): number {
    return this.#slots.byteLength + this.#words.byteLength;
  }

  get usedWords(): number {
    return this.#usedWords;
  }

  get(key: Uint8Array, hash: number): Location | undefined {
    const entry = this.#slots[this.#find(key, hash) + 1]!;
    return entry === EMPTY ? undefined : locationOf(this.#words, entry);
  }

  set(key: Uint8Array, hash: number, location: Location): Location | undefined {
    const found = this.#slots[this.#find(key, hash) + 1]!;
    const former = found === EMPTY ? undefined : locationOf(this.#words, found);
    const entry = found === EMPTY ? this.#add(key, hash) : found;
    const words = this.#words;
    words[entry + FILE] = location.file;
    words[entry + OFFSET] = location.offset;
    words[entry + LENGTH] = location.length;
    words[entry + CHECKSUM] = location.checksum;
    return former;
  }

  delete(key: Uint8Array, hash: number): Location | undefined {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let gap = this.#find(key, hash);
    if (slots[gap + 1] === EMPTY) return undefined;
    const former = locationOf(this.#words, slots[gap + 1]!);
    for (let at = (gap + 2) & mask; slots[at + 1] !== EMPTY; at = (at + 2) & mask) {
      const stepsFromHome = (at - (slots[at]! << 1)) & mask;
      // Moving it into the gap would put it before its home slot.
      if (stepsFromHome < ((at - gap) & mask)) continue;
      slots[gap] = slots[at]!;
      slots[gap + 1] = slots[at + 1]!;
      gap = at;
    }
    slots[gap + 1] = EMPTY;
    this.size -= 1;
    this.#liveWords -= entryWords(key.length);
    if (this.#liveWords < this.#words.length / 4) this.#repack(0);
    if (slots.length > 2 * MIN_SLOTS && this.size < slots.length / 16) this.#rehash(1 / 2);
    return former;
  }

  /** The shard must not be empty. */
  anyKey(): Uint8Array {
    const entry = this.#slots.find((word, at) => at % 2 === 1 && word !== EMPTY)!;
    const start = 4 * (entry + ENTRY_WORDS);
    return this.#bytes.slice(start, start + this.#words[entry + KEY_LENGTH]!);
  }

  /** Copies the arena to `base` of `words`, and lists the live entries of the copy. */
  copyTo(words: Uint32Array, base: number, entries: Uint32Array): void {
    const slots = this.#slots;
    words.set(this.#words.subarray(0, this.#usedWords), base);
    for (let at = 1, count = 0; at < slots.length; at += 2) {
      if (slots[at] !== EMPTY) entries[count++] = base + slots[at]!;
    }
  }

  /** The index of the key's slot, or of the empty slot in which it belongs. */
  #find(key: Uint8Array, hash: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      const entry = slots[at + 1]!;
      if (entry === EMPTY || (slots[at] === hash && this.#hasKey(entry, key))) return at;
    }
  }

  #hasKey(entry: number, key: Uint8Array): boolean {
    if (this.#words[entry + KEY_LENGTH] !== key.length) return false;
    const bytes = this.#bytes;
    const start = 4 * (entry + ENTRY_WORDS);
    for (let i = 0; i < key.length; i += 1) if (bytes[start + i] !== key[i]) return false;
    return true;
  }

  /** Adds an entry for a key that is absent. */
  #add(key: Uint8Array, hash: number): number {
    const count = entryWords(key.length);
    if (this.#usedWords + count > this.#words.length) this.#repack(count);
    if (this.size + 1 > (this.#slots.length / 2) * MAX_LOAD) this.#rehash(2);
    const slot = this.#find(key, hash);
    const entry = this.#usedWords;
    this.#slots[slot] = hash;
    this.#slots[slot + 1] = entry;
    this.#words[entry + KEY_LENGTH] = key.length;
    this.#bytes.set(key, 4 * (entry + ENTRY_WORDS));
    this.#usedWords += count;
    this.#liveWords += count;
    this.size += 1;
    return entry;
  }

  /** Copies the live entries to a new arena, with room for at least `spareWords` more. */
  #repack(spareWords: number): void {
    const slots = this.#slots;
    const old = this.#words;
    const words = new Uint32Array(1 + Math.ceil((this.#liveWords + spareWords) * ARENA_GROWTH));
    let used = 1;
    for (let at = 1; at < slots.length; at += 2) {
      const entry = slots[at]!;
      if (entry === EMPTY) continue;
      slots[at] = used;
      const end = entry + entryWords(old[entry + KEY_LENGTH]!);
      for (let word = entry; word < end; word += 1) words[used++] = old[word]!;
    }
    this.#words = words;
    this.#bytes = new Uint8Array(words.buffer);
    this.#usedWords = used;
  }

  #rehash(factor: number): void {
    const old = this.#slots;
    const slots = new Int32Array(old.length * factor);
    const mask = slots.length - 1;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === EMPTY) continue;
      let at = (old[from]! << 1) & mask;
      while (slots[at + 1] !== EMPTY) at = (at + 2) & mask;
      slots[at] = old[from]!;
      slots[at + 1] = old[from + 1]!;
    }
    this.#slots = slots;
  }
}

/** The arenas of all shards in one array, and their live entries. */
class ArenaCopy implements SortedEntries<Location> {
  readonly length: number;
  readonly bytes: Uint8Array;
  readonly #words: Uint32Array;
  readonly #entries: Uint32Array;

  constructor(words: Uint32Array, entries: Uint32Array) {
    this.length = entries.length;
    this.bytes = new Uint8Array(words.buffer);
    this.#words = words;
    this.#entries = entries;
  }

  startOf(entry: number): number {
    return 4 * (entry + ENTRY_WORDS);
  }

  lengthOf(entry: number): number {
    return this.#words[entry + KEY_LENGTH]!;
  }

  keyAt(index: number): Uint8Array {
    const entry = this.#entries[index]!;
    const start = this.startOf(entry);
    return this.bytes.slice(start, start + this.lengthOf(entry));
  }

  valueAt(index: number): Location {
    return locationOf(this.#words, this.#entries[index]!);
  }
}

function locationOf(words: Uint32Array, entry: number): Location {
  return {
    file: words[entry + FILE]!,
    offset: words[entry + OFFSET]!,
    length: words[entry + LENGTH]!,
    checksum: words[entry + CHECKSUM]!,
  };
}

function entryWords(keyLength: number): number {
  return ENTRY_WORDS + ((keyLength + 3) >>> 2);
}
