/**
 * Merges several layers and yields, in key order, the newest entry of each key visible at one
 * sequence.
 *
 * A key deleted by a point or range tombstone appears as a tombstone, which readers skip and
 * compactions need.
 *
 * The direction is fixed at construction. Cost per step: one merge step and a copy of the key,
 * which is valid until the next step. The value's bytes never change.
 */
import { type Cursor, NO_BYTES } from './cursor.ts';
import { coverOf, type TombstoneProbe } from './fragment-probe.ts';
import { LastKey } from './last-key.ts';
import { MergeCursor } from './merge-cursor.ts';
import type { TombstoneSkipper } from './tombstone-skipper.ts';

export class VisibleCursor {
  readonly #merge: MergeCursor;
  readonly #probes: readonly TombstoneProbe[];
  readonly #sequence: number;
  readonly #reverse: boolean;
  readonly #last = new LastKey();
  valid = false;
  isTombstone = false;
  readonly keyStart = 0;
  valueBytes: Uint8Array = NO_BYTES;
  valueStart = 0;
  valueEnd = 0;
  #found = 0;
  /** The probe whose range tombstone deletes the current key, if any. */
  #cover: TombstoneProbe | undefined;

  /** The sources must already be positioned. The new cursor starts at its first entry. */
  constructor(
    sources: readonly Cursor[],
    probes: readonly TombstoneProbe[],
    sequence: number,
    reverse: boolean,
  ) {
    this.#merge = new MergeCursor(sources, reverse);
    this.#probes = probes;
    this.#sequence = sequence;
    this.#reverse = reverse;
    this.next();
  }

  get keyBytes(): Uint8Array {
    return this.#last.bytes;
  }

  get keyEnd(): number {
    return this.#last.length;
  }

  /** The key, valid until the cursor moves. */
  keyView(): Uint8Array {
    return this.#last.view();
  }

  /** Moves to the next entry in the cursor's direction. */
  next(): void {
    this.valid = false;
    if (this.#reverse) this.#back();
    else this.#forward();
    this.#cover = undefined;
    if (!this.valid) return;
    const { bytes, length } = this.#last;
    this.#cover = coverOf(this.#probes, bytes, 0, length, this.#sequence, this.#found);
    if (this.#cover !== undefined) this.isTombstone = true;
  }

  /** Moves to the first live entry from the current position, using `run` to skip tombstones. */
  skipDead(run: TombstoneSkipper): void {
    if (!this.valid || !this.isTombstone) return;
    while (this.valid && this.isTombstone) {
      run.pass(this.#merge, this.#last, this.#cover);
      this.next();
    }
    run.end(this.#last, this.valid);
  }

  #forward(): void {
    const merge = this.#merge;
    for (let top = merge.top; top !== undefined; top = merge.top) {
      const isNext = top.sequence <= this.#sequence && !this.#last.is(top);
      if (isNext) {
        this.#last.set(top);
        this.#show(top);
      }
      merge.advance();
      if (isNext) return;
    }
  }

  /** In reverse, a key's versions arrive oldest first, so the last visible one wins. */
  #back(): void {
    const merge = this.#merge;
    for (let top = merge.top; top !== undefined && !this.valid; top = merge.top) {
      this.#last.set(top);
      for (; top !== undefined && this.#last.is(top); top = merge.top) {
        if (top.sequence <= this.#sequence) this.#show(top);
        merge.advance();
      }
    }
  }

  #show(top: Cursor): void {
    this.valid = true;
    this.#found = top.sequence;
    this.isTombstone = top.isTombstone;
    this.valueBytes = top.valueBytes;
    this.valueStart = top.valueStart;
    this.valueEnd = top.valueEnd;
  }
}
