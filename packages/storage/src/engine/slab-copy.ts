/**
 * Copies short byte strings into a shared slab, because allocating a separate array of more than 64
 * bytes is over ten times slower.
 *
 * As with Node's `Buffer`, a retained copy keeps its entire 8 KiB slab alive. Long strings get
 * their own buffer, and tiny ones are allocated on the JavaScript heap.
 *
 * Copies are handed to users, and detaching a slab would empty every copy in it. Where the runtime
 * cannot prevent that, each copy gets a buffer of its own.
 */
import { canSharePools, newPool } from '@ds/internal';

const POOL_BYTES = 8192;
const OWN_FROM_BYTES = 2048;
const HEAP_UP_TO_BYTES = 64;
/** Up to this length, a loop is faster than creating a view for the native copy. */
const LOOP_UP_TO_BYTES = 128;
/** The same limit for {@link copyBetween}. */
export const MAX_VIEW_COPY_BYTES = 256;

let pool: ArrayBuffer | undefined;
let poolView: DataView | undefined;
let used = POOL_BYTES;

/** Copies `source[start, end)`. The result may share its `buffer` with other copies. */
export function copyOf(source: Uint8Array, start: number, end: number): Uint8Array {
  const length = end - start;
  if (length >= OWN_FROM_BYTES) return source.slice(start, end);
  const copy = length <= HEAP_UP_TO_BYTES ? new Uint8Array(length) : fromPool(length);
  if (length > LOOP_UP_TO_BYTES) copy.set(viewOf(source, start, end));
  else for (let to = 0, from = start; to < length; to += 1, from += 1) copy[to] = source[from]!;
  return copy;
}

/** A faster {@link copyOf}, for a caller that has `view`, a `DataView` of `source`. */
export function copyOfViewed(
  source: Uint8Array,
  view: DataView,
  start: number,
  end: number,
): Uint8Array {
  const length = end - start;
  if (length <= HEAP_UP_TO_BYTES || length > MAX_VIEW_COPY_BYTES || !canSharePools()) {
    return copyOf(source, start, end);
  }
  const at = allocate(length);
  poolView ??= new DataView(pool!);
  copyBetween(view, start, poolView, at, length);
  return new Uint8Array(pool!, at, length);
}

/** `source.subarray(start, end)` at half the cost. */
export function viewOf(source: Uint8Array, start: number, end: number): Uint8Array {
  return new Uint8Array(source.buffer, source.byteOffset + start, end - start);
}

/** An array for a file read to fill. It may share its `buffer` with other copies. */
export function readTarget(length: number): Uint8Array {
  // Never on the JavaScript heap, from where a read would first have to move it.
  return length >= OWN_FROM_BYTES ? new Uint8Array(length) : fromPool(length);
}

/** A pool needs `node:worker_threads`, which a program of a few reads should not have to load. */
let unpooledLeft = 32;

function fromPool(length: number): Uint8Array {
  const mayPool = unpooledLeft === 0 && canSharePools();
  if (unpooledLeft > 0) unpooledLeft -= 1;
  if (!mayPool) return new Uint8Array(new ArrayBuffer(length));
  const at = allocate(length);
  return new Uint8Array(pool!, at, length);
}

/** Returns the offset of `length` free bytes in `pool`, which it may replace. */
function allocate(length: number): number {
  if (used + length >= POOL_BYTES) {
    pool = newPool(POOL_BYTES);
    poolView = undefined;
    used = 0;
  }
  const at = used;
  // Align each copy to 8 bytes, so that callers can create wider typed views of it.
  used = (used + length + 7) & ~7;
  return at;
}

/**
 * Copies at least 16 bytes as doubles: the widest numbers that need no allocation. Every double
 * keeps its bits except NaN, which an engine may replace with another.
 */
export function copyBetween(
  from: DataView,
  start: number,
  to: DataView,
  at: number,
  length: number,
): void {
  const last = length - 16;
  for (let next = 0; next < length; next += 16) {
    // The last step overlaps the one before it.
    const i = Math.min(next, last);
    const low = from.getFloat64(start + i, true);
    const high = from.getFloat64(start + i + 8, true);
    if (Number.isNaN(low) || Number.isNaN(high)) {
      for (let j = i; j < i + 16; j += 4) to.setInt32(at + j, from.getInt32(start + j, true), true);
    } else {
      to.setFloat64(at + i, low, true);
      to.setFloat64(at + i + 8, high, true);
    }
  }
}
