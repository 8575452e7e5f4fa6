/** Window definitions. Fixed windows are aligned to the Unix epoch. */
import { argument, integer, type Validator } from '@ds/internal';
import type { Fold } from '../aggregator.ts';

/** Made by {@link tumbling}, {@link hopping}, {@link sliding} or {@link session}. */
export interface Window {
  /** The function that made it. */
  readonly kind: 'tumbling' | 'hopping' | 'sliding' | 'session';
  /** The length, or the gap of a session. */
  readonly sizeMs: number;
  /** The distance between the starts of consecutive hopping windows. */
  readonly stepMs: number;
}

/** The options of {@link Stream.window}. */
export interface WindowOptions {
  /** How long a window stays open after the watermark has reached its end. @default 0 */
  readonly allowedLatenessMs?: number | undefined;
  /**
   * The sink for records that have missed a result. Without it, a job makes them dead
   * letters, a batch run rejects, and a test driver returns them under `late`.
   */
  readonly late?: string | undefined;
  /**
   * Emit one result when a window closes, or one each time it changes. `'update'` is not available
   * for sessions.
   * @default 'close'
   */
  readonly emit?: 'close' | 'update' | undefined;
}

/** The result of a window. `end` is exclusive, except in a sliding window. */
export interface Windowed<A> {
  /** The window's first millisecond. */
  readonly start: number;
  /** The millisecond after the window, or its last one in a sliding window. */
  readonly end: number;
  /** The accumulator of the window's records. */
  readonly value: A;
}

export interface WindowSettings extends Window {
  readonly fold: Fold;
  readonly latenessMs: number;
  readonly late: string | undefined;
  readonly updates: boolean;
}

/** Up to about 3,000 years, so that sums with timestamps stay safe integers. */
export function duration(least: number): Validator<number> {
  return integer(least, 1e14);
}

/**
 * The most hopping windows that may contain one record. It is limited because each of those windows
 * produces an output.
 */
const MAX_OVERLAP = 100_000;

/**
 * Consecutive windows `[start, end)` of `sizeMs`, aligned to the epoch. Cost: one `add` per record.
 */
export function tumbling(sizeMs: number): Window {
  argument('tumbling: sizeMs', sizeMs, duration(1));
  return { kind: 'tumbling', sizeMs, stepMs: sizeMs };
}

/**
 * Windows `[start, end)` of `sizeMs` that start every `stepMs`, aligned to the epoch. At most
 * 100,000 may overlap. Cost: with `merge` and `emit: 'close'`, one `add` per record and amortized
 * constant merges per result; otherwise one `add` per record and window.
 */
export function hopping(sizeMs: number, stepMs: number): Window {
  argument('hopping: sizeMs', sizeMs, duration(1));
  argument('hopping: stepMs', stepMs, integer(Math.ceil(sizeMs / MAX_OVERLAP), sizeMs));
  return { kind: 'hopping', sizeMs, stepMs };
}

/**
 * A window wherever a record enters or leaves, as in Kafka Streams: a record at `t` defines
 * `[t - sizeMs, t]` and `[t + 1, t + 1 + sizeMs]`, both ends included. Cost: each result scans the
 * key's buffered records, in order of arrival.
 */
export function sliding(sizeMs: number): Window {
  argument('sliding: sizeMs', sizeMs, duration(1));
  return { kind: 'sliding', sizeMs, stepMs: 1 };
}

/**
 * Windows from a key's first record to `gapMs` after its last. Records exactly `gapMs` apart are in
 * different sessions. Cost: one `add` and at most one `merge` per record.
 */
export function session(gapMs: number): Window {
  argument('session: gapMs', gapMs, duration(1));
  return { kind: 'session', sizeMs: gapMs, stepMs: 1 };
}

/** The end of the first tumbling or hopping window that contains `time`. */
export function firstEnd({ sizeMs, stepMs }: Window, time: number): number {
  return (Math.floor((time - sizeMs) / stepMs) + 1) * stepMs + sizeMs;
}

/** Whether a tumbling or hopping window that contains `time` ends at or before `closed`. */
export function hasClosedWindow(window: Window, time: number, closed: number): boolean {
  return time < closed && firstEnd(window, time) <= closed;
}

/** The index of the first element that is at least `value`. Cheapest near the end. */
export function lowerBound(sorted: readonly number[], value: number): number {
  let high = sorted.length;
  let low = high - 1;
  for (let stride = 1; low >= 0 && sorted[low]! >= value; stride *= 2) {
    high = low;
    low -= stride;
  }
  low = Math.max(low + 1, 0);
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function insert<T>(list: T[], at: number, item: T): void {
  let to = list.length;
  for (; to > at; to -= 1) list[to] = list[to - 1]!;
  list[to] = item;
}
