/**
 * Keeps the committed requests of each saga in order. A request is a start or a signal that was
 * committed with a caller's transaction (requests.ts). To *decide* it is to apply or refuse it.
 *
 * Each store relays its own requests to the journal, so a signal can arrive before a start that was
 * committed earlier in another store. The rule: a signal that finds no running saga is *held*
 * (store/held-requests.ts) until no earlier start can arrive, and the later requests for that saga wait
 * behind it. No other saga waits.
 *
 * 1. A start that may have been committed before the held requests is applied first, and they follow.
 * 2. Otherwise the worker waits until all stores have relayed what they had committed, and until it
 *    has handled those requests. No earlier start can arrive after that, so the signal is refused.
 * 3. While a store is unavailable, that wait lasts up to an hour. But a start must not depend on a
 *    store that it does not use, so the signals that it waits behind are refused after the first try.
 *
 * All workers do this concurrently. A saga's requests belong to one *lane*, and each decision or hold is
 * appended atomically with the lane's next *receipt*, at an expected version (store/request-receipts.ts).
 * So only one worker's append succeeds. A step given to `Lanes.run` returns the position in the receipt
 * that it has appended, or undefined if it has appended none.
 */
import { type Clock, sleep } from '@ds/clock';
import { backoffMs, untilRelayed } from '@ds/internal';
import type { JournalRecord } from '@ds/journal';
import { recorded } from '../../core/failure-policy.ts';
import { CLOCK_SKEW_MS } from '../../store/constants.ts';
import { type HeldRequest, HeldRequests } from '../../store/held-requests.ts';
import { lastRequestPosition, type SagaRequest } from '../../store/request-format.ts';
import { type LaneState, Lanes, laneOf, receiptAfter } from '../../store/request-receipts.ts';
import {
  type DecisionOptions,
  decideRequest,
  isInvalid,
  refuseRequest,
} from './request-decisions.ts';

export interface RequestOrderOptions<Tx> extends DecisionOptions<Tx> {
  readonly clock: Clock;
}

/** What this needs of the reader of the requests. */
export interface Reading {
  readonly closing: AbortSignal;
  /** The requests up to this position of the journal are applied, refused or held. */
  position(): number;
  /** Reports a failure of the journal, and waits before the next attempt. */
  restAfter(error: unknown): Promise<void>;
}

/** A store that has been unavailable for this long no longer holds a signal back. */
const MAX_HOLD_MS = 3_600_000;
/** For `#decideHeld`: every signal that finds no running saga stays held. */
const NONE_EXPIRED: ReadonlySet<number> = new Set();

export class RequestOrder<Tx> {
  readonly #options: RequestOrderOptions<Tx>;
  readonly #reading: Reading;
  readonly #held: HeldRequests<Tx>;
  readonly #lanes: Lanes<Tx>;
  #releasing: Promise<void> | undefined;

  constructor(options: RequestOrderOptions<Tx>, reading: Reading) {
    const { journal, clock } = options;
    this.#options = options;
    this.#reading = reading;
    this.#held = new HeldRequests(journal);
    this.#lanes = new Lanes(journal, clock, () => this.resumeHeld(), reading.closing);
  }

