/**
 * One throttle in one worker: the sagas that wait for it, and the permits that the worker holds.
 *
 * 1. A saga whose call lacks a permit joins the line, and leaves memory.
 * 2. The line *claims* permits from the journal (core/permits.ts), however many sagas wait in it.
 * 3. It assigns them to its first sagas, and wakes these. They are then *holders*, and wait for a slot.
 * 4. A holder's call starts and uses a permit up. The next claim stores the time of that call.
 *
 * Only the saga's code knows the limit. A line that was found in the index therefore wakes its first saga
 * without a permit, and learns the limit when that one asks.
 *
 * Invariant: a permit is used only while the stored hold of this worker covers it.
 */
import type { Clock, Timer } from '@ds/clock';
import { type Calls, decideClaim, EQUAL_RANKS_MS, PERMIT_MS } from '../../core/permits.ts';
import type { Throttle } from '../../definition/throttle.ts';
import type { RankedSaga } from '../../run/ownership.ts';
import { MAX_TIMER_MS, RETRY_MS } from '../../store/constants.ts';
import type { Entry } from '../../store/run-index.ts';
import type { ThrottleLog } from '../../store/throttle-log.ts';
import { type InLine, Line } from '../lines/line.ts';
import type { StoredLine } from '../lines/stored-lines.ts';

export interface Throttled extends RankedSaga, InLine {
  /** The permits that it lacks. @default 1 */
  readonly wanted?: number;
}

export interface ThrottleLineOptions<Tx> {
  readonly log: ThrottleLog<Tx>;
  readonly clock: Clock;
  /** This worker's name. */
  readonly worker: () => string;
  /** Has a saga ask again, once it has a slot. */
  readonly wake: (saga: RankedSaga) => void;
  /** Whether a saga that was woken is in memory, or still waits for a slot. */
  readonly isAwake: (id: string) => boolean;
  readonly onError: (error: unknown) => void;
}

const FRONT_LENGTH = 256;
/** A worker holds at most this many unused permits, and at most a quarter of the limit. */
const MAX_HELD = 128;
const NEVER = Number.POSITIVE_INFINITY;

export class ThrottleLine<Tx> {
  readonly waiting: Line<Throttled>;
  readonly #name: string;
  readonly #options: ThrottleLineOptions<Tx>;
  /** The name in this line's holds. The worker's own may change. */
  readonly #worker: string;
  readonly #onIdle: () => void;
  #throttle: Throttle | undefined;

  /** The unused permits, and how many of them each holder has. */
  #permits = 0;
  readonly #holders = new Map<string, number>();
  #assigned = 0;
  #validUntilMs = 0;
  /** The calls that no claim has stored yet. */
  #started: Calls[] = [];

  /** Whether the stored count may have a hold of this worker. */
  #hasHold = false;
  /** The rank in this worker's stored wait, if it may have one. */
  #announcedMs: number | undefined;
  /** No claim gets further permits before the first of these times, and none is tried before the second. */
  #claimAtMs = 0;
  #retryAtMs = 0;
  #claiming: Promise<void> | undefined;
  #timer: Timer | undefined;
  #isAdvanceDue = false;
  #isClosed = false;

