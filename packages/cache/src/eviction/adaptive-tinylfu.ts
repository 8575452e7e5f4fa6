/**
 * The default policy: W-TinyLFU with an adaptive window, which balances recency and frequency and
 * resists scans.
 *
 * A new entry enters the LRU *window*. When it reaches the tail, it competes with the next victim
 * of the *main* region. It wins if it is used more frequently, or if its last two uses are both
 * more recent than the victim's last. The main region has a *probation* list, whose tail is the
 * next victim, and a *protected* list for entries that were hit while on probation.
 *
 * The window size adapts to three signals:
 * - A key returns soon after admission rejected it. A slightly larger window would have kept it, so
 *   the window grows by one entry.
 * - An entry near the tail of probation is hit. A slightly smaller main region would have lost it,
 *   so the window shrinks by one entry.
 * - A rejected key returns too late even for LRU, so the window shrinks by {@link LATE_STEP}
 *   entries. Otherwise a large window would never shrink under a looping workload.
 *
 * The size converges where the marginal gains are equal. "Soon" and "near" both mean {@link MARGIN}
 * of the capacity.
 *
 * That optimum is local: it misses keys that return after more than the margin. So the policy also
 * keeps score against a {@link ShadowLru}. Each miss that LRU would have hit grows the window.
 * While LRU leads, the window grows faster and does not shrink, and a victim that LRU would have
 * evicted loses whatever its frequency.
 *
 * Hits are buffered, and applied in order before any other operation. A hit in the main region
 * moves nothing: its lists are reordered lazily, during eviction.
 *
 * Evicted keys are remembered in a direct-mapped table of *marks*, each with the hash, the times of
 * rejection and last use, and the frequency. A new mark overwrites the old one, so the table is
 * bounded, and a collision only worsens an eviction choice.
 *
 * Frequencies are halved every 10 x capacity requests, or less often if the tables are much larger
 * than the capacity, as after `clear`. Cost: amortized O(1), at most {@link MAX_CHANCES} steps per
 * victim; no hashing on a hit; 20 bytes per entry, and 16 to 32 more for marks.
 *
 * Sources: Einziger, Friedman, Manes, "TinyLFU", ACM TOS 2017 (window, admission, aging). The
 * window adapts by marginal gain as in ARC (Megiddo and Modha), not by hill climbing. The second
 * chance is that of CLOCK (Corbato 1968), and admission by recency that of LIRS (Jiang and Zhang).
 */

import { grown } from '@ds/internal';
import { Lists } from './lists.ts';
import { Policy, type PolicyContext } from './policy.ts';
import { EPOCH_MASK, ShadowLru } from './shadow-lru.ts';

const WINDOW = 0;
const PROBATION = 1;
const PROTECTED = 2;

const FIRST_WINDOW = 0.02;
/**
 * The share of the capacity by which the window may exceed its target if entries have weights. A
 * heavy entry then displaces rejected entries of the window, instead of entries of the main region,
 * and a light one pushes no entry into the main region without admission.
 */
const WEIGHTED_SLACK = 0.03;
const PROTECTED_SHARE = 0.4;
const MARGIN = 0.15;
/** Entries by which the late return of a rejected key shrinks the window. */
const LATE_STEP = 0.2;
/** Entries by which a miss that LRU would have hit grows the window, usually and if LRU leads. */
const LRU_STEP = 0.25;
const LRU_LEADING_STEP = 2.25;
/** LRU's score, as shares of the capacity: its bounds, and the value above which LRU leads. */
const MIN_SCORE = -0.5;
const MAX_SCORE = 0.25;
const LEADING_SCORE = 0.01;
/** What LRU's score loses for a hit that LRU would have missed. */
const MISS_PENALTY = 2;
/** What it loses for a late return. This ends LRU's lead when a loop makes both policies miss. */
const LATE_PENALTY = 0.02;
/**
 * Factor by which a candidate's frequency must exceed the victim's. Admitting equals would only
 * cause churn.
 */
const ADVANTAGE = 1.5;
const MAX_USES = 15;
const AGING_PERIOD = 10;
const BUFFERED_HITS = 256;
const SMALLEST_TABLE = 1_024;
/**
 * An entry's state, from the lowest bit: 4 bits of frequency, 2 of list id, a reference bit, 1 for
 * "used more than once", and 12 each for the epochs of the last use and of the use before it.
 */
const LIST_SHIFT = 4;
const LIST_BITS = 3;
const USED = 0x40;
const REUSED = 0x80;
const LAST_SHIFT = 8;
const LAST_BITS = EPOCH_MASK << LAST_SHIFT;
const PREVIOUS_SHIFT = 20;
/** Maximum number of referenced entries skipped per eviction. */
const MAX_CHANCES = 64;
/**
 * A mark is two words: the hash, and the frequency and last use as in a state, with a bit for
 * "rejected by admission" and the rejection time in the upper 12 bits.
 */
const TICK_SHIFT = 20;
const TIMES = 0xfff;
const REJECTED = 0x10;
/** The margin in ticks, the time unit of marks. In a small cache the margin spans fewer ticks. */
const MARGIN_TICKS = 128;

