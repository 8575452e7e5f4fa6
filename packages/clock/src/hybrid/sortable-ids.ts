/**
 * Time-ordered unique ids in UUIDv7 format.
 *
 * The time and counter come from a hybrid logical clock, so one generator's ids increase even if
 * the wall clock stalls or steps back. If the node feeds received timestamps to that clock, its
 * next id also exceeds those. The remaining 58 bits are chosen randomly once per generator.
 *
 * Invariant: one generator's ids strictly increase, as strings and as bytes. Two generators can
 * collide only if their random bits are equal, which has probability n^2 / 2^59 among n concurrent
 * generators. Ids are predictable, so do not use them as secrets. Cost: O(1).
 *
 * Source: RFC 9562, sections 5.7 and 6.2 (method 1, with a 16-bit counter).
 */
import { assertArgument, checkNames } from '@ds/internal';
import type { Clock } from '../clock.ts';
import { ClockError } from '../errors.ts';
import { HybridLogicalClock } from './hybrid-logical-clock.ts';
import type { HybridTimestamp } from './hybrid-timestamp.ts';

/** Options of {@link SortableIds}. */
export interface SortableIdsOptions {
  /**
   * The hybrid logical clock that the rest of the process uses, or a `Clock` on which to base a new
   * one.
   * @default a new hybrid logical clock on the system clock
   */
  readonly clock?: Pick<HybridLogicalClock, 'now'> | Clock | undefined;
  /**
   * Returns a number in [0, 1), for the 58 bits that are chosen once per generator.
   *
   * @default Math.random
   */
  readonly random?: (() => number) | undefined;
}

const UUID = /^([0-9a-f]{8})-([0-9a-f]{4})-7([0-9a-f]{3})-([89ab][0-9a-f]{3})-[0-9a-f]{12}$/i;

/**
 * Generates strictly increasing UUIDv7 ids from a hybrid logical clock. They are predictable, so do
 * not use them as secrets.
 *
 * @example
 * ```ts
 * const ids = new SortableIds();
 * ids.next() < ids.next(); // true
 * ```
 */
export class SortableIds {
  readonly #clock: Pick<HybridLogicalClock, 'now'>;
  // The 58 random bits: 10 that follow the counter, and the final 48.
  readonly #low: number;
  readonly #tail: string;
  #wallMs = -1;
  #prefix = '';

  constructor(options: SortableIdsOptions = {}) {
    checkNames('SortableIds', options, 'clock random');
    const { clock = new HybridLogicalClock(), random = Math.random } = options;
    assertArgument(
      typeof clock?.now === 'function',
      'clock must be a HybridLogicalClock or a Clock',
    );
    assertArgument(typeof random === 'function', 'random must be a function');
    this.#clock = 'monotonic' in clock ? new HybridLogicalClock({ clock }) : clock;
    const bits = (count: number): number => {
      const draw = random();
      assertArgument(draw >= 0 && draw < 1, 'random must return numbers in [0, 1)');
      return Math.floor(draw * 2 ** count);
    };
    this.#low = bits(10);
    this.#tail = `-${hex(bits(24), 6)}${hex(bits(24), 6)}`;
  }

  /**
   * Returns the next id, 36 characters long.
   * @throws {ClockError} the errors of the clock's `now`
   */
  next(): string {
    const { wallMs, logical } = this.#clock.now();
    if (wallMs !== this.#wallMs) {
      assertArgument(wallMs >= 0, 'clock must be a HybridLogicalClock or a Clock');
      const digits = hex(wallMs, 12);
      this.#prefix = `${digits.slice(0, 8)}-${digits.slice(8)}-`;
      this.#wallMs = wallMs;
    }
    const high = (0x7000 | (logical >>> 4)).toString(16);
    const low = (0x8000 | ((logical & 0xf) << 10) | this.#low).toString(16);
    return `${this.#prefix}${high}-${low}${this.#tail}`;
  }
}

/**
 * Extracts an id's timestamp. Pass it to a clock's `receive` or `update` to make later ids greater.
 * @throws {ClockError} `CLOCK_MALFORMED` unless `id` is a UUIDv7, in either letter case
 */
export function timestampOfId(id: string): HybridTimestamp {
  assertArgument(typeof id === 'string', 'id must be a string');
  const parts = UUID.exec(id);
  if (parts === null) {
    throw new ClockError('CLOCK_MALFORMED', `${JSON.stringify(id.slice(0, 60))} is not a UUIDv7`);
  }
  const [, high = '', low = '', count = '', rest = ''] = parts;
  const logical = Number.parseInt(count, 16) * 16 + ((Number.parseInt(rest, 16) >> 10) & 0xf);
  return { wallMs: Number.parseInt(high + low, 16), logical };
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, '0');
}
