/** Window definitions. Fixed windows are aligned to the Unix epoch. */
import { argument, integer, type Validator } from '@ds/internal';
import type { Fold } from '../aggregator.ts';

/** Made by {@link tumbling}, {@link hopping}, {@link sliding} or {@link session}. */
export interface Window {
  readonly kind: 'tumbling' | 'hopping' | 'sliding' | 'session';
  /** The length, or the gap of a session. */
  readonly sizeMs: number;
  readonly stepMs: number;
}

export interface WindowOptions {
  /** How long a window stays open after the watermark has reached its end. @default 0 */
  readonly allowedLatenessMs?: number | undefined;
  /** The sink for records whose windows have all closed. */
  readonly late?: string | undefined;
  /** Emit one result when a window closes, or one each time it changes. @default 'close' */
  readonly emit?: 'close' | 'update' | undefined;
}

/** The result of a window. `end` is exclusive, except in a sliding window. */
export interface Windowed<A> {
  readonly start: number;
  readonly end: number;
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

/** A record is in at most this many hopping windows, each of which is an output. */
const MAX_OVERLAP = 100_000;

/** Consecutive windows of `sizeMs` that do not overlap. */
export function tumbling(sizeMs: number): Window {
  argument('tumbling: sizeMs', sizeMs, duration(1));
  return { kind: 'tumbling', sizeMs, stepMs: sizeMs };
}

/** Windows of `sizeMs` that start every `stepMs`. */
export function hopping(sizeMs: number, stepMs: number): Window {
  argument('hopping: sizeMs', sizeMs, duration(1));
  argument('hopping: stepMs', stepMs, integer(Math.ceil(sizeMs / MAX_OVERLAP), sizeMs));
  return { kind: 'hopping', sizeMs, stepMs };
}

/** A window `[start, start + sizeMs]` wherever a record enters or leaves, as in Kafka Streams. */
export function sliding(sizeMs: number): Window {
  argument('sliding: sizeMs', sizeMs, duration(1));
  return { kind: 'sliding', sizeMs, stepMs: 1 };
}

/** Windows that end when `gapMs` pass without a record of the key. */
export function session(gapMs: number): Window {
  argument('session: gapMs', gapMs, duration(1));
  return { kind: 'session', sizeMs: gapMs, stepMs: 1 };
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
