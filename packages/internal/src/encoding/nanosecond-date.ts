/** Timestamps of Parquet and Avro, which may be finer than the milliseconds of a `Date`. */
import { floorOf } from './decimal.ts';

const NS_PER_MS = 1_000_000n;
const MAX_NS = 8_640_000_000_000_000_000_000n;

/** A `Date` with a fraction of a millisecond. `getTime()` is the millisecond that contains it. */
export class NanosecondDate extends Date {
  /** The nanoseconds after `getTime()`, from 0 to 999,999. */
  readonly extraNanoseconds: number;

  constructor(epochNanoseconds: bigint) {
    const ms = floorOf(epochNanoseconds, NS_PER_MS).value;
    super(Number(ms));
    this.extraNanoseconds = Number(epochNanoseconds - ms * NS_PER_MS);
  }

  /** The nanoseconds since 1970. */
  get epochNanoseconds(): bigint {
    return nanosecondsOf(this);
  }

  /** Has six digits after the second, or nine if it needs them. `JSON.stringify` uses it. */
  override toISOString(): string {
    const extra = String(this.extraNanoseconds).padStart(6, '0').replace(/000$/, '');
    return super.toISOString().replace('Z', `${extra}Z`);
  }
}

/** Each package has its own copy of the class, so this goes by the field. */
export function nanosecondsOf(date: Date): bigint {
  const { extraNanoseconds = 0 } = date as Partial<NanosecondDate>;
  return BigInt(date.getTime()) * NS_PER_MS + BigInt(extraNanoseconds);
}

export function fitsDate(epochNanoseconds: bigint): boolean {
  return epochNanoseconds >= -MAX_NS && epochNanoseconds <= MAX_NS;
}
