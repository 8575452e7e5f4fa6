/**
 * Dead keys that a reader passes one after another: deleted by themselves, or with a range.
 *
 * After the first few it looks for a way to skip the rest: a gap that an earlier reader has noted,
 * or the end of the deleted range that covers them. It notes the keys that it had to pass as a gap
 * for the next reader, unless somebody has written since.
 */
import { successor } from '../bytes.ts';
import { type DeletedRangeCache, MIN_CACHED_STEPS } from './deleted-range-cache.ts';
import type { TombstoneProbe } from './fragment-probe.ts';
import type { LastKey } from './last-key.ts';
import type { MergeCursor } from './merge-cursor.ts';

/** After this many keys, and then after every 16, it looks for a way to skip the rest. */
const FIRST_LOOK = 4;

export class TombstoneSkipper {
  readonly #gaps: DeletedRangeCache;
  readonly #sequence: number;
  readonly #isReverse: boolean;
  #passed = 0;
  /** The first of the keys passed that are in no gap; in reverse, the first key behind them. */
  #edge: Uint8Array | undefined;

  /** For a reader that sees what was written up to `sequence`. */
  constructor(gaps: DeletedRangeCache, sequence: number, isReverse: boolean) {
    this.#gaps = gaps;
    this.#sequence = sequence;
    this.#isReverse = isReverse;
  }

  /**
   * The reader has passed the dead key `last`; `cover` has found the deleted range over it, if
   * there is one. Whether `merge` has been moved on.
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
      // Only a transaction sees newer entries, its own writes. The gap does not know of these.
      const isOwn = this.#sequence > lastSequence;
      merge.leap(this.#edge, isOwn ? lastSequence : Number.POSITIVE_INFINITY);
      return true;
    }
    const range = cover?.found;
    if (range === undefined) return false;
    merge.leap(isReverse ? range.start : range.end, range.sequence);
    return true;
  }

  /** Ends the run: `last` is the living key after it or, where none follows, its last dead key. */
  end(last: LastKey, isAlive: boolean): void {
    const edge = this.#edge;
    const worth = this.#passed;
    this.#passed = 0;
    this.#edge = undefined;
    const since = this.#sequence;
    if (edge === undefined || worth < MIN_CACHED_STEPS || since !== this.#gaps.lastSequence) return;
    const [here, behind] = [last.copy(), successor(last.view())];
    if (this.#isReverse) {
      this.#gaps.add({ start: isAlive ? behind : here, end: edge, since, worth });
    } else this.#gaps.add({ start: edge, end: isAlive ? here : behind, since, worth });
  }
}
