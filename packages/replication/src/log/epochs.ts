/**
 * Queries on the table of epoch starts, which identifies every entry from its horizon on.
 *
 * Invariant: two logs that hold the same epoch start hold the same entries before it.
 */

import { countWhile } from '@ds/internal';
import { type Bookmark, KvError } from '@ds/kv';
import type { EpochStart, LogId, LogSummary } from './replica-log.ts';

const NO_EPOCH: EpochStart = { epoch: 0, position: 0, nonce: 0 };

/** The start of the epoch that contains `position`. */
export function epochAt(epochs: readonly EpochStart[], position: number): EpochStart {
  let index = epochs.length - 1;
  while (index >= 0 && epochs[index]!.position > position) index -= 1;
  return epochs[index] ?? NO_EPOCH;
}

/** The index of the last of `starts` at or before `position`, or -1. A binary search. */
export function indexAt(starts: readonly EpochStart[], position: number): number {
  return countWhile(starts, (start) => start.position <= position) - 1;
}

/** Orders logs by their last entries: the later epoch is more recent, and then the longer log. */
export function compareLogs(a: LogId, b: LogId): number {
  return a.epoch - b.epoch || a.position - b.position;
}

export function historyOf(epochs: readonly EpochStart[]): string | undefined {
  return epochs[0]?.nonce.toString(36);
}

interface Extent {
  readonly epochs: readonly EpochStart[];
  readonly horizon: number;
  readonly last: { readonly position: number };
}

/**
 * The last position at which two logs hold the same entry, or 0. If one of them has trimmed from
 * its table all the epochs that they share, the result may be too low. The receiver then copies a
 * snapshot.
 */
export function commonPrefix(a: Extent, b: Extent): number {
  if (historyOf(a.epochs) !== historyOf(b.epochs)) return 0;
  const endOf = ({ epochs, horizon, last }: Extent, index: number): number => {
    if (index === 0 && horizon > 0) return 1;
    return Math.min(last.position, (epochs[index + 1]?.position ?? Infinity) - 1);
  };
  for (let i = a.epochs.length - 1; i >= 0; i -= 1) {
    const { epoch, position, nonce } = a.epochs[i]!;
    const j = indexAt(b.epochs, position);
    const other = b.epochs[j];
    if (other?.nonce !== nonce || other.position !== position || other.epoch !== epoch) continue;
    return Math.min(endOf(a, i), endOf(b, j), a.last.position, b.last.position);
  }
  return 0;
}

/**
 * The names of the two sources in a bookmark, which keeps only the highest pair of numbers for
 * each. `ID` holds (epoch, position), and `NONCE` holds (position, nonce). Together they identify
 * the latest entry seen, in a size that does not grow with the number of epochs.
 */
const [ID, NONCE] = ['', 'n'];

export function recordSeen(bookmark: Bookmark, epochs: readonly EpochStart[], at: number): void {
  if (at === 0) return;
  const store = `log-${historyOf(epochs)}`;
  const { epoch, nonce } = epochAt(epochs, at);
  bookmark.advance(store, ID, { epoch, position: at });
  bookmark.advance(store, NONCE, { epoch: at, position: nonce });
}

/** Whether the committed prefix covers `bookmark`. Throws if it never will. */
export function covers(
  log: Pick<LogSummary, 'epochs' | 'horizon' | 'committed'>,
  bookmark: Bookmark,
): boolean {
  const { epochs, horizon, committed } = log;
  if (committed === 0) return bookmark.toString() === '';
  const seen = bookmark.positions(`log-${historyOf(epochs)}`);
  if (seen.size === 0) return true;
  const [id, marker] = [seen.get(ID), seen.get(NONCE)];
  if (id && marker && id.position <= marker.epoch) {
    const { epoch: position, position: nonce } = marker;
    const current = epochAt(epochs, committed).epoch;
    if (current < id.epoch || (current === id.epoch && committed < position)) return false;
    // The epoch table no longer covers entries before the horizon, so there is no way to tell
    // whether a failover discarded such an entry. Assume that it was kept.
    const isKept =
      position < horizon || (position <= committed && epochAt(epochs, position).nonce === nonce);
    const isIdKept = id.position < horizon || epochAt(epochs, id.position).epoch === id.epoch;
    if (isKept && isIdKept) return true;
  }
  const message = 'the bookmark has seen a write that a failover discarded; start a new session';
  throw new KvError('KV_INVALID_BOOKMARK', message);
}
