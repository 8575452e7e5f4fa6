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

export {
  /** @deprecated Use `DeletedRangeCache`. */
  DeletedRangeCache as Gaps,
  /** @deprecated Use `FifoQueue`. */
  FifoQueue as WaitingLine,
  /** @deprecated Use `SpaceReserve`. */
  SpaceReserve as Reserve,
  /** @deprecated Use `StoreState`. */
  StoreState as Health,
  /** @deprecated Use `TombstoneSkipper`. */
  TombstoneSkipper as DeadRun,
  /** @deprecated Use `Yielder`. */
  Yielder as Pace,
  /** @deprecated Use `YieldingIterator`. */
  YieldingIterator as PacedIterator,
};

/** @deprecated Use `YielderClock`. */
export type PaceClock = YielderClock;

/** @deprecated Use `SpaceReserveOptions`. */
export type ReserveOptions = SpaceReserveOptions;
