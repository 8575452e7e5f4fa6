/**
 * One count of a throttle in one worker: the sagas that wait for it, and the permits that the worker holds.
 *
 * 1. A saga whose call lacks a permit joins its tenant's line, and leaves memory.
 * 2. When the count has room, the first sagas get their *turns*. They are woken, and wait for a slot.
 * 3. A *claim* (core/permits.ts) takes permits for all that have their turn and a slot. If another worker has
 *    taken the room meanwhile, they return to their lines.
 * 4. A call starts and uses its permit up. The next claim stores the time of that call.
 *
 * With free slots, one read and one append do steps 2 and 3, while the sagas are being loaded.
 *
 * A saga may wait long for its slot, as behind its tenant's own backlog. Its room stays reserved meanwhile, but
 * a tenant without a turn *passes* it, and gets a turn from the rest of the room.
 *
 * Only a saga's code knows the limit. A count that was found in the index therefore gives its first saga a
 * turn whatever the room, and learns the limit when that one asks.
 *
 * Invariants:
 *  1. A permit is used only while the stored hold of this worker covers it.
 *  2. Only a saga with a slot has a permit. So a crash wastes none of a saga that was merely waiting.
 */
import type { Clock, Timer } from '@ds/clock';
import {
  ANNOUNCED_MS,
  type Calls,
  type Claim,
  decideClaim,
  EQUAL_RANKS_MS,
  type Verdict,
} from '../../core/permits.ts';
import { NO_TENANT } from '../../core/rank.ts';
import type { Throttle } from '../../definition/throttle.ts';
import type { RankedSaga } from '../../run/ownership.ts';
import { MAX_TIMER_MS, RETRY_MS } from '../../store/constants.ts';
import { type Entry, THROTTLE_LINE } from '../../store/run-index.ts';
import type { ThrottleLog } from '../../store/throttle-log.ts';
import type { InLine } from '../lines/line.ts';
import type { StoredLines } from '../lines/stored-lines.ts';
import { TenantLines } from '../lines/tenant-lines.ts';

export interface Throttled extends RankedSaga, InLine {
  /** The permits that it lacks. @default 1 */
  readonly wanted?: number;
  /** Set if it was read from the index. */
  readonly entry?: Entry | undefined;
}

/** A count's last grant to this worker. It decides whose turn is next, so it outlasts a rest. */
export interface LastGrant {
  /** See `Claim.served`. */
  readonly served: number;
  readonly tenant: string;
}

export interface ThrottleCountOptions<Tx> {
  readonly log: ThrottleLog<Tx>;
  /** Undefined for an index without lines, with which no step has a throttle. */
  readonly lines: StoredLines<Tx> | undefined;
  readonly clock: Clock;
  /** This worker's name. */
  readonly worker: () => string;
  /** Has a saga ask again, once it has a slot. If one is free, the saga has it when this returns. */
  readonly wake: (saga: Omit<Throttled, 'isStored'>, count: ThrottleCount<Tx>) => void;
  /** Has a saga ask again if it is in memory. */
  readonly drive: (id: string) => void;
  /** Whether a saga that was woken is in memory, or still waits for a slot. */
  readonly isAwake: (id: string) => boolean;
  /** Whether a saga has a slot, and this worker may start calls. */
  readonly hasSlot: (id: string) => boolean;
  /** Whether other counts wait for this one to leave memory. */
  readonly isCrowded: () => boolean;
  /** The count has no turn and no hold, and nothing to do before `untilMs`. It may be closed now. */
  readonly onQuiet: (count: ThrottleCount<Tx>, untilMs: number) => void;
  readonly onError: (error: unknown) => void;
}

interface Turn {
  saga: Throttled;
  /** The permits that it has, and those that it is yet to get. */
  held: number;
  wanted: number;
  /** Whether it had to wait for its slot. */
  isLate: boolean;
  /** Set once a claim has found no room for it: until when it waits for some, with its slot. */
  deadlineMs?: number | undefined;
}

const MAX_FRONT_LENGTH = 256;
/** The turns of a worker are for at most this many permits, and at most a quarter of the limit. */
const MAX_BATCH = 128;
/** Those that pass others come on top, until turns for this many permits wait for slots. */
const MAX_PASSED = 2 * MAX_BATCH;
/**
 * How long a late saga keeps its slot while the count has no room. If it returned to its line at once, a
 * worker that is mostly full would always lose the room to the others.
 */
