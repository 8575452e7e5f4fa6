/**
 * A seekable cursor that adapts a store's ranges to Level's iterators.
 *
 * A store's range cannot seek, so each seek starts a new range. All ranges read the snapshot taken
 * when the iterator was created (Level's implicit snapshot). The snapshot, and the old versions
 * that the engine retains for it, are held until `close`.
 *
 * Cost: one snapshot per iterator and one range per seek. Nothing is read before the first `next`.
 */
import type { Bounds, Entry, Reader } from '@ds/storage';
import { withinBounds } from '@ds/storage/internal';
import { levelError } from './errors.ts';

export class RangeCursor {
  readonly #reader: Reader;
  readonly #release: () => void;
  readonly #bounds: Bounds;
  /** The bounds remaining after the last seek; undefined if its target was outside the range. */
  #rest: Bounds | undefined;
  #range: Iterator<Entry> | undefined;

  /** `release` releases `reader` if it is a snapshot that was taken for this cursor. */
  constructor(reader: Reader, bounds: Bounds, release: () => void) {
    this.#reader = reader;
    this.#bounds = bounds;
    this.#rest = bounds;
    this.#release = release;
  }

  /** Returns the next entry (a view if the bounds request views), or undefined at the end. */
  next(): Entry | undefined {
    if (this.#rest === undefined) return undefined;
    try {
      this.#range ??= this.#reader.range(this.#rest)[Symbol.iterator]();
      const { done, value } = this.#range.next();
      return done ? undefined : value;
    } catch (error) {
      throw levelError(error);
    }
  }

  /** Moves to `target`, or to the nearest key after it in the direction of the range. */
  seek(target: Uint8Array): void {
    this.#leave();
    const { gt, gte, lt, lte, ...order } = this.#bounds;
    if (!withinBounds(target, this.#bounds)) this.#rest = undefined;
    else if (order.reverse) this.#rest = { ...order, gt, gte, lte: target };
    else this.#rest = { ...order, gte: target, lt, lte };
  }

  /** Idempotent. */
  close(): void {
    this.#leave();
    this.#rest = undefined;
    this.#release();
  }

  #leave(): void {
    this.#range?.return?.();
    this.#range = undefined;
  }
}
