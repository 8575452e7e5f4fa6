import { argument, validator } from '@ds/internal';
import { isoText } from '@ds/internal/parquet';

const NS_PER_MS = 1_000_000n;
const MAX_NS = 8_640_000_000_000_000n * NS_PER_MS;

const NANOSECONDS = validator<bigint>(
  'a bigint within the range of a Date',
  (value) => typeof value === 'bigint' && value >= -MAX_NS && value <= MAX_NS,
);

/**
 * A `Date` with a fraction of a millisecond. Scans return it for the timestamps that have one, and
 * filters and `writeParquet` accept it. `getTime()` is the millisecond that contains it.
 *
 * @example
 * ```ts
 * new PreciseDate(1_700_000_000_123_456_000n).toISOString(); // '2023-11-14T22:13:20.123456Z'
 * ```
 */
export class PreciseDate extends Date {
  /** The nanoseconds after `getTime()`, from 0 to 999,999. */
  readonly extraNanoseconds: number;

  constructor(epochNanoseconds: bigint) {
    argument('PreciseDate: the nanoseconds', epochNanoseconds, NANOSECONDS);
    const extra = ((epochNanoseconds % NS_PER_MS) + NS_PER_MS) % NS_PER_MS;
    super(Number((epochNanoseconds - extra) / NS_PER_MS));
    this.extraNanoseconds = Number(extra);
  }

  /** The nanoseconds since 1970. */
  get epochNanoseconds(): bigint {
    return nanosecondsOf(this);
  }

  /** Has six digits after the second, or nine if it needs them. `JSON.stringify` uses it. */
  override toISOString(): string {
    return isoText(this.epochNanoseconds, 9).replace(/000Z$/, 'Z');
  }
}

/** Also accepts the `PreciseDate` of another copy of this package. */
export function nanosecondsOf(date: Date): bigint {
  const { extraNanoseconds = 0 } = date as Partial<PreciseDate>;
  return BigInt(date.getTime()) * NS_PER_MS + BigInt(extraNanoseconds);
}
