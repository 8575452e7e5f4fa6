/** How long keys and values may be, and the numbers that options hold. */

import { show } from '@ds/internal';

/** The longest key and the longest value a store takes, in bytes. */
export interface Limits {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
}

/** The defaults of the engines: keys of up to 16 KiB, values of up to 64 MiB. */
export const DEFAULT_LIMITS: Limits = { maxKeyBytes: 16 * 1024, maxValueBytes: 64 * 1024 * 1024 };

/** @throws {RangeError} unless both are whole numbers and a key has room for one byte. */
export function checkLimits({ maxKeyBytes, maxValueBytes }: Limits): void {
  checkWholeNumber('maxKeyBytes', maxKeyBytes, 1);
  checkWholeNumber('maxValueBytes', maxValueBytes, 0);
}

/** @throws {RangeError} unless `value` is a whole number of at least `least`. */
export function checkWholeNumber(name: string, value: number, least: number): void {
  if (!(Number.isSafeInteger(value) && value >= least)) {
    throw new RangeError(`${name} is a whole number of at least ${least}, got ${show(value)}`);
  }
}
