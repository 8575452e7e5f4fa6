/**
 * The rope that stores the current text: leaves of up to 512 UTF-16 code units in a counted tree.
 *
 * A large insertion stays a string until it is edited, and then only the part around the edit
 * becomes a mutable leaf. Pasting, undoing a paste and loading are therefore nearly free.
 *
 * A leaf is a byte array while all its code units fit, and a 16-bit array otherwise. Its length in
 * the tree is updated lazily, when another leaf is edited, so typing only shifts data within one
 * leaf. Consecutive keystrokes are collected, and shift it once.
 *
 * Cost: O(log n) per edit; about 1.5 bytes per character of Latin text.
 * Source: H.-J. Boehm, R. Atkinson, M. Plass, "Ropes: an alternative to strings", 1995.
 */
import { CountedTree } from './counted-tree.ts';

const CAPACITY = 512;
/** The spare capacity that a leaf gets when it grows. */
const GROWTH = 48;
const NONE = -1;

/** An insertion of at least this length is stored as a string. */
const LARGE = 2048;

/** The most characters that are collected before they are written to a leaf. */
const MAX_TYPED = 64;

type Units = Uint8Array | Uint16Array;

export class Rope {
  readonly #tree: CountedTree = new CountedTree(1);
  #units: (Units | string)[] = [];
  #sizes: number[] = [];
  #free: number[] = [];
  #length = 0;
  /** The current leaf, its start position, and its length change that the tree has not seen yet. */
  #leaf: number = NONE;
  #start = 0;
  #pendingDelta = 0;
  /** The latest consecutive insertions, which no leaf has yet, and their position. */
  #typed = '';
  #typedAt = 0;

  constructor(text = '') {
    this.#leaf = this.#newLeaf(NONE);
    if (text.length > 0) this.insert(0, text);
  }

  get length(): number {
    return this.#length + this.#typed.length;
  }

  insert(position: number, text: string): void {
    if (position !== this.#typedAt + this.#typed.length || text.length > MAX_TYPED) {
      this.#flushTyped();
      this.#typedAt = position;
    }
    this.#typed += text;
    if (this.#typed.length > MAX_TYPED) this.#flushTyped();
  }

  #flushTyped(): void {
    const text = this.#typed;
    const position = this.#typedAt;
    this.#typed = '';
    if (text.length >= LARGE) {
      this.#insertLarge(position, text);
      return;
    }
    let at = position;
    for (let from = 0; from < text.length;) {
      this.#seek(at);
      this.#open(at);
      let room = CAPACITY - this.#size(this.#leaf);
      if (room === 0) {
        this.#splitLeaf(at - this.#start);
        this.#seek(at);
        room = CAPACITY - this.#size(this.#leaf);
      }
      const count = Math.min(room, text.length - from);
      this.#insertHere(at - this.#start, text, from, count);
      from += count;
      at += count;
    }
  }

  delete(position: number, count: number): void {
    this.#flushTyped();
    let rest = count;
    while (rest > 0) {
      this.#seek(position);
      // At a leaf boundary the seek stops at the end of the earlier leaf, so advance to the later
      // one.
      if (position - this.#start === this.#size(this.#leaf)) this.#goTo(position, true);
      const at = position - this.#start;
      const size = this.#size(this.#leaf);
      const taken = Math.min(rest, size - at);
      const units = this.#units[this.#leaf] as Units | string;
      if (typeof units === 'string') {
        if (at + taken < size) this.#cut(at + taken);
        this.#units[this.#leaf] = units.slice(0, at);
      } else if (at + taken < size) units.copyWithin(at, at + taken, size);
      this.#resize(-taken);
      rest -= taken;
      if (this.#size(this.#leaf) === 0) this.#dropLeaf();
    }
  }

  slice(from: number, to: number): string {
    this.#flushTyped();
    this.#flushDelta();
    let text = '';
    let leaf = this.#tree.find(0, from, true);
    let start = this.#tree.remainder;
    for (let rest = to - from; rest > 0; leaf = this.#tree.next(leaf)) {
      const end = Math.min(this.#size(leaf), start + rest);
      text += textOf(this.#units[leaf] as Units | string, start, end);
      rest -= end - start;
      start = 0;
    }
    return text;
  }

  toString(): string {
    return this.slice(0, this.length);
  }

  #size(leaf: number): number {
    return this.#sizes[leaf] as number;
  }

  /** Makes the leaf that contains or ends at `position` the current leaf. */
  #seek(position: number): void {
    const at = position - this.#start;
    if (at >= 0 && at <= this.#size(this.#leaf)) return;
    this.#goTo(position, false);
  }

  #goTo(position: number, later: boolean): void {
    this.#flushDelta();
    this.#leaf = this.#tree.find(0, position, later);
    this.#start = position - this.#tree.remainder;
  }

  /** Writes the current leaf's pending length change to the tree. */
  #flushDelta(): void {
    if (this.#pendingDelta === 0) return;
    this.#tree.add(this.#leaf, 0, this.#pendingDelta);
    this.#pendingDelta = 0;
  }

  #resize(delta: number): void {
    this.#sizes[this.#leaf] = this.#size(this.#leaf) + delta;
    this.#length += delta;
    this.#pendingDelta += delta;
  }

  /** Inserts `text` as a string leaf of its own. */
  #insertLarge(position: number, text: string): void {
    this.#seek(position);
    const at = position - this.#start;
    const size = this.#size(this.#leaf);
    if (at > 0 && at < size) this.#cut(at);
    this.#flushDelta();
    if (size > 0) {
      this.#leaf = this.#newLeaf(at > 0 ? this.#leaf : this.#tree.previous(this.#leaf));
      this.#start = position;
    }
    this.#units[this.#leaf] = text;
    this.#resize(text.length);
  }

