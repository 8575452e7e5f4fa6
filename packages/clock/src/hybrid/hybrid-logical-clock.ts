/**
 * Hybrid logical clock (HLC): timestamps that respect causality and stay close to the wall clock.
 *
 * Invariants, within one process and across restarts that use the persisted upper bound:
 * 1. Timestamps strictly increase, even if the wall clock stalls or steps back.
 * 2. The timestamp of a receive event is greater than that of the message.
 * 3. `wallMs` is never behind the local wall clock, and never ahead of the fastest wall clock whose
 *    timestamps were accepted, which is at most `maxOffsetMs` ahead of the local one.
 * 4. `wallMs` never exceeds the persisted upper bound, if any. A restart that begins above that
 *    bound therefore repeats no timestamp, however far the wall clock has stepped back.
 * 5. A call that throws issues no timestamp and does not advance the clock.
 *
 * The logical counter carries into the wall time at 16 bits, so every timestamp fits in 64 bits.
 *
 * After a backward jump of the wall clock, the counter advances until the wall clock catches up. A
 * forward jump is worse, because future timestamps persist and spread to other nodes. With
 * `refuseForwardJumps`, calls throw until the wall clock returns or `refresh` accepts the new time.
 * A long pause between calls is not a jump, because the monotonic clock advances too. A resume from
 * suspend does look like one if the monotonic clock stops during suspend.
 *
 * Cost: `now` is O(1), with one wall-clock read and one small allocation. Sources: S. Kulkarni et
 * al., 2014, figure 5; CockroachDB's hlc package for the rules on offsets, jumps and bounds.
 */
import { assertArgument, checkNames, got } from '@ds/internal';
import { type Clock, checkClock } from '../clock.ts';
import { ClockError } from '../errors.ts';
import { systemClock } from '../system.ts';
import {
  checkTimestamp,
  type HybridTimestamp,
  MAX_LOGICAL,
  MAX_LOGICAL_IN_64_BITS,
} from './hybrid-timestamp.ts';

/** Options of {@link HybridLogicalClock}. */
export interface HybridLogicalClockOptions {
  /** The source of physical time. @default systemClock */
  readonly clock?: Pick<Clock, 'now' | 'monotonic'> | undefined;
  /**
   * Maximum clock skew between nodes. Remote timestamps further ahead are rejected. A backward step
   * of over a tenth of it, or a forward step of half of it, counts as a jump. 0 disables these
   * checks. @default 500
   */
  readonly maxOffsetMs?: number;
  /** Throws `CLOCK_FORWARD_JUMP` instead of following a forward jump. @default false */
  readonly refuseForwardJumps?: boolean;
  /**
   * The upper bound persisted by the previous run. All timestamps will exceed it. The clock then
   * starts up to `aheadMs` ahead of the wall clock, and rapid restarts accumulate that lead. To
   * avoid it, sleep until the wall clock has passed the bound.
   *
   * @default none
   */
  readonly startAboveMs?: number;
  /** The currently persisted upper bound, which no timestamp will exceed; 0 for none. @default 0 */
  readonly upperBoundMs?: number;
}

const OPTIONS = 'clock maxOffsetMs refuseForwardJumps startAboveMs upperBoundMs';

/** The result of {@link HybridLogicalClock.status}. */
export interface HybridLogicalClockStatus {
  /** How far the last timestamp is ahead of the last wall-clock reading. */
  readonly aheadMs: number;
  /** Backward steps of the wall clock by more than a tenth of `maxOffsetMs`. */
  readonly backwardJumps: number;
  /** Forward steps of the wall clock by at least half of `maxOffsetMs`. */
  readonly forwardJumps: number;
  /** Remote timestamps rejected with `CLOCK_REMOTE_AHEAD`. */
  readonly refusedRemotes: number;
  /** The persisted upper bound, or `Infinity` if there is none. */
  readonly upperBoundMs: number;
}

/**
 * Issues timestamps that respect causality, stay close to the wall clock, and strictly increase
 * even if the wall clock steps back.
 *
 * To avoid repeating timestamps after a restart, call {@link extendUpperBound} before the first
 * timestamp, and pass the persisted bound as `startAboveMs` on the next start.
 *
 * @example
 * ```ts
 * const clock = new HybridLogicalClock();
 * const sent = clock.now();
 * const received = new HybridLogicalClock().receive(sent);
 * compareTimestamps(sent, received) < 0; // true
 * ```
 */