const LATE_PATIENCE_MS = 1_000;
const NEVER = Number.POSITIVE_INFINITY;

export class ThrottleCount<Tx> {
  readonly name: string;
  readonly waiting: TenantLines<Throttled>;
  lastGrant: LastGrant;
  readonly #options: ThrottleCountOptions<Tx>;
  /** The name in this count's holds. The worker's own may change. */
  readonly #worker: string;
  #throttle: Throttle | undefined;
  readonly #turns = new Map<string, Turn>();

  /** The calls that no claim has stored yet. */
  #started: Calls[] = [];
  /** Whether the stored count may have a hold of this worker, and until when that covers its permits. */
  #hasHold = false;
  #validUntilMs = 0;
  /** The claim behind this worker's stored wait, if it may have one. */
  #announced: Claim | undefined;
  /** No claim finds further room before the first of these times, and none is tried before the second. */
  #claimAtMs = 0;
  #retryAtMs = 0;

  /** The first read of the lines, or a claim. */
  #work: Promise<void> | undefined;
  #timer: Timer | undefined;
  #hasBeenGranted = false;
  #isAdvanceDue = false;
  #isClosed = false;

  /** @param rested given if the index may have sagas in its lines */
  constructor(name: string, options: ThrottleCountOptions<Tx>, rested?: LastGrant) {
    this.name = name;
    this.#options = options;
    this.#worker = options.worker();
    this.lastGrant = rested ?? { served: 0, tenant: NO_TENANT };
    this.waiting = new TenantLines(() => Math.min(MAX_FRONT_LENGTH, 8 * this.#batch), {
      ...options.lines!.tenantLines(THROTTLE_LINE + name),
      onPage: (page) => this.#joinAll(page),
    });
    if (rested) this.#begin(this.waiting.load(rested.served > 0 ? rested.tenant : undefined));
  }

  hasTurn(id: string): boolean {
    return this.#turns.has(id);
  }

  /** Returns how many of a saga's `calls` may start now. For those beyond its turn, it joins its line. */
  ask(saga: Throttled, throttle: Throttle, calls: number): number {
    this.#throttle = throttle;
    const turn = this.#turns.get(saga.id);
    if (turn) {
      this.#review(turn);
      turn.saga = saga;
      turn.held = Math.min(turn.held, calls);
      turn.wanted = Math.min(turn.wanted, calls - turn.held);
    }

    const wanted = calls - (turn ? turn.held + turn.wanted : 0);
    if (wanted > 0) this.waiting.join({ ...saga, wanted });
    else this.waiting.remove(saga.id);
    this.advanceSoon();
    return turn?.held ?? 0;
  }

  /** A call with a permit has just started. */
  use(id: string): void {
    // The clock drops the fraction of a millisecond.
    this.#started.push([Math.floor(this.#now) + 1, 1]);
    // The permit may have lapsed while the call's code was running.
    const turn = this.#turns.get(id);
    if (turn) turn.held = Math.max(0, turn.held - 1);
    if (turn && turn.held + turn.wanted === 0) this.#end(turn);
    this.advanceSoon();
  }

  /** A saga no longer needs its turn. */
  release(id: string): void {
    const turn = this.#turns.get(id);
    if (turn) this.#end(turn);
    this.advanceSoon();
  }

  /** Waits for a microtask, because the caller may be driving a saga that this count would wake. */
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
    this.discard();
    await this.#work;
    this.#turns.clear();
    while ((this.#hasHold || this.#announced) && this.#retryAtMs <= this.#now) await this.#claim();
  }

  /** Closes a quiet count. A stored wait remains, and ends by itself. */
  discard(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.waiting.close();
  }

  get #now(): number {
    return this.#options.clock.now();
  }

