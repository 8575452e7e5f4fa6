/**
 * The wall time on which a majority of the members agrees. It is this member's own wall clock unless
 * that is an outlier, and then the median of all clocks.
 *
 * Each sample is kept as an offset from the local monotonic clock (Cristian's algorithm: the peer
 * read its clock half a round trip ago). So `now` notices a step of the local wall clock in the very
 * next call, before it can stamp a write or expire a key.
 *
 * A step forward may also be a suspend, in which the monotonic clock stood still. Then the wall clock
 * is right and the samples are wrong. Only fresh samples can tell, so until they arrive the clock is
 * in doubt: `now` keeps the earlier time, by which nothing ends early, and delays and TTLs wait.
 *
 * Without a majority, the last agreement stands while any other member reports, or while it says that
 * this member's clock is wrong. Leases must not use this clock: they detect a suspended host by the
 * very step that it hides.
 */
import type { Clock } from '@ds/clock';

interface Sample {
  /** The member's wall clock minus the local monotonic clock. */
  readonly offsetMs: number;
  readonly takenMs: number;
}

/** Far above the error of synchronized clocks. */
export const CLOCK_TOLERANCE_MS = 2_000;
/** A sample errs by up to half of its round trip. */
const MAX_ROUND_TRIP_MS = CLOCK_TOLERANCE_MS;
const SAMPLE_LIFETIME_MS = 10_000;
/** Longer than members take to connect and answer a ping. */
const ANSWER_MS = 5_000;

/** The reading `wallMs` of a clock, unless it is too far from the agreed time. */
export function corrected(wallMs: number, agreedMs: number): number {
  return Math.abs(wallMs - agreedMs) > CLOCK_TOLERANCE_MS ? Math.round(agreedMs) : wallMs;
}

export class AgreedClock implements Clock {
  readonly monotonic: Clock['monotonic'];
  readonly setTimer: Clock['setTimer'];
  /** This member's own clock. */
  readonly local: Clock;
  readonly #self: string;
  readonly #startedMs: number;
  readonly #samples = new Map<string, Sample>();
  #agreedOffsetMs: number | undefined;
  /** See `unconfirmedMs`. */
  #confirmedOffsetMs = Number.NEGATIVE_INFINITY;
  /** From when on this member may confirm its own clock, if no peer has reported. */
  #standsAloneFromMs = Number.NEGATIVE_INFINITY;
  #hasPeers = false;
  /** The own wall clock minus the monotonic one, at the last check for a step. */
  #ownOffsetMs: number;
  #steppedMs = Number.NEGATIVE_INFINITY;
  #doubtEndsMs = Number.NEGATIVE_INFINITY;

  constructor(local: Clock, self: string) {
    this.local = local;
    this.#self = self;
    this.#ownOffsetMs = local.now() - local.monotonic();
    this.#startedMs = local.monotonic();
    this.monotonic = () => local.monotonic();
    this.setTimer = (delayMs, fire) => local.setTimer(delayMs, fire);
  }

  /** Whether a majority of the members has confirmed the time. Never so for a single node. */
  get isAgreed(): boolean {
    return this.#agreedOffsetMs !== undefined;
  }