  /** Applies, refuses or holds a request, unless a worker has handled it before. */
  async handle(lane: string, record: JournalRecord): Promise<void> {
    await this.#lanes.run(lane, async (state) => {
      if (state.position >= record.position) return undefined;
      await this.#decideOrHold(state, record);
      return record.position;
    });

    // Step 1: the held requests follow the start.
    const { id, start } = Object(record.data);
    if (start) await this.#decideHeld(id, NONE_EXPIRED);
  }

  /** Waits until the requests of a saga up to a position are decided, or held for lack of a saga. */
  async untilDecided(id: string, position: number): Promise<void> {
    await this.#lanes.untilHandled(laneOf(id), position);
    await this.#held.refresh();
    await this.#decideHeld(id, NONE_EXPIRED);
  }

  /** The requests that any worker has held by now. */
  async held(): Promise<readonly HeldRequest[]> {
    await this.#held.refresh();
    return this.#held.all;
  }

  /** Reads the held requests, and begins steps 2 and 3 if there are any. */
  async resumeHeld(): Promise<void> {
    await this.#held.refresh();
    if (this.#held.all.length > 0) this.#releasing ??= this.#releaseAll();
  }

  /** Once the reader is closing, this resolves when steps 2 and 3 have stopped. */
  async idle(): Promise<void> {
    await this.#releasing;
  }

  async #decideOrHold(lane: LaneState, record: JournalRecord): Promise<void> {
    const { position, recordedAt } = record;
    const request: SagaRequest = Object(record.data);
    const due = { request, lane, position, others: [] };
    const mayGoFirst = this.#held.of(request.id).every((held) => mayPrecede(request, held));
    // A request that must wait behind held ones is held too, like a signal that has found no saga.
    const miss = mayGoFirst ? await decideRequest(this.#options, due, { mayWait: true }) : 'absent';
    if (miss === undefined) return;

    const held = this.#held.hold({ request, position, recordedAt, foundEnded: miss === 'ended' });
    try {
      await this.#options.journal.append([held, receiptAfter(lane, position)]);
    } catch (error) {
      if (!isInvalid(error)) throw error;
      const reason = `the request must wait for saga '${request.id}' to start, but cannot be stored: ${recorded(error).message}`;
      await refuseRequest(this.#options, due, new RangeError(reason));
    }
    await this.resumeHeld();
  }

  /**
   * Decides the held requests of one saga in order, until a signal finds no running saga.
   * @param expired the positions of those whose hold has ended. Such a signal is refused instead.
   */
  async #decideHeld(id: string, expired: ReadonlySet<number>): Promise<void> {
    for (let isWaiting = false; !isWaiting && this.#held.of(id).length > 0;) {
      await this.#lanes.run(laneOf(id), async (lane) => {
        const [held] = this.#held.of(id);
        if (held === undefined) return undefined;

        // The lane has passed this request already, so its receipt repeats the lane's position.
        const { position } = lane;
        const next = { request: held.request, lane, position, others: [this.#held.release(held)] };
        const mayWait = !expired.has(held.position);
        const miss = await decideRequest(this.#options, next, { mayWait });
        isWaiting = miss !== undefined;
        if (isWaiting) return undefined;
        await this.#held.refresh();
        return position;
      });
    }
  }

  /** Steps 2 and 3, for as long as any request is held. */
  async #releaseAll(): Promise<void> {
    do {
      try {
        await this.#release();
      } catch (error) {
        await this.#reading.restAfter(error);
      }
    } while (this.#held.all.length > 0 && !this.#reading.closing.aborted);
    this.#releasing = undefined;
  }

  /** One round of steps 2 and 3. It ends only holds that began before it asked the stores to relay. */
  async #release(): Promise<void> {
    const { journal, clock } = this.#options;
    const { closing } = this.#reading;
    const held = await this.held();

    // Wait until every request that is committed by now is in the journal, and has been handled.
    const [relaying] = await Promise.allSettled([untilRelayed(journal, undefined, closing)]);
    const last = await lastRequestPosition(journal);
    for (let round = 0; this.#reading.position() < last; round += 1) {
      await sleep(clock, backoffMs(round, 5, 250), closing);
    }
    const expired = relaying.status === 'fulfilled' ? held : this.#expiredDespiteOutage(held);
    const positions = new Set(expired.map(({ position }) => position));

    // A direct call may have started a saga, so those whose hold has not ended are tried too.
    const ids = new Set(held.map(({ request }) => request.id));
    const decisions = Array.from(ids, (id) => this.#decideHeld(id, positions));
    // The first failure is thrown only when all have stopped, so that no retry overlaps them.
    await Promise.allSettled(decisions);
    await Promise.all(decisions);

    await this.#held.trim();
    if (relaying.status === 'rejected') throw relaying.reason;
  }

  /** Step 3: those that have waited for too long, or that a start waits behind. */
  #expiredDespiteOutage(held: readonly HeldRequest[]): readonly HeldRequest[] {
    const lastStarts = new Map<string, number>();
    for (const { request, position } of this.#held.all) {
      if (request.start) lastStarts.set(request.id, position);
    }
    const nowMs = this.#options.clock.now();
    return held.filter(
      ({ request, position, recordedAt }) =>
        nowMs >= recordedAt + MAX_HOLD_MS || position < (lastStarts.get(request.id) ?? 0),
    );
  }
}

/** Whether `request` is a start that may have been committed before `held`. */
function mayPrecede({ start, origin, atMs = 0 }: SagaRequest, held: HeldRequest): boolean {
  // The requests of one store arrive in commit order.
  if (start === undefined || (origin !== undefined && origin === held.request.origin)) return false;
  // A signal that came too late for one run must not reach a run that was requested long after it.
  return !held.foundEnded || atMs <= held.recordedAt + CLOCK_SKEW_MS;
}