  /** If the current leaf is a string, converts the part around `position` into a mutable leaf. */
  #open(position: number): void {
    if (typeof this.#units[this.#leaf] !== 'string') return;
    const from = Math.max(0, position - this.#start - CAPACITY / 4);
    const to = from + CAPACITY / 2;
    if (to < this.#size(this.#leaf)) this.#cut(to);
    if (from > 0) {
      this.#cut(from);
      this.#leaf = this.#tree.next(this.#leaf);
      this.#start += from;
    }
    this.#units[this.#leaf] = unitsOf(this.#units[this.#leaf] as string);
  }

  /** Splits the current leaf at `at`. The first part remains current. */
  #cut(at: number): void {
    this.#flushDelta();
    const leaf = this.#leaf;
    const units = this.#units[leaf] as Units | string;
    const rest = this.#size(leaf) - at;
    const fresh = this.#newLeaf(leaf);
    this.#units[leaf] = units.slice(0, at);
    this.#units[fresh] = units.slice(at, at + rest);
    this.#sizes[leaf] = at;
    this.#sizes[fresh] = rest;
    this.#tree.add(leaf, 0, -rest);
    this.#tree.add(fresh, 0, rest);
  }

  #insertHere(at: number, text: string, from: number, count: number): void {
    const size = this.#size(this.#leaf);
    let units = this.#units[this.#leaf] as Units;
    if (units.length < size + count) units = this.#enlarge(units, size + count);
    if (at < size) units.copyWithin(at + count, at, size);
    for (let index = 0; index < count; index += 1) {
      const unit = text.charCodeAt(from + index);
      if (unit > 255 && units instanceof Uint8Array) {
        units = Uint16Array.from(units);
        this.#units[this.#leaf] = units;
      }
      units[at + index] = unit;
    }
    this.#resize(count);
  }

  #enlarge(units: Units, size: number): Units {
    const capacity = Math.min(CAPACITY, size + GROWTH);
    const larger =
      units instanceof Uint8Array ? new Uint8Array(capacity) : new Uint16Array(capacity);
    larger.set(units);
    this.#units[this.#leaf] = larger;
    return larger;
  }

  /** Splits the full current leaf in half, or adds an empty leaf if the edit is an append. */
  #splitLeaf(at: number): void {
    this.#flushDelta();
    const leaf = this.#leaf;
    if (at === CAPACITY) {
      this.#start += CAPACITY;
      this.#leaf = this.#newLeaf(leaf);
      return;
    }
    const half = CAPACITY / 2;
    this.#cut(half);
    if (at > half) {
      this.#start += half;
      this.#leaf = this.#tree.next(leaf);
    }
  }

  #newLeaf(after: number): number {
    const leaf = this.#free.pop() ?? this.#units.length;
    this.#units[leaf] = new Uint8Array(GROWTH);
    this.#sizes[leaf] = 0;
    this.#tree.insertAfter(after, leaf);
    return leaf;
  }

  /** Removes the empty current leaf, unless it is the only one. */
  #dropLeaf(): void {
    const leaf = this.#leaf;
    const next = this.#tree.next(leaf);
    const previous = this.#tree.previous(leaf);
    if (next === NONE && previous === NONE) return;
    this.#flushDelta();
    this.#tree.remove(leaf);
    this.#units[leaf] = new Uint8Array(0);
    this.#free.push(leaf);
    this.#leaf = next === NONE ? previous : next;
    if (next === NONE) this.#start -= this.#size(previous);
  }
}

function unitsOf(text: string): Units {
  const units = Uint16Array.from({ length: text.length }, (_, index) => text.charCodeAt(index));
  return units.every((unit) => unit < 256) ? Uint8Array.from(units) : units;
}

function textOf(units: Units | string, start: number, end: number): string {
  if (typeof units === 'string') return units.slice(start, end);
  // The leaf size keeps this call below the argument limit.
  return String.fromCharCode.apply(null, units.subarray(start, end) as unknown as number[]);
}
