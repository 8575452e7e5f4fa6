import { argument, fitsDate, NanosecondDate, validator } from '@ds/internal';

const NANOSECONDS = validator<bigint>(
  'a bigint within the range of a Date',
  (value) => typeof value === 'bigint' && fitsDate(value),
);

/**
 * A `Date` with a fraction of a millisecond. Scans return it for the timestamps that have one, and
 * filters and `writeParquet` accept it. `getTime()` is the millisecond that contains it, while
 * `epochNanoseconds` and `toISOString()` have all its digits.
 *
 * @example
 * ```ts
 * new PreciseDate(1_700_000_000_123_456_000n).toISOString(); // '2023-11-14T22:13:20.123456Z'
 * ```
 */
export class PreciseDate extends NanosecondDate {
  constructor(epochNanoseconds: bigint) {
    super(argument('PreciseDate: the nanoseconds', epochNanoseconds, NANOSECONDS));
  }
}