export class HybridLogicalClock {
  readonly #clock: Pick<Clock, 'now' | 'monotonic'>;
  readonly #maxOffsetMs: number;
  readonly #forwardJumpMs: number;
  readonly #refuseForwardJumps: boolean;
  #wallMs: number;
  #logical = MAX_LOGICAL;
  #physicalMs = 0;
  // Wall time minus monotonic time when both were last read together.
  #leadMs = 0;
  // The wall time at which to measure the lead again, so that drift does not add up to a jump.
  #measureAtMs = 0;
  #upperBoundMs: number;
  #extending = false;
  #backwardJumps = 0;
  #forwardJumps = 0;
  #refusedRemotes = 0;

  constructor(options: HybridLogicalClockOptions = {}) {
    checkNames('HybridLogicalClock', options, OPTIONS);
    const { clock = systemClock, maxOffsetMs = 500, refuseForwardJumps = false } = options;
    const { startAboveMs = -1, upperBoundMs = 0 } = options;
    checkClock(clock);
    assertArgument(typeof refuseForwardJumps === 'boolean', 'refuseForwardJumps must be a boolean');
    const areNumbers = [maxOffsetMs, startAboveMs, upperBoundMs].every(isNumber);
    if (!(areNumbers && maxOffsetMs >= 0 && startAboveMs >= -1 && upperBoundMs >= 0)) {
      throw new RangeError('maxOffsetMs, startAboveMs and upperBoundMs must not be negative');
    }

    this.#clock = clock;
    this.#maxOffsetMs = maxOffsetMs || Number.POSITIVE_INFINITY;
    this.#forwardJumpMs = this.#maxOffsetMs / 2;
    this.#refuseForwardJumps = refuseForwardJumps;
    this.#wallMs = Math.floor(startAboveMs);
    this.#upperBoundMs = upperBoundMs || Number.POSITIVE_INFINITY;
    this.refresh();
  }

  /**
   * Returns the timestamp of a local or send event.
   * @throws {ClockError} `CLOCK_FORWARD_JUMP`, `CLOCK_ABOVE_BOUND`
   */
  now(): HybridTimestamp {
    return this.#issue(this.#readPhysical(), this.#wallMs, this.#logical);
  }

  /**
   * Returns the timestamp of a receive event, greater than `remote` and all earlier local ones.
   * @throws {ClockError} `CLOCK_REMOTE_AHEAD`, `CLOCK_MALFORMED` if `remote` is out of range, and
   *   the errors of {@link now}
   */
  receive(remote: HybridTimestamp): HybridTimestamp {
    checkTimestamp(remote);
    const physicalMs = this.#readPhysical();
    this.#checkRemote(remote, physicalMs);
    return this.#isAhead(remote)
      ? this.#issue(physicalMs, remote.wallMs, remote.logical)
      : this.#issue(physicalMs, this.#wallMs, this.#logical);
  }

