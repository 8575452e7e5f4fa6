/**
 * Event-time timers: a binary heap of times, each with its keys.
 *
 * Timers are not committed: operators rebuild them from their state. They fire in order of time,
 * then key, so the order does not depend on restarts or evictions. They cannot be cancelled: the
 * callback must ignore a stale one.
 *
 * `evict` turns the heap into a sorted run, as in an external merge sort. Memory then holds one
 * page of each run, and `fire` merges the runs with the timers added since.
 */

import { countWhile } from '@ds/internal';
import type { StateMap } from './state.ts';

/** Shared by the timers of a task, so that one watermark cannot produce unbounded output. */
export interface Budget {
  /** The number of timers that may still fire. */
  remaining: number;
  /** Whether a due timer has yet to fire. */
  isExceeded: boolean;
}

type Timer = [time: number, key: string];
export type TimerPage = Timer[];

interface Run {
  /** The next timers, the earliest last. Never empty. */
  page: TimerPage;
  /** The numbers of the remaining pages, `end` excluded. */
  next: number;
  readonly end: number;
}

const PAGE_TIMERS = 128;
const PAGE_LENGTH = 8_192;

const compareKeys = (a: string, b: string): number => (a < b ? -1 : a === b ? 0 : 1);
const compare = (a: Timer, b: Timer): number => a[0] - b[0] || compareKeys(a[1], b[1]);

export class Timers {
  /** The number of timers that `evict` would move. */
  size = 0;
  readonly #budget: Budget;
  readonly #pages: StateMap<TimerPage>;
  readonly #keys = new Map<number, string[]>();
  readonly #heap: number[] = [];
  /** Ordered by their next timer, the earliest last. */
  readonly #runs: Run[] = [];
  #pageCount = 0;

  /** @param pages holds the pages of the runs */
  constructor(budget: Budget, pages: StateMap<TimerPage>) {
    this.#budget = budget;
    this.#pages = pages;
  }

  add(time: number, key: string): void {
    this.size += 1;
    const keys = this.#keys.get(time);
    if (keys !== undefined) {
      keys.push(key);
      return;
    }
    this.#keys.set(time, [key]);
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && heap[(at - 1) >> 1]! > time; at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = time;
  }

  /**
   * Calls back once per time and key up to `limit`, inclusive, while the budget lasts. The callback
   * may add later timers.
   */
  fire(limit: number, callback: (key: string, time: number) => void): void {
    const budget = this.#budget;
    while (this.#heap.length > 0 || this.#runs.length > 0) {
      const inHeap = this.#heap[0] ?? Infinity;
      const inRuns = this.#runs.at(-1)?.page.at(-1)?.[0] ?? Infinity;
      if (Math.min(inHeap, inRuns) > limit) return;
      if (budget.remaining <= 0) {
        budget.isExceeded = true;
        return;
      }
      if (inRuns < inHeap) {
        budget.remaining -= 1;
        callback(this.#shiftRuns(), inRuns);
        continue;
      }
      const keys = this.#shiftHeap();
      if (inRuns === inHeap || keys.length > budget.remaining) {
        const page = keys.map((key): Timer => [inHeap, key]).reverse();
        this.#insert({ page, next: 0, end: 0 });
        this.size += page.length;
        continue;
      }
      budget.remaining -= keys.length;
      for (const key of keys) callback(key, inHeap);
    }
  }

  /** Moves the timers in memory to pages. */
  evict(): void {
    // Runs that have no further page join the new one, which keeps their number small.
    const timers: Timer[] = [];
    for (const run of this.#runs.splice(0)) {
      if (run.next < run.end) this.#runs.push(run);
      else for (const timer of run.page) timers.push(timer);
    }
    while (this.#heap.length > 0) {
      const time = this.#heap[0]!;
      for (const key of this.#shiftHeap()) timers.push([time, key]);
    }
    this.size = 0;
    timers.sort(compare);
    const next = this.#pageCount;
    for (let at = 0; at < timers.length;) {
      const page: TimerPage = [];
      let length = 0;
      while (at < timers.length && page.length < PAGE_TIMERS && length < PAGE_LENGTH) {
        length += timers[at]![1].length;
        page.push(timers[at++]!);
      }
      this.#pages.set(`${this.#pageCount++}`, page.reverse());
    }
    this.#insert({ page: [], next, end: this.#pageCount });
  }

  /** Removes the earliest timer of the runs, and its duplicates. Returns its key. */
  #shiftRuns(): string {
    const first = this.#runs.at(-1)!.page.at(-1)!;
    while (this.#runs.length > 0 && compare(this.#runs.at(-1)!.page.at(-1)!, first) === 0) {
      const run = this.#runs.pop()!;
      run.page.pop();
      if (run.end === 0) this.size -= 1;
      this.#insert(run);
    }
    return first[1];
  }

  /** Puts a run in its place, after loading its next page if necessary. Drops a finished run. */
  #insert(run: Run): void {
    if (run.page.length === 0) {
      if (run.next === run.end) return;
      const name = `${run.next++}`;
      run.page = this.#pages.get(name)!;
      this.#pages.delete(name);
    }
    const runs = this.#runs;
    const head = run.page.at(-1)!;
    const later = countWhile(runs, ({ page }) => compare(page.at(-1)!, head) > 0);
    runs.splice(later, 0, run);
  }

  /** Removes the earliest time of the heap. Returns its distinct keys in order. */
  #shiftHeap(): string[] {
    const time = this.#pop();
    const keys = this.#keys.get(time)!;
    this.#keys.delete(time);
    this.size -= keys.length;
    if (keys.length === 1) return keys;
    return keys.sort(compareKeys).filter((key, at) => key !== keys[at - 1]);
  }

  #pop(): number {
    const heap = this.#heap;
    const first = heap[0]!;
    const last = heap.pop()!;
    if (heap.length === 0) return first;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]! < heap[child]!) child += 1;
      if (heap[child]! >= last) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}
