/**
 * Lets a scan skip long runs of deleted keys, whether they were deleted one by one or as a range.
 *
 * After a few deleted keys, the scan tries to seek past the rest. It can do that if an earlier scan
 * has cached the run as a gap (deleted-range-cache.ts), or if a range deletion covers the key. The
 * deleted keys that it had to step over are cached as a new gap, unless the store has been written
 * since the scan began.
 */
import { successor } from '../bytes.ts';
import { type DeletedRangeCache, MIN_CACHED_STEPS } from './deleted-range-cache.ts';
import type { TombstoneProbe } from './fragment-probe.ts';
import type { LastKey } from './last-key.ts';
import type { MergeCursor } from './merge-cursor.ts';

/** Try to skip after this many deleted keys, and then after every 16. */
const FIRST_LOOK = 4;

export class TombstoneSkipper {
  readonly #gaps: DeletedRangeCache;
  readonly #sequence: number;
  readonly #isReverse: boolean;
  #passed = 0;
  /** Boundary of the gap being built: its first key, or in reverse its exclusive end. */
  #edge: Uint8Array | undefined;

  /** `sequence` is the reader's snapshot sequence. */
  constructor(gaps: DeletedRangeCache, sequence: number, isReverse: boolean) {
    this.#gaps = gaps;
    this.#sequence = sequence;
    this.#isReverse = isReverse;
  }

  /**
   * Call it for each deleted key `last` that the scan passes. It may then skip ahead, and returns
   * whether it has moved `merge`. If a range deletion hides the key, `cover` is the probe that
   * found it.
   */
  pass(merge: MergeCursor, last: LastKey, cover: TombstoneProbe | undefined): boolean {
    this.#passed += 1;
    if (this.#passed % MIN_CACHED_STEPS !== FIRST_LOOK) return false;
    const isReverse = this.#isReverse;
    this.#edge ??= isReverse ? successor(last.view()) : last.copy();
    const { lastSequence } = this.#gaps;
    const gap = this.#gaps.around(last.bytes, last.length, this.#sequence);
    if (gap !== undefined) {
      this.#passed = FIRST_LOOK;
      this.#edge = isReverse ? gap.start : gap.end;
      // Only a transaction reads above `lastSequence`. The gap does not account for its uncommitted
      // writes.
      const isOwn = this.#sequence > lastSequence;
      merge.leap(this.#edge, isOwn ? lastSequence : Number.POSITIVE_INFINITY);
      return true;
    }
    const range = cover?.found;
    if (range === undefined) return false;
    merge.leap(isReverse ? range.start : range.end, range.sequence);
    return true;
  }

  /**
   * Call it when a run of deleted keys ends, to cache a long run as a gap. If `isAlive`, `last` is
   * the live key after the run. Otherwise the scan has ended, and `last` is the run's last key.
   */
  end(last: LastKey, isAlive: boolean): void {
    const edge = this.#edge;
    const worth = this.#passed;
    this.#passed = 0;
    this.#edge = undefined;
    const since = this.#sequence;
    if (edge === undefined || worth < MIN_CACHED_STEPS || since !== this.#gaps.lastSequence) return;
    const lastKey = last.copy();
    const afterLast = successor(last.view());
    if (this.#isReverse) {
      this.#gaps.add({ start: isAlive ? afterLast : lastKey, end: edge, since, worth });
    } else this.#gaps.add({ start: edge, end: isAlive ? lastKey : afterLast, since, worth });
  }
}
