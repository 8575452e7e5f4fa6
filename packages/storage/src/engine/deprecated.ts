/** Deprecated aliases exported by `@ds/storage/engine`. */

import { halfOpen as currentHalfOpen, type HalfOpen } from '../key-range.ts';
import type { Bounds } from '../key-value-store.ts';
import { readWhileWriterActive } from './concurrent-read.ts';
import { DeletedRangeCache } from './deleted-range-cache.ts';
import { FifoQueue } from './fifo-queue.ts';
import { assertNoForeignFiles } from './foreign-files.ts';
import { runToCompletion } from './record-log.ts';
import { SpaceReserve, type SpaceReserveOptions } from './space-reserve.ts';
import { StoreState } from './store-state.ts';
import { TombstoneSkipper } from './tombstone-skipper.ts';
import { Yielder, type YielderClock, YieldingIterator } from './yielder.ts';

/** @deprecated Import `halfOpen` from `@ds/storage`. */
export function halfOpen(bounds: Bounds): HalfOpen {
  return currentHalfOpen(bounds);
}

/** @deprecated Give the log's `FileFormat` a `name`, and use `fileName(format, number)`. */
export function logName(number: number): string {
  return `${paddedNumber(number)}.log`;
}

/** @deprecated Use `fileName(format, number)`, which pads the number in the same way. */
export function paddedNumber(number: number): string {
  return String(number).padStart(6, '0');
}

/** @deprecated Use `assertNoForeignFiles`. */
export const checkUnoccupied: typeof assertNoForeignFiles = assertNoForeignFiles;

/** @deprecated Use `runToCompletion`. */
export const inOneGo: typeof runToCompletion = runToCompletion;

/** @deprecated Use `readWhileWriterActive`. */
export const readBesideWriter: typeof readWhileWriterActive = readWhileWriterActive;

/** @deprecated Use `TombstoneSkipper`. */
export const DeadRun: typeof TombstoneSkipper = TombstoneSkipper;
/** @deprecated Use `TombstoneSkipper`. */
export type DeadRun = TombstoneSkipper;

/** @deprecated Use `DeletedRangeCache`. */
export const Gaps: typeof DeletedRangeCache = DeletedRangeCache;
/** @deprecated Use `DeletedRangeCache`. */
export type Gaps = DeletedRangeCache;

/** @deprecated Use `StoreState`. */
export const Health: typeof StoreState = StoreState;
/** @deprecated Use `StoreState`. */
export type Health = StoreState;

/** @deprecated Use `Yielder`. */
export const Pace: typeof Yielder = Yielder;
/** @deprecated Use `Yielder`. */
export type Pace = Yielder;

/** @deprecated Use `YieldingIterator`. */
export const PacedIterator: typeof YieldingIterator = YieldingIterator;
/** @deprecated Use `YieldingIterator`. */
export type PacedIterator<T> = YieldingIterator<T>;

/** @deprecated Use `SpaceReserve`. */
export const Reserve: typeof SpaceReserve = SpaceReserve;
/** @deprecated Use `SpaceReserve`. */
export type Reserve = SpaceReserve;

/** @deprecated Use `FifoQueue`. */
export const WaitingLine: typeof FifoQueue = FifoQueue;
/** @deprecated Use `FifoQueue`. */
export type WaitingLine<T> = FifoQueue<T>;

/** @deprecated Use `YielderClock`. */
export type PaceClock = YielderClock;

/** @deprecated Use `SpaceReserveOptions`. */
export type ReserveOptions = SpaceReserveOptions;
