/** A limit on how often the calls of steps start. workers/throttles enforces it. */
import {
  argument,
  checkOptions,
  crc32,
  type Fields,
  integer,
  number,
  oneOf,
  required,
  type Validator,
  validator,
  word,
} from '@ds/internal';

const PERIOD_MS = {
  second: 1_000,
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
  month: 2_592_000_000,
} as const;

/** The options of {@link throttle}. Pass exactly one of `per` and `windowMs`. */
export interface ThrottleOptions {
  /** The most calls that start in any period. A deploy may change it. */
  readonly limit: number;
  /** The period by name; a month is 30 days. Required unless `windowMs` is set. */
  readonly per?: 'second' | 'minute' | 'hour' | 'day' | 'month' | undefined;
  /** The period in ms. Required unless `per` is set. */
  readonly windowMs?: number | undefined;
}

/** The option `throttle` of a step. Throttles with the same name, period and key share their count. */
export interface Throttle {
  /** Names the count, as in `stripe@1000ms/acme`. The name and the key, if any, are percent-encoded. */
  readonly name: string;
  /** The most calls that start in any period. */
  readonly limit: number;
  /** The period in ms. */
  readonly windowMs: number;
  /** A throttle with the same limit, and a count of its own for `key`, such as a tenant. */
  for(key: string | number): Throttle;
}

const FIELDS: Fields<ThrottleOptions> = {
  limit: /* @__PURE__ */ required(/* @__PURE__ */ integer(1)),
  per: /* @__PURE__ */ oneOf('second', 'minute', 'hour', 'day', 'month'),
  windowMs: /* @__PURE__ */ number(1, 1e12),
};
/** A longer name is shortened, because it must fit that of a stream. */
const MAX_NAME_LENGTH = 200;

const keyKind = /* @__PURE__ */ validator<string | number>(
  'a string or a finite number',
  (key) => typeof key === 'string' || Number.isFinite(key),
);

export const throttleKind: Validator<Throttle> = /* @__PURE__ */ validator(
  'the result of throttle()',
  (value) => typeof Object(value).for === 'function' && Object(value).windowMs > 0,
);

/**
 * Limits how many calls of steps start in any period, in all workers together. Retries and compensations
 * count too. A call that waits uses no attempt, no `timeoutMs` and no slot.
 *
 * @example
 * ```ts
 * const stripe = throttle('stripe', { limit: 10, per: 'second' });
 * const order = saga('order', (ctx) => ctx.pivot('charge', { throttle: stripe, run: charge }));
 * ```
 */
export function throttle(name: string, options: ThrottleOptions): Throttle {
  const who = `throttle '${argument('throttle: the name', name, word(64))}'`;
  const { limit, per, windowMs } = checkOptions(who, options, FIELDS);
  if ((per === undefined) === (windowMs === undefined)) {
    throw new TypeError(`${who}: pass exactly one period, as per: 'second' or windowMs: 10_000`);
  }

  const periodMs = windowMs ?? PERIOD_MS[per!];
  const named = (full: string): Throttle =>
    Object.freeze({
      name: shortened(full),
      limit,
      windowMs: periodMs,
      for: (key: string | number) =>
        named(`${full}/${encoded(argument(`${who}: the key`, key, keyKind))}`),
    });
  // A count drops the calls that are older than its period, so a longer period needs its own.
  return named(`${encoded(name)}@${periodMs}ms`);
}

function encoded(part: string | number): string {
  return encodeURIComponent(String(part).toWellFormed());
}

/** Two names that are shortened alike share a count, which can only make their calls wait longer. */
function shortened(name: string): string {
  if (name.length <= MAX_NAME_LENGTH) return name;
  return `${name.slice(0, MAX_NAME_LENGTH)}~${crc32(new TextEncoder().encode(name)).toString(36)}`;
}