export class Adaptive<K> extends Policy<K> {
  readonly #context: PolicyContext;
  readonly #lists = new Lists(3);
  readonly #hits = new Int32Array(BUFFERED_HITS);
  #hitCount = 0;
  readonly #lru = new ShadowLru();
  /** Recent hits of LRU minus those of this policy. */
  #lruScore = 0;
  #lruLeads = false;
  /** Late returns since the last hit. */
  #lateRun = 0;
  #states = new Int32Array(64);
  #hashes = new Int32Array(64);
  /** For each entry, the sequence number of its arrival on probation. */
  #arrivals = new Uint32Array(64);
  #arrived = 0;
  #marks = new Int32Array(2 * SMALLEST_TABLE);
  /** Logical time for marks, advanced by rejections. */
  #tick = 0;
  #rejectedInTick = 0;
  /** Rejections per tick. */
  #tickLength = 1;
  #capacity = 1;
  /** Target size of the window, in fractional entries. */
  #window = FIRST_WINDOW;
  /** Entries by which the window may exceed its target. */
  #slack = 0;
  #requests = 0;
  #agingPeriod = AGING_PERIOD;

  constructor(context: PolicyContext) {
    super();
    this.#context = context;
  }

  add(slot: number, key: K): void {
    this.#applyHits();
    if (slot >= this.#states.length) this.#grow(slot * 2);
    this.#lists.push(WINDOW, slot);
    this.#begin(slot, key);
  }

  /** Only buffers the hit. That keeps `get` small enough to inline, and overlaps memory reads. */
  hit(slot: number): void {
    const count = this.#hitCount;
    this.#hits[count] = slot;
    this.#hitCount = count + 1;
    if (count === BUFFERED_HITS - 1) this.#applyHits();
  }

  #applyHits(): void {
    const count = this.#hitCount;
    const hits = this.#hits;
    const states = this.#states;
    const lru = this.#lru;
    this.#hitCount = 0;
    if (count > 0) this.#lateRun = 0;
    for (let i = 0; i < count; i += 1) {
      const slot = hits[i]!;
      const state = states[slot]!;
      if (!lru.use(lastUse(state))) this.#scoreLru(-MISS_PENALTY);
      states[slot] = afterUse(state, lru.epoch) | USED;
      if ((state & (LIST_BITS << LIST_SHIFT)) === 0) this.#lists.toFront(WINDOW, slot);
      else if ((state & USED) === 0 && this.#listOf(slot) === PROBATION) this.#noteLateUse(slot);
    }
    this.#countRequests(count);
  }

  victim(): number {
    if (this.#hitCount > 0) this.#applyHits();
    const oldest = this.#oldestOfMain();
    if (this.#lists.sizes[WINDOW]! < Math.floor(this.#window) && oldest >= 0) return oldest;
    const newcomer = this.#lists.last(WINDOW);
    if (oldest < 0) return newcomer;
    if (newcomer < 0) return oldest;
    if (!this.#admits(this.#states[newcomer]!, this.#states[oldest]!)) return newcomer;
    this.#toProbation(WINDOW);
    return oldest;
  }

  remove(slot: number, _key: K, evicted: boolean): void {
    this.#applyHits();
    const from = this.#listOf(slot);
    this.#lists.remove(from, slot);
    if (evicted) this.#mark(slot, from);
    else this.#lru.delete(lastUse(this.#states[slot]!));
  }

  /** A window of the old size could fill a smaller cache, and displace all frequent entries. */
  override resized(): void {
    this.#applyHits();
    this.#resize(this.#context.capacity());
    while (this.#lists.sizes[WINDOW]! > Math.max(1, this.#window)) this.#toProbation(WINDOW);
  }

  override order(): number[] {
    this.#applyHits();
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

  /** Whether the window's oldest entry displaces the victim. Both are given by their state. */
  #admits(newcomer: number, victim: number): boolean {
    if ((newcomer & MAX_USES) > (victim & MAX_USES) * ADVANTAGE) return true;
    const lru = this.#lru;
    if (this.#lruLeads && !lru.holds(lastUse(victim))) return true;
    if ((newcomer & REUSED) === 0) return false;
    return lru.ageOf(newcomer >>> PREVIOUS_SHIFT) + 1 < lru.ageOf(lastUse(victim));
  }

  /** Initializes a new entry that is already at the head of the window. */
  #begin(slot: number, key: K): void {
    this.#resize(this.#context.capacity());
    const hash = this.#context.hashOf(key) | 0;
    this.#hashes[slot] = hash;
    this.#states[slot] = this.#firstState(hash);
    this.#countRequests(1);
    const most = Math.max(1, this.#window) + this.#slack;
    while (this.#lists.sizes[WINDOW]! > most) this.#toProbation(WINDOW);
  }

  /** Writes the mark of an evicted entry. */
  #mark(slot: number, from: number): void {
    if (this.#marks.length < 4 * this.#capacity) this.#growMarks();
    const hash = this.#hashes[slot]!;
    const rejected = from === WINDOW ? REJECTED | (this.#tick << TICK_SHIFT) : 0;
    if (from === WINDOW) this.#countRejection();
    const at = (hash << 1) & (this.#marks.length - 1);
    this.#marks[at] = hash;
    this.#marks[at + 1] = (this.#states[slot]! & (LAST_BITS | MAX_USES)) | rejected;
  }

  #listOf(slot: number): number {
    return (this.#states[slot]! >> LIST_SHIFT) & LIST_BITS;
  }

  /** Returns the state of a new entry, and adapts the window if its key has a mark. */
  #firstState(hash: number): number {
    const lru = this.#lru;
    const at = (hash << 1) & (this.#marks.length - 1);
    const mark = this.#marks[at + 1]!;
    if (this.#marks[at] !== hash || mark === 0) {
      lru.add();
      return 1 | (lru.epoch << LAST_SHIFT);
    }

    const lruHits = lru.use(lastUse(mark));
    if ((mark & REJECTED) !== 0) {
      const age = (this.#tick - (mark >>> TICK_SHIFT)) & TIMES;
      if (age < Math.min(MARGIN_TICKS, MARGIN * this.#capacity)) this.#moveWindow(1);
      else if (!lruHits && this.#lruLeads) this.#noteFutileLead();
      else if (!lruHits) this.#moveWindow(-LATE_STEP);
    }
    if (lruHits) {
      this.#scoreLru(1);
      this.#moveWindow(this.#lruLeads ? LRU_LEADING_STEP : LRU_STEP);
    }
    return afterUse(mark & (LAST_BITS | MAX_USES), lru.epoch);
  }

  #noteLateUse(slot: number): void {
    if (this.#lruLeads) return;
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
    this.#states[slot] =
      (this.#states[slot]! & ~(USED | (LIST_BITS << LIST_SHIFT))) | (list << LIST_SHIFT);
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

  /** Weakens LRU's lead, and quickly once following it yields no hits at all. */
  #noteFutileLead(): void {
    this.#lateRun += 1;
    this.#scoreLru(this.#lateRun > 2 * this.#capacity ? -1 : -LATE_PENALTY);
  }

  #scoreLru(points: number): void {
    const capacity = this.#capacity;
    const score = Math.max(MIN_SCORE * capacity, this.#lruScore + points);
    this.#lruScore = Math.min(MAX_SCORE * capacity, score);
    this.#lruLeads = this.#lruScore > LEADING_SCORE * capacity;
  }

  #moveWindow(entries: number): void {
    const window = this.#window + entries;
    this.#window = Math.min(this.#capacity, Math.max(0, window));
  }

  /** Scales the window with the capacity, which varies in a cache bounded by weight. */
  #resize(capacity: number): void {
    if (capacity === this.#capacity) return;
    this.#window *= capacity / this.#capacity;
    this.#capacity = capacity;
    if (this.#context.isWeighted) this.#slack = Math.ceil(WEIGHTED_SLACK * capacity);
    this.#lru.resize(capacity);
    this.#tickLength = Math.max(1, (MARGIN * capacity) / MARGIN_TICKS);
    this.#agingPeriod = Math.max(
      AGING_PERIOD * capacity,
      this.#states.length,
      this.#marks.length >> 3,
    );
  }

  /** Advances the time by {@link MARGIN_TICKS} per margin of rejected entries. */
  #countRejection(): void {
    this.#rejectedInTick += 1;
    if (this.#rejectedInTick < this.#tickLength) return;
    this.#rejectedInTick -= this.#tickLength;
    this.#tick = (this.#tick + 1) & TIMES;
  }

  #countRequests(count: number): void {
    this.#requests += count;
    if (this.#requests >= this.#agingPeriod) this.#halveUses();
  }

  /** Ages the frequencies of entries and of marks together, so that they stay comparable. */
  #halveUses(): void {
    this.#requests = 0;
    const states = this.#states;
    const marks = this.#marks;
    for (let i = 0; i < states.length; i += 1) states[i] = halved(states[i]!);
    for (let i = 1; i < marks.length; i += 2) marks[i] = halved(marks[i]!);
  }

  /** Doubles the table. Each mark could map to either half, so it is copied to both. */
  #growMarks(): void {
    while (this.#marks.length < 4 * this.#capacity) {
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

function lastUse(state: number): number {
  return (state >> LAST_SHIFT) & EPOCH_MASK;
}

/** Counts a use in `epoch`. */
function afterUse(state: number, epoch: number): number {
  // 1 at MAX_USES and otherwise 0, without a branch that the CPU would mispredict.
  const overflow = ((state & MAX_USES) + 1) >> 4;
  const low = ((state & 0xff) + 1 - overflow) | REUSED;
  return low | (epoch << LAST_SHIFT) | (lastUse(state) << PREVIOUS_SHIFT);
}

function halved(state: number): number {
  return (state & ~MAX_USES) | ((state & MAX_USES) >> 1);
}