  /** @param onIdle called when the line has nothing left to do, and may be discarded */
  constructor(
    name: string,
    read: StoredLine,
    options: ThrottleLineOptions<Tx>,
    onIdle: () => void,
  ) {
    this.#name = name;
    this.#options = options;
    this.#worker = options.worker();
    this.#onIdle = onIdle;
    this.waiting = new Line(FRONT_LENGTH, { read, onPage: (page) => this.#joinAll(page) });
  }

  /** Returns how many of a saga's `calls` may start now. For the others, it joins the line. */
  ask(saga: Throttled, throttle: Throttle, calls: number): number {
    this.#throttle = throttle;
    this.#dropLapsed();
    const held = Math.min(this.#holders.get(saga.id) ?? 0, calls);
    this.#assign(saga.id, held);
    if (held < calls) this.waiting.join({ ...saga, wanted: calls - held });
    else this.waiting.remove(saga.id);
    this.advanceSoon();
    return held;
  }

  /** A call of a holder has just started. */
  use(id: string): void {
    // The clock drops the fraction of a millisecond.
    this.#started.push([Math.floor(this.#options.clock.now()) + 1, 1]);
    // The permit may have lapsed while the call's code was running.
    const held = this.#holders.get(id) ?? 0;
    if (held > 0) this.#permits -= 1;
    this.#assign(id, Math.max(0, held - 1));
    this.advanceSoon();
  }

  /** A holder no longer needs its permits. */
  release(id: string): void {
    this.#assign(id, 0);
    this.advanceSoon();
  }

  /** Waits for a microtask, because the caller may be driving a saga that the line would wake. */
  advanceSoon(): void {
    if (this.#isAdvanceDue) return;
    this.#isAdvanceDue = true;
    void Promise.resolve().then(() => {
      this.#isAdvanceDue = false;
      this.#advance();
    });
  }

  /** Gives the unused permits back, which would otherwise count for a whole period. No call may start any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#claiming;
    for (const id of [...this.#holders.keys()]) this.#assign(id, 0);
    const mayRetry = (): boolean => this.#retryAtMs <= this.#options.clock.now();
    while ((this.#hasHold || this.#announcedMs !== undefined) && mayRetry()) await this.#claim();
  }

  #joinAll(page: readonly Entry[]): void {
    for (const { id, rank } of page) {
      const isKnown = this.#holders.has(id) || this.waiting.get(id) !== undefined;
      if (!isKnown) this.waiting.join({ id, ...rank!, isStored: true });
    }
    this.advanceSoon();
  }

  #assign(id: string, count: number): void {
    this.#assigned += count - (this.#holders.get(id) ?? 0);
    if (count > 0) this.#holders.set(id, count);
    else this.#holders.delete(id);
  }

  /** The holders then find no permit, and join the line again. */
  #dropLapsed(): void {
    if (this.#permits === 0 || this.#options.clock.now() < this.#validUntilMs) return;
    this.#permits = this.#assigned = 0;
    this.#holders.clear();
  }

  #advance(): void {
    if (this.#isClosed) return;
    const { clock, isAwake } = this.#options;
    this.#dropLapsed();
    // A saga may have been cancelled or taken over since it joined.
    for (const id of this.#holders.keys()) if (!isAwake(id)) this.#assign(id, 0);
    this.#wakeFirst();
    if (this.#claiming) return;

    this.#timer?.cancel();
    const delayMs = Math.max(this.#nextClaimMs(), this.#retryAtMs) - clock.now();
    if (delayMs <= 0) {
      this.#claiming = this.#claim().then(() => {
        this.#claiming = undefined;
        this.#advance();
      });
    } else if (delayMs < NEVER) {
      this.#timer = clock.setTimer(Math.min(MAX_TIMER_MS, Math.ceil(delayMs)), () =>
        this.#advance(),
      );
    } else if (this.#holders.size + this.waiting.size === 0 && !this.waiting.isCut) {
      this.#onIdle();
    }
  }

  /** Step 3. */
  #wakeFirst(): void {
    for (let saga = this.waiting.first; saga; saga = this.waiting.first) {
      const { id, name, rankMs, wanted = 1 } = saga;
      const count = Math.min(wanted, this.#permits - this.#assigned);
      const mustLearnLimit = this.#throttle === undefined && this.#holders.size === 0;
      if (count === 0 && !mustLearnLimit) return;

      this.waiting.remove(id);
      this.#assigned += count;
      this.#holders.set(id, (this.#holders.get(id) ?? 0) + count);
      this.#options.wake({ id, name, rankMs });
    }
  }

  /** How many further permits a claim would take. A worker whose holders wait for slots takes none. */
  #wanted(): number {
    const { first, size } = this.waiting;
    if (first === undefined || this.#throttle === undefined || this.#isClosed) return 0;
    const most = Math.min(MAX_HELD, Math.ceil(this.#throttle.limit / 4));
    if (this.#assigned > most / 2) return 0;
    return Math.min(most - this.#assigned, size - 1 + (first.wanted ?? 1));
  }

  #nextClaimMs(): number {
    const wants = this.#wanted() > 0;
    // The other workers must learn that the permits are used or free, or that the wait has changed.
    if (this.#hasHold && this.#assigned === 0) return 0;
    if (this.#announcedMs !== undefined && this.waiting.size === 0 && this.#assigned === 0)
      return 0;
    if (wants && this.waiting.first!.rankMs < (this.#announcedMs ?? NEVER) - EQUAL_RANKS_MS)
      return 0;

    const renewAtMs = this.#permits > 0 ? this.#validUntilMs - PERMIT_MS / 2 : NEVER;
    return Math.min(renewAtMs, wants ? this.#claimAtMs : NEVER);
  }

  /** Step 2. After a conflict, everything is as before, and the caller claims again. */
  async #claim(): Promise<void> {
    const { log, clock, onError } = this.#options;
    try {
      const stored = await log.read(this.#name);

      // From here on, only permits that this claim keeps can be assigned or used.
      this.#dropLapsed();
      if (!this.#isClosed) this.#wakeFirst();
      this.#permits = this.#assigned;
      const { limit, windowMs } = this.#throttle!;
      const [held, wanted, started] = [this.#assigned, this.#wanted(), [...this.#started]];
      const rankMs = this.waiting.first?.rankMs ?? 0;
      const claim = { worker: this.#worker, limit, windowMs, started, held, wanted, rankMs };
      const { granted, untilMs, claimAtMs, count } = decideClaim(stored.count, claim, clock.now());

      // An append that fails may have been stored.
      this.#hasHold ||= granted > 0;
      if (count && !(await log.write(this.#name, stored.version, count))) return;

      this.#dropLapsed();
      this.#started.splice(0, started.length);
      this.#permits += granted;
      this.#validUntilMs = untilMs;
      this.#hasHold = held + granted > 0;
      this.#announcedMs = wanted > 0 ? rankMs : undefined;
      this.#claimAtMs = claimAtMs;
    } catch (error) {
      onError(error);
      this.#retryAtMs = clock.now() + RETRY_MS;
    }
  }
}
