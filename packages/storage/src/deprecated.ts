/** Names that earlier releases exported from `@ds/storage/engine`. */
import { halfOpen as currentHalfOpen, type HalfOpen } from './key-range.ts';
import type { Bounds } from './key-value-store.ts';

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
