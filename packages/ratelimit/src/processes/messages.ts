/**
 * The protocol between the workers of `node:cluster` and their primary.
 *
 * The primary holds the counts of each name, and decides every request.
 * Workers hold no tokens, so a limit is exact, and loses nothing when one of them ends. A message
 * costs far more than a decision, so a worker sends all calls of one event-loop turn together.
 */
import { type Clock, systemClock } from '@ds/clock';
import { anything, argument, arrayOf, text } from '@ds/internal';
import { Requests, type Transport } from '@ds/transport';
import type { Operation } from '../named-limit.ts';

export const SERVICE = 'ratelimit';

/** An amount under another rate than that of the batch's limiter. */
type RatedAmount = readonly [amount: number, limit: number, burst: number];

export type Call = readonly [operation: Operation, key: string, amount: number | RatedAmount];

export interface Batch {
  /** See `limiterId`. */
  readonly limiter: string;
  readonly calls: readonly Call[];
}

/** A decision, in which -1 stands for a `retryAfterMs` of `Infinity`. Null for other operations. */
export type Answer =
  | readonly [
      allowed: boolean,
      remaining: number,
      retryAfterMs: number,
      resetAfterMs: number,
      nextQuotaMs: number,
      /** Of a reservation, and the amount of its `release`. Otherwise 0. */
      group: number,
      /** For how long the key is blocked. */
      blockedMs: number,
    ]
  | null;

export type Exchange = Requests<Batch, readonly Answer[]>;

const LIST = arrayOf(anything);

/** Both ends run the application's own code, and the primary validates each call. */
export function openExchange(transport: Transport, clock: Clock = systemClock): Exchange {
  return new Requests<Batch, readonly Answer[]>({
    transport,
    clock,
    name: SERVICE,
    decodeRequest(plain) {
      const { limiter, calls } = Object(plain) as Batch;
      argument('the limiter', limiter, text);
      argument('the calls', calls, LIST);
      return { limiter, calls };
    },
    decodeResponse: (plain) => argument('the answers', plain, LIST) as readonly Answer[],
  });
}
