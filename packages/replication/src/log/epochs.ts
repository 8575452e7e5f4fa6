/** Queries on the table of epoch starts, which identifies every entry of a history. */
import { type Bookmark, KvError } from '@ds/kv';
import type { EpochStart, LogSummary } from './replica-log.ts';

const NO_EPOCH: EpochStart = { epoch: 0, position: 0, nonce: 0 };

/** The start of the epoch that contains `position`. */
export function epochAt(epochs: readonly EpochStart[], position: number): EpochStart {
  let index = epochs.length - 1;
  while (index >= 0 && epochs[index]!.position > position) index -= 1;
  return epochs[index] ?? NO_EPOCH;
}

export function historyOf(epochs: readonly EpochStart[]): string | undefined {
  return epochs[0]?.nonce.toString(36);
}

interface Extent {
  readonly epochs: readonly EpochStart[];
  readonly last: { readonly position: number };
}

/** The last position at which two logs hold the same entry, or 0. */
export function commonPrefix(a: Extent, b: Extent): number {
  let common = 0;
  for (const [i, start] of a.epochs.entries()) {
    const other = b.epochs[i];
    if (other?.nonce !== start.nonce || other.position !== start.position) break;
    if (other.epoch !== start.epoch) break;
    const end = (log: Extent): number => (log.epochs[i + 1]?.position ?? Infinity) - 1;
    common = Math.min(end(a), end(b));
  }
  return Math.min(common, a.last.position, b.last.position);
}

/**
 * A bookmark keeps the maximum of each source. `ID` holds (epoch, position), and `NONCE` holds
 * (position, nonce), so its size does not grow with the number of epochs.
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
export function covers(log: Pick<LogSummary, 'epochs' | 'committed'>, bookmark: Bookmark): boolean {
  const { epochs, committed } = log;
  if (committed === 0) return bookmark.toString() === '';
  const seen = bookmark.positions(`log-${historyOf(epochs)}`);
  if (seen.size === 0) return true;
  const [id, marker] = [seen.get(ID), seen.get(NONCE)];
  if (id && marker && id.position <= marker.epoch) {
    const { epoch: position, position: nonce } = marker;
    const current = epochAt(epochs, committed).epoch;
    if (current < id.epoch || (current === id.epoch && committed < position)) return false;
    const isKept = position <= committed && epochAt(epochs, position).nonce === nonce;
    if (isKept && epochAt(epochs, id.position).epoch === id.epoch) return true;
  }
  const message = 'the bookmark has seen a write that a failover discarded; start a new session';
  throw new KvError('KV_INVALID_BOOKMARK', message);
}
