/** Validation and defaults of the options that both kinds of transactions take. */
import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import { CLOCK, callable, type Fields, flag, integer, oneOf, positive, signal } from '@ds/internal';
import type {
  CommonOptions,
  Encoding,
  Isolation,
  RunOptions,
  SerialOptions,
} from './transactions.ts';

export interface Settings {
  readonly encoding: Encoding;
  readonly isolation: Isolation;
  readonly timeoutMs: number;
  /** A timeout that the user chose is a hard limit. The default leaves out time in a queue. */
  readonly isDefaultTimeout: boolean;
  readonly maxAttempts: number;
  readonly maxBytes: number;
  readonly asyncContext: boolean;
  readonly clock: Clock;
  readonly random: () => number;
}

const isolation = oneOf('serializable', 'snapshot', 'read-committed', 'two-phase-locking');

export const SERIAL_FIELDS: Fields<SerialOptions> = { signal, timeoutMs: positive };

export const RUN_FIELDS: Fields<RunOptions> = {
  ...SERIAL_FIELDS,
  isolation,
  maxAttempts: integer(1),
};

export const COMMON_FIELDS: Fields<CommonOptions<Encoding>> = {
  encoding: oneOf('bytes', 'text', 'json'),
  isolation,
  timeoutMs: positive,
  maxAttempts: integer(1),
  maxBytes: integer(1),
  asyncContext: flag,
  clock: CLOCK,
  random: callable,
};

/** Adds the defaults to validated options. */
export function settingsOf({
  encoding = 'bytes',
  isolation = 'serializable',
  timeoutMs,
  maxAttempts = Number.POSITIVE_INFINITY,
  maxBytes = 16 * 1024 * 1024,
  asyncContext = true,
  clock = recoveringClock(),
  random = Math.random,
}: CommonOptions<Encoding>): Settings {
  const timeout = { timeoutMs: timeoutMs ?? 10_000, isDefaultTimeout: timeoutMs === undefined };
  return { encoding, isolation, ...timeout, maxAttempts, maxBytes, asyncContext, clock, random };
}
