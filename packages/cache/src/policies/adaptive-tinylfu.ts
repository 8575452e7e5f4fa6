/**
 * The default policy: W-TinyLFU with an adaptive window, which balances recency and frequency and
 * resists scans.
 *
 * A new entry enters the LRU *window*. When it reaches the tail, it competes with the next victim
 * of the *main* region, and the less frequently used one is evicted. The main region has a
 * *probation* list, whose tail is the next victim, and a *protected* list for entries that were hit
 * while on probation.
 *
 * The window size adapts to three signals:
 * - A key returns soon after admission rejected it. A slightly larger window would have kept it, so
 *   the window grows by one entry.
 * - An entry near the tail of probation is hit. A slightly smaller main region would have lost it,
 *   so the window shrinks by one entry.
 * - A rejected key returns late. A slightly larger window would not have helped, so the window
 *   shrinks by {@link LATE_STEP} entries. Otherwise a large window would never shrink under a
 *   looping workload, in which no key returns soon.
 *
 * The size converges where the marginal gains are equal. "Soon" and "near" both mean {@link MARGIN}
 * of the capacity.
 *
 * A hit in the main region writes one byte. Its lists are reordered lazily, during eviction.
 *
 * Evicted keys are remembered in a direct-mapped table of 32-bit *marks*, each with part of the
 * hash, the rejection time and the frequency. A new mark overwrites the old one, so the table is
 * bounded, and a collision only worsens an eviction choice.
 *
 * Frequencies are halved every 10 x capacity requests, or less often if the tables are much larger
 * than the capacity, as after `clear`. Cost: amortized O(1), at most {@link MAX_CHANCES} steps per
 * victim; no hashing on a hit; about 17 bytes per entry.
 *
 * Sources: Einziger, Friedman, Manes, "TinyLFU", ACM TOS 2017 (window, admission, aging). The
 * window adapts by marginal gain as in ARC (Megiddo and Modha), not by hill climbing. The second
 * chance is that of CLOCK (Corbato 1968).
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
/** Entries by which the late return of a rejected key shrinks the window. */
const LATE_STEP = 0.05;
/**
 * Factor by which a candidate's frequency must exceed the victim's. Admitting equals would only
 * cause churn.
 */
const ADVANTAGE = 1.25;
const MAX_USES = 15;
const AGING_PERIOD = 10;
const SMALLEST_TABLE = 1_024;
/** An entry's state byte: 4 bits of frequency, 2 bits of list id, and a reference bit. */
const LIST_SHIFT = 4;
const LIST_BITS = 3;
const USED = 0x40;
/** Maximum number of referenced entries skipped per eviction. */
const MAX_CHANCES = 64;
/** A mark: 16 bits of hash, 11 of time, 1 for "rejected by admission", and 4 of frequency. */
const HASH_PART = 0xffff0000 | 0;
const TIMES = 0x7ff;
const REJECTED = 0x10;
/** The margin in ticks, the time unit of marks. In a small cache the margin spans fewer ticks. */
const MARGIN_TICKS = 128;

export class Adaptive<K> extends Policy<K> {
  readonly #context: PolicyContext;
  readonly #lists = new Lists(3);
  #states = new Uint8Array(64);
  #hashes = new Uint32Array(64);
  /** For each entry, the sequence number of its arrival on probation. */
  #arrivals = new Uint32Array(64);
  #arrived = 0;
  #marks = new Uint32Array(SMALLEST_TABLE);
  /** Logical time for marks, advanced by rejections. */
  #tick = 0;
  #rejectedInTick = 0;
  /** Rejections per tick. */
  #tickLength = 1;
  #capacity = 1;
  /** Target size of the window, in fractional entries. */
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

