/**
 * The default: keeps what is used often, also when much else passes by, and what was used just now,
 * as much of each as the requests at hand call for.
 *
 * As in W-TinyLFU, a newcomer enters a *window*. At its end it meets the next victim of the *main*
 * part, and the one that was used less often goes. The main part has a *probation* list, whose end
 * is the next victim, and a *protected* list for those that were used while on probation.
 *
 * How large should the window be? Requests answer that themselves:
 *  - A key comes back soon after it was turned away at the end of the window. A slightly larger
 *    window would have kept it: the window grows by one entry.
 *  - An entry near the end of probation is used. A slightly smaller main part would have lost it:
 *    the window shrinks by one entry.
 *  - A key comes back late after it was turned away. A slightly larger window would not have
 *    helped: the window shrinks by {@link LATE_STEP} of an entry. Without this rule, a window that
 *    had grown large would stay so in a loop, in which nothing comes back soon.
 * The window rests where moving it gains nothing. "Soon" and "near" are the same number of entries,
 * {@link MARGIN} of the capacity.
 *
 * A hit in the main part changes one byte. Its lists are put in order when a victim is looked for.
 *
 * Keys that have gone are remembered by a table of 32-bit marks: part of the key's hash, when it
 * was turned away, and how often it was used. A newer mark takes an older one's place, so the table
 * never grows and a wrong memory does no harm beyond a poorer choice.
 *
 * Counts are halved every 10 x capacity requests, or less often where the tables are much larger
 * than the capacity, as they are after a `clear`. Cost: O(1) on average, at most
 * {@link MOST_CHANCES} steps for a victim; no hashing for a hit; some 17 bytes an entry.
 *
 * Sources: Einziger, Friedman, Manes, "TinyLFU", ACM TOS 2017 (window, admission, aging); the
 * window is steered by marginal gain, as Megiddo and Modha do in ARC, and not by climbing hit
 * rates; a victim's second chance is that of CLOCK, Corbato 1968.
 */
import { grown, Lists } from './lists.ts';
import { Policy, type PolicyContext } from './policy.ts';

const WINDOW = 0;
const PROBATION = 1;
const PROTECTED = 2;

const FIRST_WINDOW = 0.02;
const LARGEST_WINDOW = 0.99;
const PROTECTED_SHARE = 0.6;
const MARGIN = 0.2;
/** By how many entries a late return shrinks the window. */
const LATE_STEP = 0.05;
/** How much more often a newcomer must have been used. Equals would only displace each other. */
const ADVANTAGE = 1.25;
const MOST_USES = 15;
const AGING_PERIOD = 10;
const SMALLEST_TABLE = 1_024;
/** An entry's state: 4 bits of uses, 2 that say in which list it is, 1 for "used there". */
const LIST_SHIFT = 4;
const LIST_BITS = 3;
const USED = 0x40;
/** How many entries that were used are passed over for one victim. */
const MOST_CHANCES = 64;
/** A mark's parts: 16 bits of hash, 11 of time, 1 that says "turned away", 4 of uses. */
const HASH_PART = 0xffff0000 | 0;
const TIMES = 0x7ff;
const TURNED_AWAY = 0x10;
/** A margin's worth of entries in the units of a mark's time, or fewer where they are few. */
const MARGIN_TICKS = 128;

export class Adaptive<K> extends Policy<K> {
  readonly #context: PolicyContext;
  readonly #lists = new Lists(3);
  #states = new Uint8Array(64);
  #hashes = new Uint32Array(64);
  /** When each entry came on probation, counted in such arrivals. */
  #arrivals = new Uint32Array(64);
  #arrived = 0;
  #marks = new Uint32Array(SMALLEST_TABLE);
  /** The time that marks are measured in: it goes on as entries are turned away. */
  #tick = 0;
  #turnedAwayInTick = 0;
  /** How many entries are turned away in a tick. */
  #tickLength = 1;
  #capacity = 1;
  /** How many entries the window is meant to hold, with a fraction. */
  #window = FIRST_WINDOW;
  #requests = 0;
  #agingPeriod = AGING_PERIOD;

