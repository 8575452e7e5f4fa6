/**
 * Calendar intervals in a time zone.
 *
 * A wall time is what the zone's clocks show, as milliseconds since 1970. An interval starts at the
 * first instant whose wall time reaches its midnight. It therefore has 23 or 25 hours when clocks
 * change, and starts at 01:00 if they skip midnight.
 */
import { show } from '@ds/internal';

/** The length of a calendar bucket. A week starts on Monday. */
export type CalendarUnit = 'day' | 'week' | 'month' | 'quarter' | 'year';

/** From `start`, up to `end`. */
export interface Interval {
  readonly start: number;
  readonly end: number;
}

export const DAY_MS = 86_400_000;
const MONTHS = { month: 1, quarter: 3, year: 12 } as const;
/** 1970-01-05. */
const FIRST_MONDAY = 4 * DAY_MS;
const OFFSET = /GMT(?:([+−-])(\d+):(\d+)(?::(\d+))?)?$/;

/** The greatest multiple of `step` that is at most `time`. */
export function floorTo(time: number, step: number): number {
  return time - (((time % step) + step) % step);
}

export class Calendar {
  readonly #unit: CalendarUnit;
  readonly #format: Intl.DateTimeFormat;

  constructor(unit: CalendarUnit, timeZone: string) {
    this.#unit = unit;
    try {
      this.#format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
    } catch (cause) {
      const message = `aggregate: timeZone must be an IANA name such as 'Europe/Paris', got ${show(timeZone)}`;
      throw new RangeError(message, { cause });
    }
  }

  intervalOf(time: number): Interval {
    let wall = this.#wallInterval(time + this.#offsetAt(time));
    // Clocks that are set back across midnight show the previous day again.
    while (this.#firstInstant(wall.end) <= time) wall = this.#wallInterval(wall.end);
    return { start: this.#firstInstant(wall.start), end: this.#firstInstant(wall.end) };
  }

  #wallInterval(wall: number): Interval {
    const unit = this.#unit;
    if (unit === 'day' || unit === 'week') {
      const length = unit === 'day' ? DAY_MS : 7 * DAY_MS;
      const start = FIRST_MONDAY + floorTo(wall - FIRST_MONDAY, length);
      return { start, end: start + length };
    }
    const date = new Date(floorTo(wall, DAY_MS));
    const month = floorTo(date.getUTCMonth(), MONTHS[unit]);
    const start = date.setUTCMonth(month, 1);
    return { start, end: date.setUTCMonth(month + MONTHS[unit]) };
  }

  #firstInstant(wall: number): number {
    const before = this.#offsetAt(wall - DAY_MS);
    if (this.#offsetAt(wall - before) === before) return wall - before;
    const after = this.#offsetAt(wall - before);
    if (this.#offsetAt(wall - after) === after) return wall - after;
    // The clocks skip this wall time. Bisect for the instant at which they do.
    let [low, high] = [wall - after, wall - before];
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (this.#offsetAt(middle) === after) high = middle;
      else low = middle;
    }
    return high;
  }

  #offsetAt(time: number): number {
    const [, sign, hours = 0, minutes = 0, seconds = 0] = OFFSET.exec(this.#format.format(time))!;
    const offset = 1_000 * (3_600 * Number(hours) + 60 * Number(minutes) + Number(seconds));
    return sign === undefined || sign === '+' ? offset : -offset;
  }
}