  get #batch(): number {
    return Math.min(MAX_BATCH, Math.ceil((this.#throttle?.limit ?? 1) / 4));
  }

  /** Whether a saga waits for a turn. Among many counts, one that has been served makes way for the next. */
  get #hasWaiting(): boolean {
    const isServed = this.#hasBeenGranted && this.#options.isCrowded() && this.waiting.isStored;
    // It cannot leave memory while a turn waits for a slot, so the other tenants keep passing that.
    const makesWay = isServed && this.#passable === 0;
    return !this.#isClosed && !makesWay && this.waiting.first !== undefined;
  }

  /** The permits of the turns that wait for slots, if the next saga may pass those; otherwise 0. */
  get #passable(): number {
    const { first } = this.waiting;
    if (first === undefined || this.waiting.servedOf(first.tenant) > 0) return 0;
    const reserved = this.#sum('wanted') - this.#sum('wanted', this.#asking());
    return reserved < Math.min(MAX_PASSED, this.#throttle!.limit) ? reserved : 0;
  }

  #sum(field: 'held' | 'wanted', turns: Iterable<Turn> = this.#turns.values()): number {
    let sum = 0;
    for (const turn of turns) sum += turn[field];
    return sum;
  }

  /** The turns for which a claim takes permits. */
  #asking(): Turn[] {
    const { hasSlot } = this.#options;
    return [...this.#turns.values().filter(({ saga, wanted }) => wanted > 0 && hasSlot(saga.id))];
  }