  /**
   * How far `now` is ahead of the time that peers have confirmed. Data may be deleted only by that
   * time. Without a majority, it is the time of the peer that is furthest behind, also after that
   * peer has fallen silent. Infinity until one has reported. A single node has only its own clock,
   * and so has the only voter while the other members are down.
   */
  readonly unconfirmedMs = (): number => {
    if (this.isAgreed || !this.#hasPeers) return 0;
    const isUnanswered = this.#confirmedOffsetMs === Number.NEGATIVE_INFINITY;
    if (isUnanswered && this.local.monotonic() >= this.#standsAloneFromMs) return 0;
    const aheadMs = this.local.now() - this.local.monotonic() - this.#confirmedOffsetMs;
    return aheadMs > CLOCK_TOLERANCE_MS ? aheadMs : 0;
  };

  /** Without a majority: how far `now` is behind the clock of the peer that is furthest ahead. */
  readonly behindMs = (): number =>
    this.isAgreed || this.#samples.size === 0 ? 0 : Math.max(0, ...this.disputes().values());

  /** Whether the wall clock has just jumped ahead, and no peer has said yet whether it is right. */
  readonly isInDoubt = (): boolean => this.#noteStep() < this.#doubtEndsMs;

  now(): number {
    const wallMs = this.local.now();
    if (this.#agreedOffsetMs === undefined) return wallMs;
    return corrected(wallMs, this.local.monotonic() + this.#agreedOffsetMs);
  }

  /** `member` read `wallMs` in answer to a ping of the monotonic time `sentMs`. */
  observe(member: string, wallMs: number, sentMs: number): void {
    const takenMs = this.#noteStep();
    // A round trip that spans a suspend looks short.
    if (takenMs - sentMs > MAX_ROUND_TRIP_MS || sentMs < this.#steppedMs) return;
    const offsetMs = wallMs - (sentMs + takenMs) / 2;
    this.#samples.set(member, { offsetMs, takenMs });
    // The earlier agreement still holds, so the monotonic clock did not stop.
    if (Math.abs(offsetMs - (this.#agreedOffsetMs ?? offsetMs)) <= CLOCK_TOLERANCE_MS) {
      this.#doubtEndsMs = Number.NEGATIVE_INFINITY;
    }
  }

  /** Compares the clocks of `members`, which include this one. */
  compare(members: readonly string[], voters: readonly string[] = members): void {
    const isOnlyVoter = voters.length === 1 && voters[0] === this.#self;
    this.#standsAloneFromMs = isOnlyVoter ? this.#startedMs + ANSWER_MS : Number.POSITIVE_INFINITY;
    this.#hasPeers = members.some((member) => member !== this.#self);
    const nowMs = this.#noteStep();
    for (const [member, { takenMs }] of this.#samples) {
      const isCurrent = members.includes(member) && nowMs - takenMs < SAMPLE_LIFETIME_MS;
      if (!isCurrent) this.#samples.delete(member);
    }
    const offsets = [...this.#offsets().values()].sort((a, b) => a - b);
    const median = offsets[offsets.length >> 1]!;
    const agreeing = offsets.filter((offset) => Math.abs(offset - median) <= CLOCK_TOLERANCE_MS);
    if (this.#samples.size > 0) {
      if (agreeing.length * 2 > members.length) {
        this.#agreedOffsetMs = median;
        this.#doubtEndsMs = Number.NEGATIVE_INFINITY;
      }
      const ofPeers = [...this.#samples.values()].map(({ offsetMs }) => offsetMs);
      this.#confirmedOffsetMs = this.#agreedOffsetMs ?? Math.min(...ofPeers);
      return;
    }
    // The calls of an isolated member wait, and take effect later with the times that they were given.
    const isIsolatedOutlier = members.length > 1 && this.outliers().has(this.#self);
    if (!isIsolatedOutlier) this.#agreedOffsetMs = undefined;
  }

  /** The members whose clocks are wrong, each with how far it is ahead of the agreed time. */
  outliers(): Map<string, number> {
    const agreed = this.#agreedOffsetMs;
    return agreed === undefined ? new Map() : this.#apartFrom(agreed);
  }

  /** While no majority has agreed yet: the members whose clocks differ from this one's. */
  disputes(): Map<string, number> {
    if (this.#agreedOffsetMs !== undefined) return new Map();
    return this.#apartFrom(this.local.now() - this.local.monotonic());
  }

  /** Returns the monotonic time. */
  #noteStep(): number {
    const nowMs = this.local.monotonic();
    const [formerMs, offsetMs] = [this.#ownOffsetMs, this.local.now() - nowMs];
    this.#ownOffsetMs = offsetMs;
    const isAhead = offsetMs - (this.#agreedOffsetMs ?? offsetMs) > CLOCK_TOLERANCE_MS;
    if (isAhead && offsetMs - formerMs > CLOCK_TOLERANCE_MS) {
      this.#samples.clear();
      this.#steppedMs = nowMs;
      this.#doubtEndsMs = nowMs + ANSWER_MS;
    }
    return nowMs;
  }

  #apartFrom(referenceMs: number): Map<string, number> {
    const errors = [...this.#offsets()].map(([id, offset]) => [id, offset - referenceMs] as const);
    return new Map(errors.filter(([, errorMs]) => Math.abs(errorMs) > CLOCK_TOLERANCE_MS));
  }

  #offsets(): Map<string, number> {
    const offsets = new Map([[this.#self, this.local.now() - this.local.monotonic()]]);
    for (const [member, { offsetMs }] of this.#samples) offsets.set(member, offsetMs);
    return offsets;
  }
}
