/** Size limits for keys and values, and validation of integer options. */

import { show } from '@ds/internal';

/** Maximum key and value lengths in bytes. */
export interface Limits {
  /** The length of the longest key that the store accepts. */
  readonly maxKeyBytes: number;
  /** The length of the longest value that the store accepts. */
  readonly maxValueBytes: number;
}

/** The defaults of the engines: keys of up to 16 KiB, values of up to 64 MiB. */
export const DEFAULT_LIMITS: Limits = { maxKeyBytes: 16 * 1024, maxValueBytes: 64 * 1024 * 1024 };

/** @throws {RangeError} unless `value` is an integer of at least `least` */
export function checkInteger(name: string, value: number, least: number): void {
  if (!(Number.isSafeInteger(value) && value >= least)) {
    throw new RangeError(`${name} must be an integer of at least ${least}, got ${show(value)}`);
  }
}
