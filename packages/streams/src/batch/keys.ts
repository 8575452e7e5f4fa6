/**
 * The keys of reductions, joins and sorts: their hash, their order and a table indexed by them.
 *
 * Invariant: keys that compare equal have the same hash and the same `sortableText`, on every
 * machine. Otherwise the rows of one key would reach different partitions.
 */
import { isPlainObject, show } from '@ds/internal';

/** Types sort in this order: booleans, numbers, strings, arrays, `null`. */
export type Key = boolean | number | string | readonly Key[] | null;

const MAX_DEPTH = 16;
const double = new Float64Array(1);
const doubleView = new DataView(double.buffer);

/**
 * Returns a 30-bit hash, which V8 keeps as a small integer.
 * @throws {TypeError} if the value is not a key
 */
export function hashKey(key: unknown): number {
  // The finalizer of MurmurHash3.
  let hash = mixKey(0x811c9dc5, key, 0);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 2;
}

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x9e3779b1);
  return product ^ (product >>> 15);
}

function mixKey(seed: number, key: unknown, depth: number): number {
  let hash = seed;
  if (typeof key === 'string') {
    for (let at = 0; at < key.length; at += 1) hash = mix(hash, key.charCodeAt(at));
    return mix(hash, -1);
  }
  if (typeof key === 'number' && Number.isFinite(key)) {
    if ((key | 0) === key) return mix(hash, key);
    doubleView.setFloat64(0, key);
    return mix(mix(hash, doubleView.getInt32(0)), doubleView.getInt32(4));
  }
  if (Array.isArray(key) && depth < MAX_DEPTH) {
    for (let at = 0; at < key.length; at += 1) hash = mixKey(hash, key[at], depth + 1);
    return mix(hash, -2);
  }
  if (key === null || typeof key === 'boolean') return mix(hash, key === null ? -3 : key ? -4 : -5);
  throw new TypeError(
    `a key must be a string, a finite number, a boolean, null or an array of these, got ${show(key)}`,
  );
}

function rankOf(key: Key): number {
  if (typeof key === 'string') return 3;
  if (typeof key === 'number') return 2;
  return typeof key === 'boolean' ? 1 : key === null ? 5 : 4;
}

/** Strings compare by UTF-16 code unit, and arrays item by item. */
export function compareKeys(a: Key, b: Key): number {
  if (a === b) return 0;
  if (typeof a === 'string' && typeof b === 'string') return a < b ? -1 : 1;
  if (typeof a === 'number' && typeof b === 'number') return a < b ? -1 : 1;
  if (!Array.isArray(a) || !Array.isArray(b)) return rankOf(a) - rankOf(b) || (a ? 1 : -1);
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at += 1) {
    const order = compareKeys(a[at], b[at]);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}

/** A key that is equal for equal JSON data, whatever the order of its fields. */
export function contentKey(row: unknown): string {
  return JSON.stringify(row, (_name, value: unknown) => {
    if (!isPlainObject(value)) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}

/** As in SQL, a key with a `null` in it matches no key in a join. */
export function hasNull(key: Key): boolean {
  return key === null || (Array.isArray(key) && key.some(hasNull));
}

/**
 * Encodes a key as hexadecimal text, such that sorting the texts sorts the keys. No key's text is a
 * prefix of another's.
 */
export function sortableText(key: Key, descending: boolean): string {
  const text = encode(key);
  return descending
    ? text.replace(/./g, (digit) => (15 - Number(`0x${digit}`)).toString(16))
    : text;
}

function encode(key: Key): string {
  if (key === null) return '5';
  if (typeof key === 'boolean') return key ? '11' : '10';
  if (typeof key === 'number') {
    // Adding zero turns -0 into 0. Negative numbers are inverted, and so sort in reverse.
    doubleView.setFloat64(0, key + 0);
    const bits = doubleView.getBigUint64(0) ^ (key < 0 ? 2n ** 64n - 1n : 2n ** 63n);
    return `2${bits.toString(16).padStart(16, '0')}`;
  }
  if (typeof key !== 'string') return `4${key.map(encode).join('')}0`;
  let text = '3';
  for (let at = 0; at < key.length; at += 1) text += (0x10000 + key.charCodeAt(at)).toString(16);
  return `${text}0`;
}

export interface KeyEntry<Value> {
  readonly key: Key;
  readonly hash: number;
  value: Value;
}

/**
 * A hash table that compares keys by value. With a `Map`, each array key would first have to be
 * converted to a string. The table uses linear probing, in an index that the garbage collector need
 * not scan.
 */
export class KeyTable<Value> {
  /** In insertion order. */
  readonly entries: KeyEntry<Value>[] = [];
  /**
   * The open-addressing index. Each slot is two integers: a key's hash, and the index of its entry
   * plus one, where 0 means that the slot is empty. At most half of the slots are used.
   */
  #slots = new Int32Array(2 * 256);

  find(key: Key, hash: number): KeyEntry<Value> | undefined {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = homeOf(hash, mask); slots[at + 1] !== 0; at = (at + 2) & mask) {
      if (slots[at] !== hash) continue;
      const entry = this.entries[slots[at + 1]! - 1]!;
      if (compareKeys(entry.key, key) === 0) return entry;
    }
    return undefined;
  }

  /** The key must be absent. */
  insert(key: Key, hash: number, value: Value): KeyEntry<Value> {
    const entry = { key, hash, value };
    this.#place(hash, this.entries.push(entry));
    if (4 * this.entries.length > this.#slots.length) this.#grow();
    return entry;
  }

  #place(hash: number, position: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let at = homeOf(hash, mask);
    while (slots[at + 1] !== 0) at = (at + 2) & mask;
    slots[at] = hash;
    slots[at + 1] = position;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2) {
      if (old[at + 1] !== 0) this.#place(old[at]!, old[at + 1]!);
    }
  }
}

/**
 * Returns the first slot to probe for a hash, by Fibonacci hashing, which mixes all its bits. The
 * low bits alone would not spread the keys, because all keys of one partition share them. Nor would
 * the high bits, because the keys of a sorted run arrive in their order.
 */
function homeOf(hash: number, mask: number): number {
  return (Math.imul(hash, 0x9e3779b1) >>> Math.clz32(mask)) & ~1;
}