  /** A hit in the main region only sets the reference bit. The entry moves during eviction. */
  hit(slot: number): void {
    const state = this.#states[slot]!;
    const uses = (state & MAX_USES) < MAX_USES ? 1 : 0;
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

  override order(): number[] {
    return [PROBATION, WINDOW, PROTECTED].flatMap((list) => this.#lists.fromLast(list));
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

  /** Initializes a new entry that is already at the head of the window. */
  #begin(slot: number, key: K): void {
    this.#resize(this.#context.capacity());
    const hash = this.#context.hashOf(key);
    this.#hashes[slot] = hash;
    this.#states[slot] = Math.min(MAX_USES, 1 + this.#remember(hash));
    this.#countRequest();
    while (this.#lists.sizes[WINDOW]! > Math.max(1, this.#window)) this.#toProbation(WINDOW);
  }

  /** Writes the mark of an evicted entry. */
  #mark(slot: number, from: number): void {
    if (this.#marks.length < 2 * this.#capacity) this.#growMarks();
    const hash = this.#hashes[slot]!;
    const rejected = from === WINDOW ? REJECTED | (this.#tick << 5) : 0;
    if (from === WINDOW) this.#countRejection();
    this.#marks[hash & (this.#marks.length - 1)] =
      (hash & HASH_PART) | rejected | this.#usesOf(slot);
  }

  #listOf(slot: number): number {
    return (this.#states[slot]! >> LIST_SHIFT) & LIST_BITS;
  }

  #usesOf(slot: number): number {
    return this.#states[slot]! & MAX_USES;
  }

  /**
   * Returns the remembered frequency of an absent key, and adapts the window if the key was
   * rejected.
   */
  #remember(hash: number): number {
    const mark = this.#marks[hash & (this.#marks.length - 1)]!;
    if (mark === 0 || ((mark ^ hash) & HASH_PART) !== 0) return 0;
    if ((mark & REJECTED) !== 0) {
      const age = (this.#tick - (mark >>> 5)) & TIMES;
      const isSoon = age < Math.min(MARGIN_TICKS, MARGIN * this.#capacity);
      this.#moveWindow(isSoon ? 1 : -LATE_STEP);
    }
    return mark & MAX_USES;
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

  /** The next victim of the main region. Promotes referenced probation entries on the way. */
  #oldestOfMain(): number {
    const mostProtected = (this.#capacity - this.#window) * PROTECTED_SHARE;
    for (let chances = 0; ; chances += 1) {
      while (this.#lists.sizes[PROTECTED]! > mostProtected) {
        const last = this.#lists.last(PROTECTED);
        if ((this.#states[last]! & USED) === 0 || chances >= MAX_CHANCES) {
          this.#toProbation(PROTECTED);
        } else {
          chances += 1;
          this.#states[last]! &= ~USED;
          this.#lists.toFront(PROTECTED, last);
        }
      }
      const oldest = this.#lists.last(PROBATION);
      if (oldest < 0) return this.#lists.last(PROTECTED);
      if ((this.#states[oldest]! & USED) === 0 || chances >= MAX_CHANCES) return oldest;
      this.#lists.remove(PROBATION, oldest);
      this.#enter(PROTECTED, oldest);
    }
  }

  #moveWindow(entries: number): void {
    const window = this.#window + entries;
    this.#window = Math.min(LARGEST_WINDOW * this.#capacity, Math.max(0, window));
  }

  /** Scales the window with the capacity, which varies in a cache bounded only by weight. */
  #resize(capacity: number): void {
    if (capacity === this.#capacity) return;
    this.#window *= capacity / this.#capacity;
    this.#capacity = capacity;
    this.#tickLength = Math.max(1, (MARGIN * capacity) / MARGIN_TICKS);
    this.#agingPeriod = Math.max(AGING_PERIOD * capacity, this.#marks.length / 4);
  }

  /** Advances the time by {@link MARGIN_TICKS} per margin of rejected entries. */
  #countRejection(): void {
    this.#rejectedInTick += 1;
    if (this.#rejectedInTick < this.#tickLength) return;
    this.#rejectedInTick -= this.#tickLength;
    this.#tick = (this.#tick + 1) & TIMES;
  }

  #countRequest(): void {
    this.#requests += 1;
    if (this.#requests >= this.#agingPeriod) this.#halveUses();
  }

  /** Ages the frequencies of entries and of marks together, so that they stay comparable. */
  #halveUses(): void {
    this.#requests = 0;
    // Halves four state bytes per step. The masks keep each count within its own 4 bits.
    const four = new Uint32Array(this.#states.buffer);
    for (let i = 0; i < four.length; i += 1) {
      four[i] = ((four[i]! >>> 1) & 0x07070707) | (four[i]! & 0xf0f0f0f0);
    }
    const marks = this.#marks;
    for (let i = 0; i < marks.length; i += 1) {
      marks[i] = (marks[i]! & ~MAX_USES) | ((marks[i]! & MAX_USES) >>> 1);
    }
  }

  /** Doubles the table. Each mark could map to either half, so it is copied to both. */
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
