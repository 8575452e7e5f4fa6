/**
 * Reads a transaction's own writes above any store. It needs only the store's `get` and `range`, so
 * it serves every engine that does not count its entries.
 *
 * Cost: a range also passes over the stored entries that the transaction has deleted.
 */
import { compareBytes } from '../bytes.ts';
import { coverOf, FragmentProbe } from '../engine/fragment-probe.ts';
import { ABSENT } from '../engine/memtable.ts';
import { VisibleCursor } from '../engine/visible-cursor.ts';
import { halfOpen } from '../key-range.ts';
import type { Bounds, Entry, Reader } from '../key-value-store.ts';
import type { Limits } from '../limits.ts';
import { checkBounds, checkKey } from '../validate.ts';
import type { Overlay } from './own-writes.ts';

/** A write of the transaction. A deletion has no value. */
interface Change {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** Returns a reader of `overlay()` above `store`, which calls `check` before each read. */
export function overlayReader(
  store: Reader & Limits,
  overlay: () => Overlay,
  check: () => void,
): Reader {
  return {
    get(key) {
      check();
      checkKey(key, store);
      const { memtables, sequence } = overlay();
      for (const memtable of memtables) {
        const node = memtable.find(key, sequence);
        if (node !== ABSENT) return memtable.isTombstone(node) ? undefined : memtable.valueOf(node);
      }
      return store.get(key);
    },
    range(bounds = {}) {
      check();
      checkBounds(bounds);
      // Own deletions hide stored entries, so the store must not apply the limit.
      const { limit = Number.POSITIVE_INFINITY, views: _, ...unlimited } = bounds;
      return {
        [Symbol.iterator]: () => {
          check();
          return take(merge(store, overlay(), unlimited), limit, check);
        },
      };
    },
  };
}

/** Ends the scan before it yields the last entry, because the caller may never ask for another. */
function* take(entries: Iterable<Entry>, limit: number, check: () => void): Generator<Entry> {
  if (limit === 0) return;
  let left = limit;
  let last: Entry | undefined;
  for (const entry of entries) {
    check();
    left -= 1;
    if (left === 0) {
      last = entry;
      break;
    }
    yield entry;
  }
  if (last !== undefined) yield last;
}

/** The entries within `bounds`. If both the store and the transaction have a key, the latter wins. */
function merge(store: Reader, overlay: Overlay, bounds: Bounds): Iterable<Entry> {
  // These views are taken now, so that later range deletions do not reach the scan.
  const probes = (): FragmentProbe[] =>
    overlay.memtables.map(({ tombstones }) => new FragmentProbe(tombstones.view()));
  const ofStored = probes();
  const isDeleted = (key: Uint8Array): boolean =>
    coverOf(ofStored, key, 0, key.length, overlay.sequence, 0) !== undefined;
  const changes = changesWithin(overlay, probes(), bounds);
  return interleave(store.range(bounds), changes, bounds.reverse ? -1 : 1, isDeleted);
}

function* interleave(
  stored: Iterable<Entry>,
  changes: Iterator<Change, undefined>,
  order: 1 | -1,
  isDeleted: (key: Uint8Array) => boolean,
): Generator<Entry> {
  let change = changes.next().value;
  for (const entry of stored) {
    let isReplaced = false;
    for (; change !== undefined; change = changes.next().value) {
      const { key, value } = change;
      const distance = order * compareBytes(key, entry.key);
      if (distance > 0) break;
      isReplaced = distance === 0;
      if (value !== undefined) yield { key, value };
    }
    if (!isReplaced && !isDeleted(entry.key)) yield entry;
  }

  for (; change !== undefined; change = changes.next().value) {
    const { key, value } = change;
    if (value !== undefined) yield { key, value };
  }
}

/** Copies of the transaction's last write of each key, in the order of the scan. */
function* changesWithin(
  { memtables, sequence }: Overlay,
  probes: readonly FragmentProbe[],
  bounds: Bounds,
): Generator<Change, undefined> {
  const { lower, upper } = halfOpen(bounds);
  const reverse = bounds.reverse === true;
  const cursors = memtables.map((memtable) => memtable.cursorAt(sequence));
  for (const cursor of cursors) {
    if (reverse && upper !== undefined) cursor.seekBefore(upper);
    else if (reverse) cursor.last();
    else if (lower !== undefined) cursor.seek(lower);
    else cursor.first();
  }

  for (const at = new VisibleCursor(cursors, probes, sequence, reverse); at.valid; at.next()) {
    const key = at.keyView().slice();
    if (lower !== undefined && compareBytes(key, lower) < 0) return;
    if (upper !== undefined && compareBytes(key, upper) >= 0) return;
    const value = new Uint8Array(at.valueBytes.subarray(at.valueStart, at.valueEnd));
    yield { key, value: at.isTombstone ? undefined : value };
  }
}