  #joinAll(page: readonly Entry[]): void {
    for (const entry of page) {
      const { id, rank } = entry;
      const isKnown = this.#turns.has(id) || this.waiting.get(id) !== undefined;
      if (!isKnown) this.waiting.join({ id, ...rank!, entry, isStored: true });
    }
    this.advanceSoon();
  }

  /** Keeps the invariants. The next claim gives back the permits that this takes away. */
  #review(turn: Turn): void {
    if (this.#now < this.#validUntilMs && this.#options.hasSlot(turn.saga.id)) return;
    turn.wanted += turn.held;
    turn.held = 0;
  }

  #reviewAll(): void {
    for (const turn of this.#turns.values()) {
      // A saga may have been cancelled or taken over since it joined.
      if (this.#options.isAwake(turn.saga.id)) this.#review(turn);
      else this.#end(turn);
    }
  }

  #end({ saga, wanted }: Turn): void {
    this.#turns.delete(saga.id);
    this.waiting.exit(saga.tenant);
    // The room that was meant for it is free again.
    if (wanted > 0) this.#claimAtMs = 0;
  }

  #begin(work: Promise<void>): void {
    this.#work = work.then(() => {
      this.#work = undefined;
      this.#advance();
    });
  }

  #advance(): void {
    if (this.#isClosed || this.#work) return;
    this.#reviewAll();
    if (this.#throttle === undefined && this.#turns.size === 0) this.#giveTurns(1);

    this.#timer?.cancel();
    const atMs = Math.max(this.#nextClaimMs(), this.#retryAtMs);
    const delayMs = Math.ceil(atMs - this.#now);
    if (delayMs <= 0) {
      this.#begin(this.#claim());
      return;
    }
    if (delayMs < NEVER) {
      this.#timer = this.#options.clock.setTimer(Math.min(MAX_TIMER_MS, delayMs), () =>
        this.#advance(),
      );
    }

    if (this.#turns.size > 0 || this.#hasHold) return;
    // An empty line that is cut is being refilled.
    const untilMs = this.waiting.size > 0 ? Math.max(this.#claimAtMs, this.#retryAtMs) : NEVER;
    if (untilMs < NEVER || !this.waiting.isCut) this.#options.onQuiet(this, untilMs);
  }

  #nextClaimMs(): number {
    if (this.#throttle === undefined) return NEVER;
    const [held, asking, announced] = [this.#sum('held'), this.#asking(), this.#announced];
    // The other workers must learn that the permits are used or free.
    if (this.#hasHold && held === 0) return 0;
    if (asking.some(({ deadlineMs }) => deadlineMs === undefined)) return 0;

    const isBatchShort = held + this.#sum('wanted') - this.#passable <= this.#batch / 2;
    if (asking.length === 0 && !(isBatchShort && this.#hasWaiting)) {
      return announced && held === 0 ? 0 : NEVER;
    }

    // They must also learn of a saga for which they should stand back.
    const rankMs = this.waiting.first?.rankMs ?? NEVER;
    const tenant = this.waiting.soleTenant;
    const isEarlier = announced && tenant !== null && rankMs < announced.rankMs - EQUAL_RANKS_MS;
    return isEarlier || (announced && tenant !== announced.tenant) ? 0 : this.#claimAtMs;
  }

  /** Step 2. With `isPassing`, only tenants without a turn get one. */
  #giveTurns(room: number, isPassing = false): void {
    // One saga may have hundreds of calls, which the other tenants must not wait for.
    const most = this.waiting.soleTenant === null ? Math.ceil(room / 4) : room;
    for (let left = room; left > 0 && this.#hasWaiting;) {
      const saga = this.waiting.first!;
      if (isPassing && this.waiting.servedOf(saga.tenant) > 0) return;
      const { isStored, wanted = 1, ...woken } = saga;
      const turn = this.#turns.get(saga.id) ?? { saga, held: 0, wanted: 0, isLate: false };
      if (!this.#turns.has(saga.id)) this.waiting.enter(saga.tenant);
      this.#turns.set(saga.id, turn);
      this.waiting.remove(saga.id);

      const count = Math.min(wanted, most, left);
      turn.wanted += count;
      left -= count;
      this.#options.wake(woken, this);
      turn.isLate = !this.#options.hasSlot(saga.id);
    }
  }

  #claimFor(asking: readonly Turn[]): Claim {
    const { limit, windowMs } = this.#throttle!;
    const wanted = this.#sum('wanted', asking);
    const reserved = this.#sum('wanted') - wanted;
    const sagas = [...this.#turns.values().map(({ saga }) => saga), this.waiting.first];
    return {
      worker: this.#worker,
      limit,
      windowMs,
      started: [...this.#started],
      held: this.#sum('held'),
      wanted,
      reserved,
      // The others must not stand back for a worker that has no slot to make a call.
      isWaiting: wanted > 0 || (reserved === 0 && this.#hasWaiting),
      rankMs: Math.min(...sagas.map((saga) => saga?.rankMs ?? NEVER)),
      tenant: this.waiting.soleTenant,
      served: this.lastGrant.served,
    };
  }

  /** Steps 2 and 3. After a conflict, the sagas keep their turns, and the caller claims again. */
  async #claim(): Promise<void> {
    const { log, onError } = this.#options;
    try {
      const stored = await log.read(this.name);

      this.#reviewAll();
      const passable = this.#passable;
      const trial = { ...this.#claimFor([]), wanted: this.#batch + passable - this.#sum('held') };
      const room = decideClaim(stored.count, trial, this.#now).granted - this.#sum('wanted');
      this.#giveTurns(room, passable > 0);

      const [asking, nowMs] = [this.#isClosed ? [] : this.#asking(), this.#now];
      const claim = this.#claimFor(asking);
      const { granted, untilMs, claimAtMs, served, count } = decideClaim(
        stored.count,
        claim,
        nowMs,
      );
      this.#claimAtMs = claimAtMs;
      // An append that fails may have been stored.
      this.#hasHold ||= granted > 0;
      if (count && !(await log.write(this.name, stored.version, count))) {
        this.#claimAtMs = 0;
        return;
      }

      this.#started.splice(0, claim.started.length);
      this.#validUntilMs = untilMs;
      this.#hasHold = claim.held + granted > 0;
      this.#announced = claim.isWaiting && claimAtMs <= nowMs + ANNOUNCED_MS ? claim : undefined;
      this.#answer(asking, { granted, served }, nowMs);
    } catch (error) {
      onError(error);
      this.#retryAtMs = this.#now + RETRY_MS;
    }
  }

  /** Hands out the permits of a claim. A saga that gets none returns to its line, and frees its slot. */
  #answer(
    asking: readonly Turn[],
    { granted, served }: Pick<Verdict, 'granted' | 'served'>,
    nowMs: number,
  ): void {
    let left = granted;
    for (const turn of asking.filter((each) => this.#turns.get(each.saga.id) === each)) {
      const { tenant = NO_TENANT } = turn.saga;
      const count = Math.min(turn.wanted, left);
      left -= count;
      turn.held += count;
      turn.wanted -= count;
      if (count > 0) {
        this.waiting.endTurn(tenant);
        this.lastGrant = { served, tenant };
        this.#hasBeenGranted = true;
      }

      if (turn.wanted > 0) turn.deadlineMs ??= turn.isLate ? nowMs + LATE_PATIENCE_MS : 0;
      if (turn.wanted > 0 && turn.deadlineMs! < Math.max(nowMs, this.#claimAtMs)) {
        this.waiting.join(turn.saga);
        turn.wanted = 0;
        if (turn.held === 0) this.#end(turn);
      }
      if (turn.wanted === 0) turn.deadlineMs = undefined;
    }
    for (const { saga } of asking) this.#options.drive(saga.id);
  }
}