  constructor(context: PolicyContext) {
    super();
    this.#context = context;
  }

  add(slot: number, key: K): void {
    if (slot >= this.#states.length) this.#grow(slot * 2);
    this.#lists.push(WINDOW, slot);
    this.#begin(slot, key);
  }

  /** Entries of the main part move only when a victim is looked for, so that a hit is quick. */
  hit(slot: number): void {
    const state = this.#states[slot]!;
    const uses = (state & MOST_USES) < MOST_USES ? 1 : 0;
    this.#countRequest();
    if ((state & (LIST_BITS << LIST_SHIFT)) === 0) {
      this.#states[slot] = state + uses;
      this.#lists.toFront(WINDOW, slot);
    } else if ((state & USED) === 0) {
      this.#states[slot] = (state | USED) + uses;
      if (this.#listOf(slot) === PROBATION) this.#noteLateUse(slot);
    } else {
      this.#states[slot] = state + uses;
    }
  }

  victim(): number {
    const oldest = this.#oldestOfMain();
    if (this.#lists.sizes[WINDOW]! < Math.floor(this.#window) && oldest >= 0) return oldest;
    const newcomer = this.#lists.last(WINDOW);
    if (oldest < 0) return newcomer;
    if (newcomer < 0) return oldest;
    if (this.#usesOf(newcomer) <= this.#usesOf(oldest) * ADVANTAGE) return newcomer;
    this.#toProbation(WINDOW);
    return oldest;
  }

  remove(slot: number, _key: K, evicted: boolean): void {
    const from = this.#listOf(slot);
    this.#lists.remove(from, slot);
    if (evicted) this.#mark(slot, from);
  }

  override replace(slot: number, _victim: K, key: K): void {
    const from = this.#listOf(slot);
    this.#mark(slot, from);
    if (from === WINDOW) {
      this.#lists.toFront(WINDOW, slot);
    } else {
      this.#lists.remove(from, slot);
      this.#lists.push(WINDOW, slot);
    }
    this.#begin(slot, key);
  }

  /** A new entry is at the front of the window. */
  #begin(slot: number, key: K): void {
    this.#resize(this.#context.capacity());
    const hash = this.#context.hashOf(key);
    this.#hashes[slot] = hash;
    this.#states[slot] = Math.min(MOST_USES, 1 + this.#remember(hash));
    this.#countRequest();
    while (this.#lists.sizes[WINDOW]! > Math.max(1, this.#window)) this.#toProbation(WINDOW);
  }

  /** Remembers an entry that goes. */
  #mark(slot: number, from: number): void {
    if (this.#marks.length < 2 * this.#capacity) this.#growMarks();
    const hash = this.#hashes[slot]!;
    const turnedAway = from === WINDOW ? TURNED_AWAY | (this.#tick << 5) : 0;
    if (from === WINDOW) this.#countTurnedAway();
    this.#marks[hash & (this.#marks.length - 1)] =
      (hash & HASH_PART) | turnedAway | this.#usesOf(slot);
  }

  #listOf(slot: number): number {
    return (this.#states[slot]! >> LIST_SHIFT) & LIST_BITS;
  }

  #usesOf(slot: number): number {
    return this.#states[slot]! & MOST_USES;
  }

  /** How often a key that is not here was used; lets the window grow if it went too early. */
  #remember(hash: number): number {
    const mark = this.#marks[hash & (this.#marks.length - 1)]!;
    if (mark === 0 || ((mark ^ hash) & HASH_PART) !== 0) return 0;
    if ((mark & TURNED_AWAY) !== 0) {
      const age = (this.#tick - (mark >>> 5)) & TIMES;
      const isSoon = age < Math.min(MARGIN_TICKS, MARGIN * this.#capacity);
      this.#moveWindow(isSoon ? 1 : -LATE_STEP);
    }
    return mark & MOST_USES;
  }

  #noteLateUse(slot: number): void {
    const fromEnd = this.#arrivals[slot]! - this.#arrivals[this.#lists.last(PROBATION)]!;
    if (fromEnd < MARGIN * this.#capacity) this.#moveWindow(-1);
  }

  #toProbation(from: number): void {
    const slot = this.#lists.last(from);
    this.#lists.remove(from, slot);
    this.#arrivals[slot] = ++this.#arrived;
    this.#enter(PROBATION, slot);
  }

  #enter(list: number, slot: number): void {
    this.#states[slot] = this.#usesOf(slot) | (list << LIST_SHIFT);
    this.#lists.push(list, slot);
  }

  /** The next victim of the main part; those that were used on probation become protected. */
  #oldestOfMain(): number {
    const mostProtected = (this.#capacity - this.#window) * PROTECTED_SHARE;
    for (let chances = 0; ; chances += 1) {
      while (this.#lists.sizes[PROTECTED]! > mostProtected) {
        const last = this.#lists.last(PROTECTED);
        if ((this.#states[last]! & USED) === 0 || chances >= MOST_CHANCES) {
          this.#toProbation(PROTECTED);
        } else {
          chances += 1;
          this.#states[last]! &= ~USED;
          this.#lists.toFront(PROTECTED, last);
        }
      }
      const oldest = this.#lists.last(PROBATION);
      if (oldest < 0) return this.#lists.last(PROTECTED);
      if ((this.#states[oldest]! & USED) === 0 || chances >= MOST_CHANCES) return oldest;
      this.#lists.remove(PROBATION, oldest);
      this.#enter(PROTECTED, oldest);
    }
  }

  #moveWindow(entries: number): void {
    const window = this.#window + entries;
    this.#window = Math.min(LARGEST_WINDOW * this.#capacity, Math.max(0, window));
  }

  /** The window keeps its share when the capacity changes, as it does where only weight counts. */
  #resize(capacity: number): void {
    if (capacity === this.#capacity) return;
    this.#window *= capacity / this.#capacity;
    this.#capacity = capacity;
    this.#tickLength = Math.max(1, (MARGIN * capacity) / MARGIN_TICKS);
    this.#agingPeriod = Math.max(AGING_PERIOD * capacity, this.#marks.length / 4);
  }

  /** {@link MARGIN_TICKS} pass while a margin's worth of entries is turned away. */
  #countTurnedAway(): void {
    this.#turnedAwayInTick += 1;
    if (this.#turnedAwayInTick < this.#tickLength) return;
    this.#turnedAwayInTick -= this.#tickLength;
    this.#tick = (this.#tick + 1) & TIMES;
  }

  #countRequest(): void {
    this.#requests += 1;
    if (this.#requests >= this.#agingPeriod) this.#halveUses();
  }

  /** Of entries and of keys that have gone alike, or one would be favoured. */
  #halveUses(): void {
    this.#requests = 0;
    // Four states at a time: the half of a count of at most 15 stays within its own bits.
    const four = new Uint32Array(this.#states.buffer);
    for (let i = 0; i < four.length; i += 1) {
      four[i] = ((four[i]! >>> 1) & 0x07070707) | (four[i]! & 0xf0f0f0f0);
    }
    const marks = this.#marks;
    for (let i = 0; i < marks.length; i += 1) {
      marks[i] = (marks[i]! & ~MOST_USES) | ((marks[i]! & MOST_USES) >>> 1);
    }
  }

  /** A mark's place in a table twice as long is one of two, so it is put into both. */
  #growMarks(): void {
    while (this.#marks.length < 2 * this.#capacity) {
      const longer = grown(this.#marks, this.#marks.length * 2);
      longer.set(this.#marks, this.#marks.length);
      this.#marks = longer;
    }
  }

  #grow(length: number): void {
    this.#states = grown(this.#states, length);
    this.#hashes = grown(this.#hashes, length);
    this.#arrivals = grown(this.#arrivals, length);
  }
}
