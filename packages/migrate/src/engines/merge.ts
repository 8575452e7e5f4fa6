/** Merges sorted runs of versioned keys into the entries that a reader of the store would see. */

import type { Entry } from '@ds/storage';
import { compareBytes } from '@ds/storage/internal';

/** One write to a key; `value` is `undefined` for a deletion. */
export interface Version {
  readonly key: Uint8Array;
  readonly sequence: number;
  readonly value: Uint8Array | undefined;
}

/** Deletes the versions in `[start, end)` that are older than `sequence`. */
export interface RangeTombstone {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly sequence: number;
}

/** Orders by key, then from newest to oldest. */
export function compareVersions(a: Version, b: Version): number {
  return compareBytes(a.key, b.key) || b.sequence - a.sequence;
}

/** The live entries in key order. Each run must be sorted by {@link compareVersions}. */
export function* liveEntries(
  runs: readonly Iterable<Version>[],
  tombstones: readonly RangeTombstone[],
): Generator<Entry> {
  const deletedBefore = tombstoneSweep(tombstones);
  let previous: Uint8Array | undefined;
  for (const { key, sequence, value } of merged(runs)) {
    if (previous !== undefined && compareBytes(previous, key) === 0) continue;
    previous = key;
    if (value !== undefined && sequence >= deletedBefore(key)) yield { key, value };
  }
}

/** A linear search for the smallest head is enough: a store has about a dozen runs. */
function* merged(runs: readonly Iterable<Version>[]): Generator<Version> {
  const iterators = runs.map((run) => run[Symbol.iterator]());
  try {
    const heads = iterators.map((iterator): Version | undefined => iterator.next().value);
    for (;;) {
      let smallest = -1;
      for (let index = 0; index < heads.length; index += 1) {
        const head = heads[index];
        if (head && (smallest < 0 || compareVersions(head, heads[smallest]!) < 0)) smallest = index;
      }
      if (smallest < 0) return;
      yield heads[smallest]!;
      heads[smallest] = iterators[smallest]!.next().value;
    }
  } finally {
    for (const iterator of iterators) iterator.return?.();
  }
}

/**
 * Returns a function that gives the sequence number of the newest range deletion that covers a key,
 * or 0 if none does. It must be called with ascending keys.
 */
function tombstoneSweep(tombstones: readonly RangeTombstone[]): (key: Uint8Array) => number {
  const upcoming = tombstones.toSorted((a, b) => compareBytes(b.start, a.start));
  /** Tombstones that start at or before the key, the newest last. */
  const started: RangeTombstone[] = [];
  return (key) => {
    const count = started.length;
    while (upcoming.length > 0 && compareBytes(upcoming.at(-1)!.start, key) <= 0) {
      started.push(upcoming.pop()!);
    }
    if (started.length > count) started.sort((a, b) => a.sequence - b.sequence);
    while (started.length > 0 && compareBytes(started.at(-1)!.end, key) <= 0) started.pop();
    return started.at(-1)?.sequence ?? 0;
  };
}
