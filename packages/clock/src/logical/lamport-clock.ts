/**
 * Lamport clock: a counter that gives each event a larger timestamp than its causes. Breaking ties
 * by process id makes the order total.
 *
 * It cannot detect concurrency, because concurrent events are ordered too. Use a
 * {@link VectorClock} for that.
 *
 * Invariant: `time` strictly increases with each event. Cost: O(1). Source: L. Lamport, "Time,
 * Clocks, and the Ordering of Events in a Distributed System", 1978.
 */
import { assertArgument, checkNames } from '@ds/internal';
import { ClockError } from '../errors.ts';
import { checkCounter, checkReplicaId, nextCounter } from '../replica-id.ts';

const DEFAULT_MAX_ADVANCE = 2 ** 40;

/** A timestamp of a {@link LamportClock}; {@link compareLamport} orders them totally. */
export interface LamportTimestamp {
  /** Greater than the time of every event that happened before. */
  readonly time: number;
  /** The process that issued the timestamp. */
  readonly id: string;
}

/** Options of {@link LamportClock}. */
export interface LamportClockOptions {
  /** Unique id of this process, 1 to 128 bytes. */
  readonly id: string;
  /** The last time before a restart. @default 0 */
  readonly time?: number;
  /**
   * Maximum lead of a remote timestamp, so that one message cannot exhaust the counter.
   * @default 2^40
   */
  readonly maxAdvance?: number;
}

/**
 * A counter that gives each event a larger timestamp than its causes. It cannot detect concurrency;
 * {@link VectorClock} can.
 *
 * @example
 * ```ts
 * const [a, b] = [new LamportClock({ id: 'a' }), new LamportClock({ id: 'b' })];
 * b.receive(a.tick()); // { time: 2, id: 'b' }
 * ```
 */
export class LamportClock {
  /** The id of this process. */
  readonly id: string;
  readonly #maxAdvance: number;
  #time: number;

  constructor(options: LamportClockOptions) {
    checkNames('LamportClock', options, 'id time maxAdvance');
    const { id, time = 0, maxAdvance = DEFAULT_MAX_ADVANCE } = options;
    this.id = checkReplicaId(id);
    this.#time = checkCounter(time);
    this.#maxAdvance = checkCounter(maxAdvance);
  }

  /** Time of the last event. Persist it to resume after a restart. */
  get time(): number {
    return this.#time;
  }

  /**
   * Returns the timestamp of a local or send event.
   * @throws {ClockError} `CLOCK_EXHAUSTED` after 2^53 - 1 events
   */
  tick(): LamportTimestamp {
    this.#time = nextCounter(this.#time);
    return { time: this.#time, id: this.id };
  }

  /**
   * Returns the timestamp of a receive event, greater than `remote` and all earlier local ones.
   * @throws {ClockError} `CLOCK_REMOTE_AHEAD`, leaving the clock unchanged
   */
  receive(remote: LamportTimestamp): LamportTimestamp {
    const { time } = checkLamport(remote);
    if (checkCounter(time) - this.#time > this.#maxAdvance) {
      const ahead = `the remote time ${time} is more than ${this.#maxAdvance} ahead`;
      throw new ClockError('CLOCK_REMOTE_AHEAD', `${ahead} of ${this.#time}`);
    }
    this.#time = nextCounter(Math.max(this.#time, time));
    return { time: this.#time, id: this.id };
  }
}

/** A total order by time and then by id, suitable for `sort`. */
export function compareLamport(a: LamportTimestamp, b: LamportTimestamp): number {
  checkLamport(a);
  checkLamport(b);
  if (a.time !== b.time) return a.time - b.time;
  if (a.id === b.id) return 0;
  return a.id < b.id ? -1 : 1;
}

/** Checks the shape of a timestamp. The JIT compiler removes the check once it knows the types. */
export function checkLamport(timestamp: LamportTimestamp): LamportTimestamp {
  const isOne = typeof timestamp?.time === 'number' && typeof timestamp.id === 'string';
  assertArgument(isOne, 'a Lamport timestamp must have a numeric time and a string id');
  return timestamp;
}