  /**
   * Advances the clock so that later timestamps exceed `remote`, without issuing a timestamp.
   * @throws {ClockError} the errors of {@link receive}
   */
  update(remote: HybridTimestamp): void {
    checkTimestamp(remote);
    this.#checkRemote(remote, this.#readPhysical());
    if (!this.#isAhead(remote)) return;
    this.#checkBound(remote.wallMs);
    this.#wallMs = remote.wallMs;
    this.#logical = remote.logical;
  }

  /** Accepts the current wall-clock time as correct, which clears a detected forward jump. */
  refresh(): void {
    this.#physicalMs = Math.floor(this.#clock.now());
    this.#setLead(this.#physicalMs, this.#physicalMs - this.#clock.monotonic());
  }

  /**
   * Persists an upper bound `aheadMs` in the future, then allows timestamps up to it. Call it again
   * well before the bound is reached, and do not overlap calls. If `persist` fails, the bound is
   * unchanged. The bound never decreases, because timestamps up to the old bound may be issued
   * while `persist` is pending.
   * @returns the new bound
   */
  async extendUpperBound(
    persist: (boundMs: number) => void | Promise<void>,
    aheadMs: number,
  ): Promise<number> {
    if (!(isNumber(aheadMs) && aheadMs >= 0)) {
      throw new RangeError(`aheadMs must be a number >= 0, ${got(aheadMs)}`);
    }
    const wantedMs = Math.max(this.#readPhysical(), this.#wallMs) + aheadMs;
    const isBounded = this.#upperBoundMs < Number.POSITIVE_INFINITY;
    const boundMs = isBounded ? Math.max(wantedMs, this.#upperBoundMs) : wantedMs;
    await this.#setUpperBound(persist, boundMs);
    return boundMs;
  }

  /** Persists 0, then removes the upper bound. */
  removeUpperBound(persist: (boundMs: number) => void | Promise<void>): Promise<void> {
    return this.#setUpperBound(persist, 0);
  }

  /** Returns the lead over the wall clock, the counts of clock faults, and the upper bound. */
  status(): HybridLogicalClockStatus {
    return {
      aheadMs: Math.max(0, this.#wallMs - this.#physicalMs),
      backwardJumps: this.#backwardJumps,
      forwardJumps: this.#forwardJumps,
      refusedRemotes: this.#refusedRemotes,
      upperBoundMs: this.#upperBoundMs,
    };
  }

  /** Issues the smallest timestamp that follows the given one and is not behind the wall clock. */
  #issue(physicalMs: number, wallMs: number, logical: number): HybridTimestamp {
    const isNewWall = physicalMs > wallMs;
    const carries = !isNewWall && logical >= MAX_LOGICAL_IN_64_BITS;
    const wall = isNewWall ? physicalMs : carries ? wallMs + 1 : wallMs;
    const count = isNewWall || carries ? 0 : logical + 1;

    this.#checkBound(wall);
    this.#wallMs = wall;
    this.#logical = count;
    return { wallMs: wall, logical: count };
  }

  #readPhysical(): number {
    const physicalMs = Math.floor(this.#clock.now());
    const step = physicalMs - this.#physicalMs;
    if (step < 0 || physicalMs >= this.#measureAtMs) this.#detectJump(physicalMs, step);
    this.#physicalMs = physicalMs;
    return physicalMs;
  }

  #detectJump(physicalMs: number, step: number): void {
    const leadMs = physicalMs - this.#clock.monotonic();
    if (-step > this.#maxOffsetMs / 10) this.#backwardJumps += 1;
    if (step >= this.#forwardJumpMs && leadMs - this.#leadMs >= this.#forwardJumpMs) {
      this.#forwardJumps += 1;
      if (this.#refuseForwardJumps) {
        const jumped = `the wall clock has jumped ahead by ${Math.floor(leadMs - this.#leadMs)} ms`;
        throw new ClockError('CLOCK_FORWARD_JUMP', jumped);
      }
    }
    this.#setLead(physicalMs, leadMs);
  }

  #setLead(physicalMs: number, leadMs: number): void {
    this.#leadMs = leadMs;
    this.#measureAtMs = physicalMs + this.#maxOffsetMs / 10;
  }

  #isAhead({ wallMs, logical }: HybridTimestamp): boolean {
    return wallMs === this.#wallMs ? logical > this.#logical : wallMs > this.#wallMs;
  }

  #checkRemote({ wallMs, logical }: HybridTimestamp, physicalMs: number): void {
    const isCount = Number.isInteger(logical) && logical >= 0 && logical <= MAX_LOGICAL;
    if (!(Number.isSafeInteger(wallMs) && wallMs >= 0 && isCount)) {
      throw new ClockError('CLOCK_MALFORMED', `invalid hybrid timestamp ${wallMs},${logical}`);
    }
    if (wallMs - physicalMs > this.#maxOffsetMs) {
      this.#refusedRemotes += 1;
      const ahead = `the remote wall clock is ${wallMs - physicalMs} ms ahead`;
      throw new ClockError('CLOCK_REMOTE_AHEAD', `${ahead}, more than ${this.#maxOffsetMs} ms`);
    }
  }

  #checkBound(wallMs: number): void {
    if (wallMs <= this.#upperBoundMs) return;
    const above = `wall time ${wallMs} is above the persisted bound ${this.#upperBoundMs}`;
    throw new ClockError('CLOCK_ABOVE_BOUND', above);
  }

  async #setUpperBound(
    persist: (boundMs: number) => void | Promise<void>,
    boundMs: number,
  ): Promise<void> {
    assertArgument(typeof persist === 'function', 'persist must be a function');
    if (this.#extending) throw new TypeError('the upper bound is already being persisted');
    this.#extending = true;
    try {
      await persist(boundMs);
      this.#upperBoundMs = boundMs || Number.POSITIVE_INFINITY;
    } finally {
      this.#extending = false;
    }
  }
}

function isNumber(value: unknown): boolean {
  return typeof value === 'number';
}
